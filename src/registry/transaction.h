// Applies the operations of one transaction to a tree. If an operation fails, the caller restores
// the tree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "registry/changes.h"
#include "registry/lifetimes.h"
#include "registry/limits.h"
#include "registry/recorded.h"
#include "registry/tree.h"

namespace quorate::registry {

class Transaction {
public:
    /// `max_bytes` limits the tree's encoded size (see image.h).
    Transaction(const RequestContext& request, Tree& tree,
                std::uint64_t max_bytes = max_image_bytes)
        : request_(request), max_bytes_(max_bytes), tree_(tree) {}

    /// Each overload applies one operation, and returns an error if it fails or nullopt if it
    /// succeeds. On success, all except Remove store their result in `done`. An operation that
    /// fails leaves the tree unchanged, except for the ancestors that Create::make_parents has
    /// added.
    std::optional<Error> take(const Check& part, PartDone& done);
    std::optional<Error> take(const Create& part, PartDone& done);
    std::optional<Error> take(const Set& part, PartDone& done);
    std::optional<Error> take(const SetAccess& part, PartDone& done);
    std::optional<Error> take(const Remove& part, PartDone& done);
    std::optional<Error> take(const SetStat& part, PartDone& done);

    const std::vector<LifetimeChange>& lifetime_changes() const { return lifetime_changes_; }

    /// Appends every later creation, data write and removal of a node to `records`. Null turns
    /// recording off.
    void record_into(std::vector<Recorded>* records) { records_ = records; }

private:
    /// Sets `node` to the node at `path`. Returns an error if the path is invalid, the node does
    /// not exist, or the caller lacks the permission `right`.
    std::optional<Error> look_up(std::string_view path, Right right, const Node*& node) const;
    std::optional<Error> find_excess_in_data(std::string_view path, const Payload& data) const;
    /// Returns true if replacing `former` bytes with `bytes` bytes keeps the tree within
    /// max_bytes_, or does not enlarge it.
    bool has_room(std::size_t bytes, std::size_t former = 0) const;
    std::optional<Error> make(std::string_view path, const Create& how, Node node, PartDone& done);
    std::optional<Error> make_parents(std::string_view path, const Create& how);
    void record(Recorded::What what, std::string_view path, const Node& node) {
        if (records_) records_->push_back(record_of(what, path, request_.at, node.access));
    }

    const RequestContext& request_;
    const std::uint64_t max_bytes_;
    Tree& tree_;
    std::vector<LifetimeChange> lifetime_changes_;
    std::vector<Recorded>* records_ = nullptr;
};

/// Makes each sequential Create in `parts` fail if its number could exceed max_sequence_number, by
/// giving the Create an invalid path. `pending` is the maximum number of nodes that unapplied log
/// entries may still add to `tree`.
///
/// The leader calls this before it appends the transaction to the log. A check at apply time would
/// make replicas diverge, because stored logs may exceed the limit. An invalid path, in
/// contrast, fails in every version.
void refuse_exhausted_sequences(std::span<Part> parts, const Tree& tree, std::uint64_t pending);

/// Removes the childless node at `path`, and records the change number `at` in its parent.
void remove_node(Tree& tree, std::string_view path, std::uint64_t at);

}  // namespace quorate::registry
