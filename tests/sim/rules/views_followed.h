// Invariant: applying the reported differences to a view of a node's children yields the children
// in the registry.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "registry/differences.h"
#include "registry/tree.h"
#include "testing/sim/names.h"

namespace quorate::sim {

/// The names and data of the children of `path`, rebuilt from differences.
class FollowedView {
public:
    explicit FollowedView(std::string path) : path_(std::move(path)) {}

    const std::string& path() const { return path_; }
    /// Applies `differences`, and checks that the result equals `now`.
    void told(const registry::Differences& differences, const registry::Children& now);

private:
    std::string path_;
    std::map<std::string, std::string, std::less<>> children_;
};

class ViewsFollowed {
public:
    /// Updates the view of process `life` from `tree`, its current registry, and checks that they
    /// match.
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
