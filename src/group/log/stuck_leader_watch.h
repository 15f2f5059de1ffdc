// Lets a durable follower abandon a leader that keeps its lease but cannot commit.
//
// For example, of five voters, leader A reaches only B and C. If B's disk hangs, B still answers
// heartbeats, so A keeps its lease but commits nothing. C, D and E could form a working quorum, but
// C refuses to vote while it keeps hearing A.
//
// So a follower (C) drops the leader's Appends if commits have stalled and another voter (D or E)
// reports having no leader. That is as safe as a network partition. Without such a voter no
// election could succeed, so the follower lets the leader keep its lease.
//
// If only D's replies are lost, D still hears A and would report nothing. So a stuck leader stops
// sending to members that it does not hear, and resumes when any frame of theirs arrives.
#pragma once

#include <utility>

#include "group/core/context.h"
#include "raft/raft.h"

namespace quorate::group {

class StuckLeaderWatch {
public:
    /// Records the progress of the commit index. Call it every heartbeat.
    void on_heartbeat(const Context& context, const raft::Raft& raft) {
        const std::pair progress(raft.term(), raft.commit_index());
        if (std::exchange(progress_, progress) != progress ||
            raft.log().last_index() == raft.commit_index()) {
            progressed_at_ = context.now();
            ignores_until_ = base::long_ago;
        }
    }

    /// Returns whether entries have been waiting for their commit for longer than a request may,
    /// within the current term.
    bool is_stuck(const Context& context, const raft::Raft& raft) const {
        return progress_.first == raft.term() &&
               progressed_at_ <= context.now() - request_timeout - context.timing().election_max;
    }

    /// Handles another voter's report that it has no leader. If such reports persist while commits
    /// are stalled, makes this follower ignore the leader's Appends for 4 * election_max.
    void on_leaderless_voter(const Context& context, const raft::Raft& raft) {
        const Nanos now = context.now();
        const Nanos timeout = context.timing().election_max;
        if (std::exchange(reported_at_, now) + 4 * timeout + context.timing().peer_timeout < now)
            first_reported_at_ = now;
        // One report does not show that the leader is stuck, because a voter that has just started
        // may not have heard from the leader yet. Wait until voters have reported having no leader
        // for two election timeouts.
        if (now < first_reported_at_ + 2 * timeout || !is_stuck(context, raft) ||
            raft.role() != raft::Role::follower || !raft.leader() ||
            raft.writing_since() != base::never)
            return;
        ignores_until_ = now + 4 * timeout;
    }

    /// Returns whether the caller must drop `message`.
    bool ignores(const raft::Message& message, Nanos now) const {
        const auto* append = std::get_if<raft::Append>(&message);
        return now < ignores_until_ && append != nullptr && append->term == progress_.first &&
               append->commit <= progress_.second;
    }

private:
    std::pair<raft::Term, raft::Index> progress_;
    /// The last time that the term or commit index changed, or that the whole log was committed.
    Nanos progressed_at_ = base::never;
    /// The first and the latest time that a voter reported having no leader during the current
    /// outage. A gap of more than 4 * election_max + peer_timeout between reports ends an outage.
    Nanos first_reported_at_{};
    Nanos reported_at_ = base::long_ago;
    Nanos ignores_until_ = base::long_ago;
};

}  // namespace quorate::group
