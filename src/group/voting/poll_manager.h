// Performs the leader's duties in polls and timed actions: batching votes into the log, expiring
// polls at their deadline, voting for abstainers, timestamping agreed actions, and limiting the
// number of open polls.
//
//   manager.collect(vote);   // for each vote from a member
//   manager.on_turn();
//
// Every member keeps an instance up to date with the applied entries, because any member may become
// the leader. Each incarnation has its own instance.
#pragma once

#include <cstddef>

#include "base/recycling.h"
#include "group/core/group_state.h"
#include "group/voting/action_clocks.h"

namespace quorate::group {

/// Returns whether the poll `id` is open, and has the same outcome if any observers that abstain
/// vote yes instead (docs/internals/polls.md, Abstentions).
bool may_abstain_with_yes(const consensus::StateMachine& machine, PollId id);

class PollManager {
public:
    PollManager(Context& context, const ActionClocks& clocks,
                const consensus::StateMachine& machine, Propose append);

    // ---- while this member leads ----
    /// Call when this member becomes the leader. `polls_to_open` is the number of OpenPoll entries
    /// from earlier leaders that this member has not applied yet.
    void begin_to_lead(std::size_t polls_to_open) { polls_to_open_ = polls_to_open; }
    void end_to_lead();
    /// Buffers a vote for an open poll, so that the poll's votes are replicated in one round. The
    /// buffered votes are appended with the deciding vote, or within a quarter of a heartbeat
    /// interval. Later votes are buffered too, and so are dropped if the poll closes in time.
    /// Losing the buffer is safe, because voters resend their votes. A vote for an unknown poll is
    /// appended at once. A counted vote, a vote from outside the electorate, and a vote that may be
    /// past its poll's deadline are dropped. Appender calls this for every vote, including the
    /// leader's own.
    void collect(const consensus::CastVote& vote);
    /// Appends all buffered votes now. Call before appending a Leave entry, so that the leaving
    /// member's vote still counts.
    void append_votes();
    /// `is_current` is true once this leader has applied all entries of former leaders.
    void on_turn(bool is_current = true);
    /// Returns true if no further poll fits within MemberOptions::open_polls. Counts the open
    /// polls, the unapplied OpenPoll entries, and `queued` additional polls.
    bool is_full(std::size_t queued = 0) const;
    void will_open() { ++polls_to_open_; }

    // ---- effects of applied entries ----
    /// `is_late` is true if the poll may have opened long before this member applied that.
    void opened(const consensus::Poll& poll, bool is_late = false);
    /// Call for each applied OpenPoll entry, whether it opened a poll or was rejected.
    void applied_open_poll();
    /// Call for each ballot or abstention that the state machine has recorded in an open poll.
    void counted(PollId poll, const consensus::Poll::Ballot& ballot);
    void agreed(PollId poll) { agreed_actions_[poll] = context_.now(); }
    void closed(PollId poll);
    void restored();

private:
    /// The votes that this leader has received for an open poll, one for each voter. Appended votes
    /// stay here, because the state machine counts them only once they are committed.
    struct Collected {
        struct Vote {
            consensus::CastVote cast;
            bool is_appended = false;
        };
        base::RecyclingVector<Vote> votes;
        Nanos until = base::never;  ///< when the buffered votes are due; never if all are appended
    };
    struct Deadline {
        /// Once the deadline has passed, this is the time of the next attempt to append ExpirePoll.
        Nanos at = base::never;
        /// False if this member did not see the poll open, until it leads and is current.
        bool is_known() const { return at != base::never; }
        bool has_passed = false;
    };
    void append_buffered(Collected& collected);
    bool is_in_time(PollId poll);
    void count_suspend();
    void vote_for_abstainers();

    Context& context_;
    const ActionClocks& clocks_;
    const consensus::StateMachine& machine_;
    const Propose append_;
    base::RecyclingMap<PollId, Deadline> deadlines_;  ///< one for each open poll
    Nanos slept_{};           ///< The time in suspend for which the deadlines have been corrected.
    bool is_current_ = true;  ///< The last argument of on_turn(); false on a follower.
    /// For each agreed action that still needs a CloseAction entry, the time of the next attempt to
    /// append it.
    base::RecyclingMap<PollId, Nanos> agreed_actions_;
    /// For each open poll with an abstainer, the time of the next attempt to cast those ballots.
    base::RecyclingMap<PollId, Nanos> abstentions_;
    base::RecyclingMap<PollId, Collected> collected_;
    /// On the leader, the number of OpenPoll entries in the log that are not applied yet.
    std::size_t polls_to_open_ = 0;
};

}  // namespace quorate::group
