// Lets the leader remove the registry nodes that expire automatically. A container expires
// MemberOptions::container_grace after its last child was removed. A node with a time to live
// expires when it has no children and has not changed for that time, lengthened by
// MemberOptions::clock_drift.
//
// A node's timer runs on the leader's CLOCK_MONOTONIC, so a step of the wall clock cannot expire
// the node early. The timer starts when the leader first has the node's current version, so a new
// leader restarts all timers. The timers are sorted by deadline and follow the tree's changes, so
// a node that neither changes nor expires costs nothing. Each incarnation has its own Expiry.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "group/core/services.h"

namespace quorate::group {

class Expiry : Services {
public:
    /// The most nodes that a new leader reads in one loop iteration, and the most removals that may
    /// be unapplied. So neither the loop nor the log is blocked by a large registry.
    static constexpr std::size_t batch_size = 256;

    Expiry(const Services& services, Propose propose)
        : Services(services), propose_(std::move(propose)) {}

    /// On the leader, updates the timers and proposes the removal of the expired nodes. Call it
    /// after each change of the registry.
    void on_turn();

private:
    /// Paths by deadline. They point into the keys of `timers_`.
    using Deadlines = std::multimap<Nanos, std::string_view>;
    struct NodeTimer {
        std::uint64_t changed_at = 0;
        std::uint64_t children_at = 0;
        Deadlines* list = nullptr;  ///< `running_` or `proposed_`
        Deadlines::iterator deadline = {};
    };

    bool has_unread_changes() const;
    void read_inherited_nodes();
    /// Starts, keeps or cancels the timer of `node`, which is null if it was removed.
    void update_timer(std::string_view path, const registry::Node* node, Nanos since);
    /// Returns how long `node` may stay as it is, or `never`.
    Nanos timeout_of(const registry::Node& node) const;
    void propose_first_of(Deadlines& list);

    const Propose propose_;
    /// The tree that the timers reflect. It is empty unless this member leads.
    std::optional<registry::Tree> seen_;
    Nanos leads_since_{};
    /// The path at which a new leader continues to read the nodes that it has inherited.
    std::optional<std::string> next_inherited_;
    std::map<std::string, NodeTimer, std::less<>> timers_;
    Deadlines running_;   ///< by the time of expiry
    Deadlines proposed_;  ///< by the time at which the proposal is repeated, as it may be lost
};

}  // namespace quorate::group
