// The leader's side of external client sessions. It renews the sessions of active clients, and
// closes each session whose client has been silent for its timeout.
//
// The leader renews sessions only while it holds its lease. A new leader gives every session a full
// timeout, measured from the start of its own lease, when no earlier leader can renew sessions any
// more. A leader whose process was paused also restarts all timeouts.
//
// Every member has an instance, because any member may become the leader. It lives as long as the
// incarnation.
#pragma once

#include <cstdint>
#include <map>
#include <unordered_map>

#include "group/core/services.h"

namespace quorate::group {

class ClientSessionManager : Services {
public:
    ClientSessionManager(const Services& services, Propose propose)
        : Services(services), propose_(std::move(propose)) {}

    /// Renews the listed sessions that exist, and returns the confirmation. Returns nullopt unless
    /// this member leads, holds its lease, and has applied an entry of its own term. `applied` is
    /// the term of the last applied entry.
    std::optional<wire::ClientsKept> asked(const wire::KeepClients& ask, raft::Term applied);
    /// Restarts the timeout of a session that was just opened or resumed.
    void opened(std::uint64_t session);
    /// On the leader, proposes CloseClient for expired sessions.
    void on_turn();

private:
    /// Returns the time from a client's last keepalive until its session is closed.
    Nanos ends_after(const consensus::Client& client) const;

    const Propose propose_;
    /// The term in which this member started the session timers as leader. It is 0 if this member
    /// does not lead, or has not held its lease in the current term yet.
    raft::Term term_ = 0;
    Nanos stall_ended_at_{};  ///< The last seen value of Context::stall_ended_at.
    /// The time of each session's last keepalive (Moment::raw).
    std::unordered_map<std::uint64_t, Nanos> heard_;
    /// The sessions, ordered by the time of their next expiry check (Moment::raw).
    std::multimap<Nanos, std::uint64_t> due_;
};

}  // namespace quorate::group
