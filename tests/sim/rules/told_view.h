// Checks a real view from Registry::watch() or watch_tree(). Invariant: after a dispatch, the state
// rebuilt from the reported changes equals the registry that the component reads.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "quorate/registry.h"
#include "registry/tree.h"

namespace quorate::sim {

class ToldView {
public:
    enum class Of { children, whole_tree };

    ToldView(std::string path, Of of) : path_(std::move(path)), of_(of) {}
    ToldView(const ToldView&) = delete;  // the view's callback captures `this`
    ToldView& operator=(const ToldView&) = delete;

    /// Starts a new view, replacing any previous one.
    void begin(Registry& registry);
    void told(const Change& change);
    /// Checks the rebuilt state against `tree`, the component's registry after a dispatch.
    void expect(const registry::Tree& tree) const;

private:
    using Data = std::map<std::string, std::string, std::less<>>;

    Data held_by(const registry::Node* node) const;

    const std::string path_;
    const Of of_;
    Data known_;  ///< node data by relative path; "" is the watched node
    bool is_told_anything_ = false;
    View view_;
};

}  // namespace quorate::sim
