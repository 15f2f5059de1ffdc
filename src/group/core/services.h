// Gives a part or a subsystem the shared state and services of its member. They hold no protocol
// logic. Everything else that a class needs is a parameter of its constructor.
#pragma once

#include "group/core/election_hold_off.h"
#include "group/core/frame_sender.h"

namespace quorate::group {

/// Classes inherit it privately, so its members are named like their own.
struct Services {
    const Services& services() const { return *this; }
    Nanos now() const { return context_.now(); }
    /// Returns whether this member holds Raft's lease. It must be in an incarnation.
    bool holds_raft_lease() const { return context_.time.elapsed < group_.raft->lease_until(); }
    /// Requests a Hello to check a report that may be stale or forged, at most once per heartbeat.
    void verify(const std::string& endpoint) const {
        peers_.request_reply(endpoint, now(), now() - context_.timing().heartbeat);
    }
    void verify(MemberId id) const { verify(sender_.endpoint_of(id)); }

    Context& context_;
    GroupState& group_;
    Peers& peers_;
    FrameSender& sender_;
    io::Transport& transport_;
    io::Mailbox& mailbox_;
    ElectionHoldOff& hold_off_;
};

}  // namespace quorate::group
