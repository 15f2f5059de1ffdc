// The ephemeral znodes by session. The index costs nothing until it is first needed. One scan of
// the tree then builds it, and later changes update it.
//
//   index.follow(changes, tree);        // every change since the previous call
//   if (index.scan(tree, 10'000)) use(index.paths_of(session, "/locks"));
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "registry/recorded.h"
#include "registry/tree.h"

namespace quorate::zookeeper {

class EphemeralIndex {
public:
    void follow(std::span<const registry::Recorded> changes, const registry::Tree& tree);
    /// Discards the index, so that the scan starts again. Call this when the list of changes is
    /// incomplete.
    void forget() { *this = {}; }
    /// Continues the scan for up to `most_nodes` znodes. Returns true if the index is complete,
    /// which the following functions require.
    bool scan(const registry::Tree& tree, std::size_t most_nodes = SIZE_MAX);

    std::size_t size() const { return owners_.size(); }
    /// Returns the sorted paths of the session's znodes that start with `prefix`.
    std::vector<std::string_view> paths_of(std::uint64_t session, std::string_view prefix) const;

private:
    void add(const std::string& path, const registry::Node& node);
    void remove(const std::string& path);

    /// The last path that the scan has visited; empty before it begins. From then on, follow()
    /// indexes new znodes anywhere in the tree, so changes between two steps of the scan are not
    /// missed.
    std::string scanned_until_;
    bool is_complete_ = false;
    /// The session of each path. A removal's record does not contain it.
    std::map<std::string, std::uint64_t> owners_;
    /// The same pairs by session. The paths refer to the keys of `owners_`.
    std::set<std::pair<std::uint64_t, std::string_view>> by_session_;
};

}  // namespace quorate::zookeeper
