// Rule: what a component's view comes to by the differences that it is told is what the registry
// holds. A view is of the children of one node.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "registry/differences.h"
#include "registry/tree.h"
#include "testing/sim/names.h"

namespace quorate::sim {

/// The children of `path`, by what was told: names and data.
class FollowedView {
public:
    explicit FollowedView(std::string path) : path_(std::move(path)) {}

    const std::string& path() const { return path_; }
    /// `now`: the children as they are after these differences.
    void told(const registry::Differences& differences, const registry::Children& now);

private:
    std::string path_;
    std::map<std::string, std::string, std::less<>> children_;
};

class ViewsFollowed {
public:
    /// After a turn: the tree that a component reads.
    void shown(Life life, const registry::Tree& tree);
    void died(Life life) { views_.erase(life); }

private:
    struct Component {
        FollowedView view;
        registry::Tree told = {};
        std::uint64_t changes = 0;
    };
    std::map<Life, Component> views_;
};

}  // namespace quorate::sim
