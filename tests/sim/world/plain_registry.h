// A slow reference model of the registry (registry/registry.h), as a flat map of nodes. After the
// same changes, the model and the real tree must be equal.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "registry/changes.h"
#include "registry/tree.h"

namespace quorate::sim {

struct PlainNode {
    std::string data = {};
    std::uint64_t created_at = 0;
    std::uint64_t changed_at = 0;
    std::uint64_t children_at = 0;
    std::uint64_t session = 0;
    std::uint64_t children_ever = 0;
    std::uint32_t version = 0;
    registry::Lifetime lifetime = registry::Lifetime::persistent;
    std::uint64_t expires_after_ms = 0;
    std::vector<registry::Access> access = {};  ///< the ACL; empty means unrestricted
    std::uint32_t access_version = 0;
    bool operator==(const PlainNode&) const = default;
};

class PlainRegistry {
public:
    /// All nodes, keyed by path. The root's path is the empty string.
    using Nodes = std::map<std::string, PlainNode>;
    static Nodes written_down(const registry::Tree& tree);

    explicit PlainRegistry(const registry::Tree& tree = {}) : nodes_(written_down(tree)) {}

    struct Part {
        std::string path;  ///< the new node's path, if the operation is a Create
        std::uint32_t version = 0;
    };
    struct Outcome {
        std::optional<std::size_t> failed;  ///< the index of the operation that failed
        std::vector<Part> parts;
    };
    /// A transaction's change number, and the session and ACL identities of its client.
    struct Asker {
        std::uint64_t at = 0;
        std::uint64_t session = 0;
        std::span<const std::string> identities = {};
    };
    /// Applies all operations atomically. Returns their results, or the index of the one that
    /// failed.
    Outcome apply(std::span<const registry::Part> parts, const Asker& asker);
    /// Removes the nodes of `session` that have the given lifetime.
    void end(std::uint64_t session, registry::Lifetime lifetime, std::uint64_t at);

    /// Removes an expired node, unless it has changed meanwhile or has children.
    void expire(const std::string& path, std::uint64_t changed_at, std::uint64_t children_at,
                std::uint64_t at);

    const Nodes& nodes() const { return nodes_; }

private:
    Nodes nodes_;
};

}  // namespace quorate::sim
