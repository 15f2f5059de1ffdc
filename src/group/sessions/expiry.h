// Lets the leader remove the registry nodes that expire automatically. A container expires
// MemberOptions::container_grace after its last child was removed. A node with a time to live
// expires when it has no children and has not changed for that time, lengthened by
// MemberOptions::clock_drift.
//
// A node's timer runs on the leader's CLOCK_MONOTONIC, so a step of the wall clock cannot expire
// the node early. The timer starts when the leader first sees the node's current version, so a new
// leader restarts all timers. Each incarnation has its own Expiry.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "group/core/context.h"
#include "group/core/group_state.h"

namespace quorate::group {

class Expiry {
public:
    using Propose = std::function<void(const consensus::Command& command)>;

    Expiry(const Context& context, const GroupState& group, Propose propose)
        : context_(context), group_(group), propose_(std::move(propose)) {}

    /// On the leader, checks the next batch of nodes and proposes the removal of the expired ones.
    /// Continues where the previous call stopped.
    void on_heartbeat();

private:
    struct Seen {
        std::uint64_t changed_at = 0;
        std::uint64_t children_at = 0;
        Nanos since{};
    };
    void check_node(const std::string& path);

    const Context& context_;
    const GroupState& group_;
    const Propose propose_;
    std::map<std::string, Seen> seen_;
    /// The path at which the next call resumes its scan of the expirable nodes.
    std::string next_;
};

}  // namespace quorate::group
