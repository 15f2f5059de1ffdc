// OwnVotes handles this member's votes in polls. It requests a vote from the component, resends the
// vote to the current leader until it is counted, and reports the result to the component. Votes in
// leader elections are handled by Raft, not here.
//
//   own_votes.ask(poll);              // when an OpenPoll entry is applied
//   own_votes.cast(command);          // when the component votes
//   own_votes.on_heartbeat();         // resends votes that are not counted yet
//   own_votes.closed(result);
//
// Each incarnation has its own instance. PollManager implements the leader's side.
#pragma once

#include <functional>
#include <vector>

#include "base/recycling.h"
#include "group/voting/action_clocks.h"
#include "group/voting/recent_polls.h"

namespace quorate::group {

class OwnVotes {
public:
    /// Sends a vote to the current leader. Returns false if there is no leader.
    using Send = std::function<bool(const consensus::CastVote&)>;

    OwnVotes(Context& context, const ActionClocks& clocks, const consensus::StateMachine& machine,
             RecentPolls& recorder, io::Mailbox& mailbox, Send send)
        : context_(context),
          clocks_(clocks),
          machine_(machine),
          recorder_(recorder),
          mailbox_(mailbox),
          send_(std::move(send)) {}

    // ---- interaction with the component ----
    /// Casts the component's vote and completes its request. The vote may have to wait:
    /// - Any vote waits until this member has seen the poll open.
    /// - A yes vote on an action also waits if this member's clock has yet to be measured.
    /// The request fails if the vote is still waiting after election_max, after request_timeout or
    /// at `deadline`, whichever comes first.
    void cast(const io::SendVote& vote, Nanos deadline = base::never);
    /// Posts a VoteRequest to the component, for a poll whose electorate includes this member. If
    /// the poll is on an action and this member's clock is unsuitable for it, also votes no
    /// automatically, unless this member is only waiting to learn the group time. An observer may
    /// abstain instead.
    void ask(const consensus::Poll& poll);

    // ---- effects of applied entries ----
    /// Retries the deferred votes, which wait for their poll to open or for the group time. Call
    /// after a poll has opened or a snapshot has been installed.
    void cast_early();
    /// Stops resending this member's vote, which has been counted.
    void settled(PollId poll);
    /// Stops resending this member's vote, which has been permanently rejected.
    void rejected(PollId poll);
    void closed(const consensus::PollClosed& result, bool may_be_overruled = false);
    /// Call after installing a snapshot. Stops resending the votes that the snapshot shows as
    /// counted, or whose poll is no longer open. It reports no poll results, because
    /// VotingSubsystem::report_skipped() has already done so.
    void restored();

    // ---- retries and timeouts ----
    void on_heartbeat() {
        cast_early();
        abstain_after_first_dispatch();
        send_uncounted();
    }
    /// Resends all uncounted votes immediately, because a new leader may not have received them.
    void send_all_again();

    // ---- reporting results to the component ----
    /// Reports Outcome::lost instead if a later result, which the component will not get, may have
    /// overruled this one. An agreed action keeps its result, because this member still arms it.
    /// `state` is the state machine that holds the result.
    void report_result(const consensus::PollClosed& result, bool may_be_overruled,
                       const consensus::StateMachine& state);
    /// Reports `poll` with Outcome::lost, because its real result will never be known here.
    void report_lost(const consensus::Poll& poll);

private:
    void send_uncounted();
    /// Returns true if the component should receive the poll's result. That is the case if this
    /// member has joined the group, if it was in the poll's electorate (`had_vote`), or if the
    /// component requested the poll and is waiting for the result.
    bool should_report(PollId poll, bool had_vote) const {
        return context_.life.is_joined() || had_vote || context_.outbox.expects_result(poll);
    }

    struct Vote {
        bool yes = false;
        bool counted = false;
        Nanos again_at{};
        /// True for an automatic no vote caused by an unsuitable clock.
        bool unsynchronised = false;
        bool abstains = false;
    };
    struct EarlyVote {
        io::SendVote command;
        Nanos wait_until{};
    };

    void cast_until(const io::SendVote& vote, Nanos wait_until);
    void answer_repeated(const io::SendVote& command, const Vote& vote);
    void refuse_for_the_clock(const consensus::Poll& poll);
    bool try_to_abstain(const consensus::Poll& poll);
    void abstain_after_first_dispatch();
    void retire(PollId poll);
    void report_if_uncounted(PollId poll);
    void post_result(VoteResult result);

    Context& context_;
    const ActionClocks& clocks_;
    const consensus::StateMachine& machine_;
    RecentPolls& recorder_;
    io::Mailbox& mailbox_;
    const Send send_;
    const bool may_abstain_ = context_.options.member.role == Role::observer;
    bool awaits_first_dispatch_ = true;
    base::RecyclingMap<PollId, Vote> votes_;
    base::RecyclingMap<PollId, Vote> past_votes_;  ///< This member's votes in closed polls.
    /// Votes that wait for their poll to open or for the group time.
    std::vector<EarlyVote> early_votes_;
};

}  // namespace quorate::group
