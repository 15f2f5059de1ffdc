// The room `voting` has a member's part in polls and actions, and the clocks that actions go by.
// Votes are counted in src/consensus/polls.cpp.
//
// This member's votes in polls: its component is asked, its vote goes to whoever leads until it is
// counted, and the result is told (rule 8). Votes for a leader are Raft's.
//
//   own_votes.ask(poll);              // the log has opened it
//   own_votes.cast(command);          // the component's vote
//   own_votes.on_heartbeat();         // a vote may get lost, and its leader, too
//   own_votes.closed(result);
//
// Lives as long as an incarnation. How the leader takes votes in stands in poll_keeper.h.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/recycling.h"
#include "consensus/state_machine.h"
#include "group/core/context.h"
#include "group/voting/action_clocks.h"
#include "io/mailbox.h"

namespace quorate::group {

class OwnVotes {
public:
    /// Hands a vote to whoever leads; false if nobody does.
    using Send = std::function<bool(const consensus::CastVote&)>;

    OwnVotes(Context& context, const ActionClocks& clocks, const consensus::StateMachine& machine,
             Send send)
        : context_(context), clocks_(clocks), machine_(machine), send_(std::move(send)) {}

    // ---- the component ----
    /// Answered at once, or when the poll is known, for which it waits a moment.
    /// `deadline`: that of a request which has waited.
    void cast(const io::SendVote& vote, Nanos deadline = base::never);
    /// As one of its electorate. Where this member's clock is not good enough for the action, it
    /// says no itself.
    void ask(const consensus::Poll& poll);
    /// For votes in those that are open and wait for it, but for those it was `told` of.
    void ask_for_missed(const std::set<PollId>& told);

    // ---- the log ----
    /// Polls were opened or given: votes that came too early may be cast now.
    void cast_early();
    /// Of this member: counted, or refused for good.
    void settled(PollId poll);
    void closed(const consensus::PollClosed& result);
    /// The state was given. Of polls that it knows to be over, take_state() has told before
    /// (loop/effects.cpp).
    void restored();

    // ---- time ----
    void on_heartbeat() {
        cast_early();
        send_uncounted();
    }
    /// To a new leader, which may not have them, at once.
    void send_all_again();
    /// For votes that still wait for their poll.
    void fail_early(ErrorCode code, const std::string& why);

    // ---- how a poll ended, told to whom it concerns ----
    void tell(const consensus::PollClosed& result);
    /// Nobody will learn its result.
    void tell_lost(const consensus::Poll& poll);

private:
    void send_uncounted();
    /// Its component is in the group, had a vote, or has a callback for the result.
    bool is_told(PollId poll, bool had_vote) const {
        return context_.joined || had_vote || context_.outbox.expects_result(poll);
    }

    struct Vote {
        bool yes = false;
        bool counted = false;
        Nanos again_at{};
        bool unsynchronised = false;  ///< the library's no, for the sake of this member's clock
    };
    struct EarlyVote {
        io::SendVote command;
        Nanos wait_until{};
    };

    void cast_until(const io::SendVote& vote, Nanos wait_until);
    void answer_repeated(const io::SendVote& command, const Vote& vote);
    void refuse_for_the_clock(const consensus::Poll& poll);
    void retire(PollId poll);

    Context& context_;
    const ActionClocks& clocks_;
    const consensus::StateMachine& machine_;
    const Send send_;
    base::RecyclingMap<PollId, Vote> votes_;
    base::RecyclingMap<PollId, Vote> past_votes_;  ///< in polls that have closed
    std::vector<EarlyVote> early_votes_;  ///< for polls that this member doesn't know, or not yet
};

}  // namespace quorate::group
