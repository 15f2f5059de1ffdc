// This file implements the leases on members' sessions. A member's registry locks belong to its
// session, and no other member can acquire them while the session's lease is valid.
//
//   lease.on_turn();              // renews while this member holds or waits for a lock
//   manager.asked(member, …);     // on the leader, which confirms the session
//   lease.answered(kept);
//   lease.publish();              // after the status, so the component sees quorum first
//   lease.withdraw();             // before sending anything that lets others take the locks
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "group/core/services.h"

namespace quorate::group {

/// This member's lease on its session. The lease is measured from when this member sent the renewal
/// request, so it expires here before it expires on the leader. Each incarnation has its own
/// instance.
class SessionLease : Services {
public:
    /// Sends a renewal request to the leader, which may be this member.
    using AskLeader = std::function<void(const wire::KeepSession&)>;

    SessionLease(const Services& services, AskLeader ask_leader)
        : Services(services), ask_leader_(std::move(ask_leader)) {}

    void on_turn();
    void publish();
    /// Returns whether the component sees a session.
    bool is_published() const { return shown_ != 0; }
    void answered(const wire::SessionKept& kept);
    void withdraw();

private:
    void renew();
    void confirm(Nanos until);
    void show(std::uint64_t session, Nanos until);

    const AskLeader ask_leader_;
    /// This member's session id, or 0 if it has not joined, is leaving, or has just withdrawn the
    /// lease.
    std::uint64_t session_ = 0;
    /// The session id that the component sees: 0 after a change of session until publish() runs,
    /// and otherwise session_.
    std::uint64_t shown_ = 0;
    Nanos until_ = base::long_ago;  ///< The expiry of the lease (Moment::elapsed).
    /// The expiry of the last lease that a budget's share may rely on. The leader renews a session
    /// after a client has removed one of its lock nodes, so the component must see that removal.
    Nanos last_until_ = base::long_ago;
    std::uint64_t published_change_ = 0;  ///< The registry's last change as of publish().
    /// The oldest lease that waits for such a removal.
    struct Deferred {
        Nanos until{};
        std::uint64_t lock_removed_at = 0;
    };
    std::optional<Deferred> deferred_;
    Nanos ask_at_ = base::never;  ///< The time of the next renewal request (CLOCK_MONOTONIC).
};

/// The leader's side of session leases. It renews the leases of members that hold or wait for
/// locks. It releases the locks of an ended session once that session's lease is certain to have
/// expired.
///
/// A session lease never outlasts the leader lease under which it was granted. Session leases from
/// earlier leaders have therefore expired when this leader's lease begins. The exception is a
/// leadership transfer, which ends the old leader lease early, so a new leader also waits for one
/// full lease duration before it releases locks.
///
/// After a new founding, an observer may still hold a lock from the previous incarnation. So the
/// leader grants no session lease until one full lease duration after it entered the incarnation.
///
/// Every member has an instance, because any member may become the leader. It lives as long as the
/// incarnation.
class MemberSessionManager : Services {
public:
    MemberSessionManager(const Services& services, SessionLease& own, Propose propose)
        : Services(services),
          own_(own),
          propose_(std::move(propose)),
          former_end_(context_.time.elapsed +
                      max_lease_duration(context_.retimed.configured_lease)) {}

    /// Grants `member` a lease on its session if possible. Otherwise sends no response, and the
    /// member retries. `applied` is the term of the last applied entry.
    void asked(MemberId member, const wire::KeepSession& ask, raft::Term applied);
    /// On the leader, proposes EndLocks to release the locks of each ended session whose lease has
    /// expired.
    void on_turn();

private:
    /// Returns the longest duration that a lease may have under the current or the previous timing
    /// (or `at_least`, if greater), plus a margin for clock drift.
    Nanos max_lease_duration(Nanos at_least = {}) const;

    SessionLease& own_;  ///< The lease of this member's own session.
    const Propose propose_;
    /// The time by which all leases of earlier incarnations have expired (Moment::elapsed).
    const Nanos former_end_;
    /// For each session, the expiry of the last lease granted (Moment::elapsed).
    std::map<std::uint64_t, Nanos> confirmed_;
    /// For each ended session, the time at which to propose EndLocks again.
    std::map<std::uint64_t, Nanos> ending_;
    raft::Term term_ = 0;  ///< The term in which this member leads or last led.
    Nanos leads_since_{};  ///< The start of that leadership (Moment::elapsed).
};

}  // namespace quorate::group
