#include "group/voting/own_votes.h"

#include <algorithm>
#include <utility>

#include "base/ids.h"
#include "group/voting/poll_audit_log.h"

namespace quorate::group {

void OwnVotes::cast(const io::SendVote& vote, Nanos deadline) {
    const Nanos timeout = std::min<Nanos>(context_.timing().election_max, request_timeout);
    cast_until(vote, std::min(deadline, context_.now() + timeout));
}

void OwnVotes::cast_until(const io::SendVote& vote, Nanos wait_until) {
    const auto fail = [&](ErrorCode code, std::string why) {
        context_.failed(vote.request, code, std::move(why));
    };
    if (!context_.life.is_joined()) return fail(ErrorCode::no_quorum, not_in_the_group);
    for (const auto* votes : {&votes_, &past_votes_}) {
        const auto known = votes->find(vote.poll);
        if (known != votes->end()) return answer_repeated(vote, known->second);
    }
    const PollAnswer answer = vote.yes ? PollAnswer::yes : PollAnswer::no;
    if (const consensus::PollClosed* result = machine_.find_result(vote.poll)) {
        if (base::is_among(context_.self, result->voters)) recorder_.voted_late(vote.poll, answer);
        return fail(ErrorCode::too_late, "the poll is closed");
    }
    const consensus::Poll* poll = machine_.find_poll(vote.poll);
    const bool may_wait = context_.now() < wait_until;
    if (poll == nullptr && may_wait) return early_votes_.push_back({vote, wait_until});
    if (poll == nullptr || !poll->electorate.contains(context_.self)) {
        return fail(
            ErrorCode::unknown_poll,
            "cannot vote: the poll is unknown, or this member is not an eligible voter in it");
    }
    const consensus::Poll::Ballot& ballot = poll->electorate.at(context_.self);
    if (ballot.abstains) return answer_repeated(vote, {.abstains = true});
    if (ballot.gone) {
        recorder_.voted_late(vote.poll, answer);
        return fail(ErrorCode::too_late,
                    "cannot vote: this member left or was evicted while the poll was open");
    }
    if (vote.yes && poll->action) {
        if (may_wait && clocks_.waits_for_measurement(*poll->action))
            return early_votes_.push_back({vote, wait_until});
        if (!clocks_.good_enough_for(*poll->action)) {
            fail(ErrorCode::clock_unsynchronised, clocks_.explain_unsuitable_clock(*poll->action));
            return refuse_for_the_clock(*poll);
        }
    }
    votes_[vote.poll] = Vote{vote.yes, false, context_.now()};
    send_uncounted();
    context_.done(vote.request);
}

/// Responds to a second vote in the same poll. Repeating the same vote succeeds and has no effect,
/// and a different vote fails. After an automatic no vote, any vote fails with
/// clock_unsynchronised.
void OwnVotes::answer_repeated(const io::SendVote& command, const Vote& vote) {
    if (vote.abstains) {
        context_.failed(command.request, ErrorCode::already_voted,
                        "this observer has abstained, because it had no vote handler when the poll "
                        "opened: call on_vote_request() before the first dispatch()");
    } else if (vote.unsynchronised) {
        const consensus::Poll* poll = machine_.find_poll(command.poll);
        context_.failed(command.request, ErrorCode::clock_unsynchronised,
                        poll != nullptr && poll->action
                            ? clocks_.explain_unsuitable_clock(*poll->action)
                            : "this member already voted no automatically, because its clock did "
                              "not meet the action's requirements");
    } else if (vote.yes == command.yes) {
        context_.done(command.request);
    } else {
        context_.failed(command.request, ErrorCode::already_voted,
                        "this member has already voted differently, and a vote cannot be changed");
    }
}

/// Returns whether this member abstains from `poll`, now or since before its restart.
bool OwnVotes::try_to_abstain(const consensus::Poll& poll) {
    const bool has_voted =
        votes_.contains(poll.id) || std::ranges::any_of(early_votes_, [&](const EarlyVote& each) {
            return each.command.poll == poll.id;
        });
    if (has_voted || poll.has_voters ||
        !(poll.electorate.at(context_.self).abstains ||
          (may_abstain_ && mailbox_.ignores_votes().value_or(false))))
        return false;
    votes_[poll.id] = {.again_at = context_.now(), .abstains = true};
    send_uncounted();
    return true;
}

/// Abstains from the polls that opened before the component showed that it has no vote handler.
void OwnVotes::abstain_after_first_dispatch() {
    if (!awaits_first_dispatch_ || (may_abstain_ && !mailbox_.ignores_votes().has_value())) return;
    awaits_first_dispatch_ = false;
    for (const auto& [id, poll] : machine_.open_polls()) {
        if (poll.waits_for(context_.self)) try_to_abstain(poll);
    }
}

void OwnVotes::ask(const consensus::Poll& poll) {
    if (try_to_abstain(poll)) return;
    VoteRequest request{poll.id,        poll.topic.str(), poll.kind,
                        Subject::value, poll.timeout,     poll.requester};
    if (poll.action) {
        request.subject = Subject::action;
        request.at = poll.action->shown_at();
        request.clock = clocks_.uses_clock_of(*poll.action) ? context_.options.member.clock
                                                            : poll.action->clock;
    }
    if (poll.proposal) request.machine = poll.proposal->machine;
    context_.outbox.post(std::move(request));
    // Vote no automatically if this member's clock is unsuitable for the action. If the clock is
    // still being measured, leave the decision to cast_until(), which checks the clock again when
    // the component votes yes.
    const bool may_be_good = !poll.action || clocks_.good_enough_for(*poll.action) ||
                             clocks_.waits_for_measurement(*poll.action);
    if (!may_be_good) refuse_for_the_clock(poll);
}

/// Votes no on the component's behalf, because this member's clock is unsuitable for the action.
void OwnVotes::refuse_for_the_clock(const consensus::Poll& poll) {
    context_.log_info("voted no on an action: " + clocks_.explain_unsuitable_clock(*poll.action));
    votes_[poll.id] = Vote{false, false, context_.now(), true};
    send_uncounted();
}

/// The component can vote before this member has applied the OpenPoll entry, because the poll's
/// requester may apply the entry first and send the poll's id to this member's component.
void OwnVotes::cast_early() {
    for (const EarlyVote& vote : std::exchange(early_votes_, {}))
        cast_until(vote.command, vote.wait_until);
}

/// Sends each uncounted vote whose retry time has come. Retrying lets a poll survive a leader
/// change.
void OwnVotes::send_uncounted() {
    for (auto& [poll, vote] : votes_) {
        if (vote.counted || context_.now() < vote.again_at) continue;
        if (!send_({poll, context_.self, vote.yes, vote.unsynchronised, vote.abstains})) continue;
        // Resend after two heartbeats, in case the vote is lost.
        vote.again_at = context_.now() + 2 * context_.timing().heartbeat;
    }
}

void OwnVotes::send_all_again() {
    for (auto& [poll, vote] : votes_) {
        vote.again_at = context_.now();
        // Release 0.5.0 keeps no abstention, and a leader's snapshot may come from that release.
        if (vote.abstains) vote.counted = !machine_.find_poll(poll)->waits_for(context_.self);
    }
    send_uncounted();
}

void OwnVotes::settled(PollId poll) {
    const auto vote = votes_.find(poll);
    if (vote != votes_.end()) vote->second.counted = true;
}

void OwnVotes::rejected(PollId poll) {
    report_if_uncounted(poll);
    settled(poll);
}

void OwnVotes::report_if_uncounted(PollId poll) {
    const auto found = votes_.find(poll);
    if (found == votes_.end() || found->second.counted || found->second.abstains) return;
    const PollAnswer no =
        found->second.unsynchronised ? PollAnswer::unsynchronised : PollAnswer::no;
    recorder_.voted_late(poll, found->second.yes ? PollAnswer::yes : no);
}

void OwnVotes::closed(const consensus::PollClosed& result, bool may_be_overruled) {
    report_if_uncounted(result.poll);
    retire(result.poll);
    report_result(result, may_be_overruled, machine_);
}

/// Moves this member's vote in `poll` to past_votes_, where it is kept for at least as long as the
/// state machine keeps the poll's result.
void OwnVotes::retire(PollId poll) {
    past_votes_.insert(votes_.extract(poll));
    if (past_votes_.size() <= 2 * consensus::StateMachine::max_closed_polls) return;
    std::erase_if(past_votes_,
                  [&](const auto& vote) { return machine_.find_result(vote.first) == nullptr; });
}

/// Reads from the snapshot which of this member's votes have been counted, because the entries that
/// counted them may have been compacted. Without this check, the member would resend the votes
/// forever, and each resend would lengthen the log that it is trying to catch up with.
void OwnVotes::restored() {
    for (auto next = votes_.begin(); next != votes_.end();) {
        const PollId poll = (next++)->first;
        if (machine_.find_poll(poll) == nullptr) retire(poll);
    }
    for (auto& [id, vote] : votes_) {
        vote.counted = !machine_.find_poll(id)->waits_for(context_.self);
    }
}

void OwnVotes::post_result(VoteResult result) {
    PollAuditLog(context_).closed(result);
    context_.outbox.post(std::move(result));
}

void OwnVotes::report_result(const consensus::PollClosed& result, bool may_be_overruled,
                             const consensus::StateMachine& state) {
    if (!should_report(result.poll, base::is_among(context_.self, result.voters))) return;
    // A result from a snapshot has no topic. The state machine that the snapshot is about to
    // replace may still hold the poll as open, so take the topic from there.
    const consensus::Poll* open = machine_.find_poll(result.poll);
    const bool is_lost = may_be_overruled && !result.action;
    std::vector<std::string> undecided;
    if (!is_lost && !(result.undecided.empty() && result.missing.empty())) {
        undecided = context_.outbox.spare_names();
        state.name_undecided(result, undecided);
    }
    post_result(VoteResult{result.poll,
                           is_lost ? Outcome::lost : result.outcome,
                           result.yes_votes,
                           result.no_votes,
                           result.electorate,
                           is_lost ? 0 : result.index,
                           {result.unsynchronised.begin(), result.unsynchronised.end()},
                           (open != nullptr ? open->topic : result.topic).str(),
                           0,
                           {},
                           result.min_yes_unreachable,
                           result.absent,
                           std::move(undecided)});
}

void OwnVotes::report_lost(const consensus::Poll& poll) {
    if (!should_report(poll.id, base::is_among(context_.self, poll.participants()))) return;
    report_if_uncounted(poll.id);
    post_result({.poll = poll.id,
                 .outcome = Outcome::lost,
                 .yes_votes = poll.yes_votes(),
                 .no_votes = poll.no_votes(),
                 .electorate = poll.voter_count(),
                 .topic = poll.topic.str(),
                 .absent = poll.absent});
}

}  // namespace quorate::group
