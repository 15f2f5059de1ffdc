// The room `sessions` has who owns nodes and locks of the registry, and for how long. What the
// registry holds is decided in src/consensus.
//
// Members' sessions, with which their locks in the registry go: as long as a session's lease runs,
// nobody else is given one of its locks.
//
//   lease.on_turn();              // asks the leader while this member has locks, or queues
//   keeper.asked(member, ask, …); // at the leader, which confirms it
//   lease.answered(kept);
//   lease.publish();              // behind the status: who sees the session sees its quorum
//   lease.withdraw();             // before a word goes out by which others may have the locks
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "group/core/post.h"
#include "io/mailbox.h"
#include "wire/frame.h"

namespace quorate::group {

/// This member's lease on its session. It is measured from when the leader was asked, so it expires
/// here before what the leader has confirmed. Lives as long as an incarnation.
class SessionLease {
public:
    /// Of the leader, which may be this member: wire::KeepSession.
    using AskLeader = std::function<void(const wire::KeepSession&)>;

    SessionLease(Context& context, const GroupState& group, io::Mailbox& mailbox,
                 AskLeader ask_leader)
        : context_(context), group_(group), mailbox_(mailbox), ask_leader_(std::move(ask_leader)) {}

    void on_turn();
    void publish();
    void answered(const wire::SessionKept& kept);
    void withdraw();
    Nanos next_deadline() const;

private:
    void confirm(Nanos until);
    void show(std::uint64_t session, Nanos until);

    Context& context_;
    const GroupState& group_;
    io::Mailbox& mailbox_;
    const AskLeader ask_leader_;
    std::uint64_t session_ = 0;     ///< 0: this member is in no group
    std::uint64_t shown_ = 0;       ///< session_, or 0 until that is published
    Nanos until_ = base::long_ago;  ///< Moment::elapsed
    Nanos ask_at_ = base::never;    ///< CLOCK_MONOTONIC
};

/// The leader's side: it confirms the sessions of those who hold locks, and ends the locks of a
/// session that is over, once whoever held them knows.
///
/// A confirmation holds no longer than the lease under which it is given. So those of former
/// leaders have run out when this leader's own lease has begun; where leadership was handed on, a
/// lease that was given up early, once a whole one could have passed.
///
/// After a new founding, an observer may still hold an old lock: nobody ended it. So for one full
/// lease no session is confirmed.
///
/// Every member has one, since anybody may lead next. Lives as long as an incarnation.
class SessionKeeper {
public:
    using Propose = std::function<void(const consensus::Command& command)>;

    SessionKeeper(const Context& context, const GroupState& group, Post& post, SessionLease& own,
                  Propose propose)
        : context_(context),
          group_(group),
          post_(post),
          own_(own),
          propose_(std::move(propose)),
          former_end_(context.time.elapsed + a_whole_lease(context.retimed.configured_lease)) {}

    /// Answers if it can confirm the session now; else the member asks again. `applied`: the term
    /// of the last entry that was.
    void asked(MemberId member, const wire::KeepSession& ask, raft::Term applied);
    /// Once a turn.
    void on_turn();
    Nanos next_deadline() const { return look_at_; }

private:
    /// As long as any that was given until now can last.
    Nanos a_whole_lease(Nanos at_least = {}) const;

    const Context& context_;
    const GroupState& group_;
    Post& post_;
    SessionLease& own_;  ///< this member's own
    const Propose propose_;
    const Nanos former_end_;  ///< of what was confirmed before this incarnation; Moment::elapsed
    std::map<std::uint64_t, Nanos> confirmed_;  ///< sessions, until when; Moment::elapsed
    std::map<std::uint64_t, Nanos> ending_;     ///< sessions, when to propose it again
    raft::Term term_ = 0;                       ///< in which this member leads, or led
    Nanos leads_since_{};                       ///< Moment::elapsed
    Nanos look_at_ = base::never;               ///< CLOCK_MONOTONIC
};

}  // namespace quorate::group
