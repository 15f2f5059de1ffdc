// Serializes a tree to an "image", the form used in snapshots that are sent to members or written
// to disk. The image never has to be built in full. The tree tracks the encoded size of every
// subtree, so any byte range can be produced on demand, and ImageReader parses pieces as they
// arrive.
//
//   read_image(tree.root(), offset, {piece, sizeof piece});
//
//   ImageReader reader;
//   while (!reader.complete()) if (!reader.add(next_piece())) return refuse();
//   Tree tree(reader.take());
//
// Format 1 has one record per node, in pre-order, with siblings sorted by name. A record consists
// of eight 4-byte and eight 8-byte little-endian integers (listed in image.cpp), the name, the data
// and the ACL. Each ACL entry has 1 byte of permissions, a 4-byte length, and the identity.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "registry/lifetimes.h"

namespace quorate::registry {

/// Returns the encoded size of an ACL, or 0 if `list` is null.
std::size_t access_bytes(const Shared<AccessList>& list);
/// Returns the encoded size of a node, excluding its descendants.
std::size_t record_bytes(std::string_view name, const Node& node);
/// Returns the encoded size of the whole tree.
std::uint64_t image_bytes(const Node& root);
/// Fills `into` with the bytes of the tree's image, starting at `offset`. The range must lie within
/// the image.
void read_image(const Node& root, std::uint64_t offset, std::span<char> into);

/// Parses and validates an untrusted image that arrives in pieces of any size. Each record is
/// decoded as soon as its last byte arrives, so the work is spread over the pieces.
class ImageReader {
public:
    /// Parses the next piece. Returns false if the image is invalid, after which add() must not be
    /// called again.
    bool add(std::string_view piece);
    /// Returns true once the last node has been parsed.
    bool complete() const { return static_cast<bool>(root_); }
    Shared<Node> take() { return std::move(root_); }
    /// Moves out the index of the image's non-persistent nodes.
    Lifetimes take_lifetimes() { return std::move(lifetimes_); }
    /// Returns the highest change number (see Node::created_at) in the nodes parsed so far.
    std::uint64_t changed_at() const { return changed_at_; }

private:
    /// A node whose children have not all been parsed yet.
    struct Open {
        Shared<Text> name;
        Node node;
        std::uint32_t missing = 0;  ///< The number of children not yet seen.
        std::vector<Child> whole;   ///< Completed children not yet inserted into `node`.
        std::string_view last;      ///< The name of the most recently completed child.
    };
    std::size_t read_node(std::string_view bytes);
    bool open(std::string_view name, Node node, std::uint32_t children);
    void note(std::string_view name, const Node& node);
    void finish_complete_nodes();

    std::string rest_;  ///< The received bytes of an incomplete record.
    bool failed_ = false;
    std::vector<Open> open_;  ///< The unfinished nodes, from the root downwards.
    Shared<Node> root_;
    Lifetimes lifetimes_;
    std::uint64_t changed_at_ = 0;
};

}  // namespace quorate::registry
