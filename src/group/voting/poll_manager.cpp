#include "group/voting/poll_manager.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "group/voting/poll_start.h"

namespace quorate::group {

bool may_abstain_with_yes(const consensus::StateMachine& machine, PollId id) {
    const consensus::Poll* const poll = machine.find_poll(id);
    if (poll == nullptr || poll->kind != Voting::consensus || poll->has_voters) return false;
    const auto full_members =
        std::ranges::count_if(machine.roster(), [poll](const consensus::MemberRecord& each) {
            return each.role != Role::observer && poll->electorate.contains(each.id);
        });
    return std::cmp_greater_equal(full_members, poll->min_yes);
}

PollManager::PollManager(Context& context, const ActionClocks& clocks,
                         const consensus::StateMachine& machine, Propose append)
    : context_(context), clocks_(clocks), machine_(machine), append_(std::move(append)) {
    restored();
}

void PollManager::end_to_lead() {
    polls_to_open_ = 0;
    is_current_ = false;
    collected_.clear();
}

/// Makes the deadlines earlier by the time in suspend, during which the monotonic clock stops.
void PollManager::count_suspend() {
    const Nanos slept = context_.time.elapsed - context_.time.raw;
    const Nanos longer = slept - std::exchange(slept_, slept);
    if (longer <= Nanos{}) return;
    for (auto& [poll, deadline] : deadlines_) {
        if (deadline.is_known()) deadline.at -= longer;
    }
}

/// Returns whether a vote that arrives now is certainly ahead of the deadline of `poll`.
bool PollManager::is_in_time(PollId poll) {
    count_suspend();
    const auto found = deadlines_.find(poll);
    // A poll that this leader has not applied yet is new, unless a former leader has appended it.
    if (found == deadlines_.end()) return is_current_;
    const Deadline& deadline = found->second;
    return deadline.is_known() && !deadline.has_passed && context_.now() < deadline.at;
}

void PollManager::collect(const consensus::CastVote& vote) {
    if (!is_in_time(vote.poll)) return;
    const consensus::Poll* poll = machine_.find_poll(vote.poll);
    if (poll == nullptr) {
        // Drop a vote for a closed poll; the voter learns the result from its own log. Append a
        // vote for an unknown poll, and let the state machine decide.
        if (machine_.find_result(vote.poll) == nullptr) append_(vote);
        return;
    }
    if (!poll->waits_for(vote.voter)) return;  // already counted, or the voter is not eligible
    if (poll->electorate.at(vote.voter).abstains) return;
    Collected& collected = collected_[vote.poll];
    collected.until = std::min(collected.until, context_.now() + context_.timing().heartbeat / 4);
    context_.timers.arm(Timer::polls, collected.until);
    consensus::Poll tally;
    tally.kind = poll->kind;
    tally.min_yes = poll->min_yes;
    tally.absent = poll->absent;
    tally.has_voters = poll->has_voters;
    tally.electorate = poll->electorate;
    for (Collected::Vote& earlier : collected.votes) {
        if (earlier.cast.voter == vote.voter) {
            earlier.is_appended = false;  // The log may have rejected it.
            return;
        }
        (void)tally.count(earlier.cast);
    }
    const bool was_decided = tally.certain_without_abstainers().has_value();
    (void)tally.count(vote);
    collected.votes.push_back({vote});
    if (!was_decided && tally.certain_without_abstainers()) append_buffered(collected);
}

void PollManager::append_buffered(Collected& collected) {
    if (std::exchange(collected.until, base::never) == base::never) return;
    for (Collected::Vote& vote : collected.votes) {
        if (std::exchange(vote.is_appended, true)) continue;
        append_(vote.cast);
        // This saves a round of replication, in which the abstainer might leave.
        if (vote.cast.abstains && may_abstain_with_yes(machine_, vote.cast.poll))
            append_(consensus::CastVote{vote.cast.poll, vote.cast.voter, true});
    }
}

void PollManager::append_votes() {
    for (auto& [poll, collected] : collected_) append_buffered(collected);
}

/// Casts the abstainers' ballots so that they cannot change the outcome. Only applied votes count,
/// because the state machine may yet reject the others.
void PollManager::vote_for_abstainers() {
    for (auto& [id, again_at] : abstentions_) {
        if (!context_.may_repeat(again_at, context_.timing().election_max)) continue;
        const consensus::Poll& poll = *machine_.find_poll(id);
        const std::optional<Outcome> outcome = poll.certain_without_abstainers();
        // A yes cannot pass a consensus alone. Casting it early lets the abstainer leave.
        if (!outcome && poll.kind == Voting::majority) continue;
        for (const auto& [voter, ballot] : poll.electorate) {
            if (ballot.abstains && ballot.is_open())
                append_(consensus::CastVote{id, voter, outcome != Outcome::no});
        }
    }
}

void PollManager::on_turn(bool is_current) {
    is_current_ = is_current;
    count_suspend();
    const Nanos now = context_.now();
    // The buffers of all polls share one round of replication.
    const auto is_due = [now](const auto& each) { return each.second.until <= now; };
    if (std::ranges::any_of(collected_, is_due)) append_votes();
    if (is_current) vote_for_abstainers();
    for (auto& [poll, deadline] : deadlines_) {
        // The entries of former leaders may still decide the poll, so they must be applied first.
        if (!deadline.is_known() && is_current) {
            const consensus::Poll& open = *machine_.find_poll(poll);
            deadline.at = now + (open.waits_for_stamp() ? open.timeout : time_left(context_, open));
        }
        if (now < deadline.at) continue;
        // Schedule another attempt, in case the ExpirePoll entry is lost.
        deadline = {now + context_.timing().election_max, true};
        if (const auto found = collected_.find(poll); found != collected_.end())
            append_buffered(found->second);
        append_(consensus::ExpirePoll{poll});
    }
    for (auto& [id, again_at] : agreed_actions_) {
        if (now < again_at) continue;
        const consensus::Poll* poll = machine_.find_poll(id);
        QUORATE_CHECK(poll != nullptr && poll->action,
                      "an action that awaits CloseAction must still be an open poll");
        if (clocks_.doubts_rejection(*poll->action)) {
            again_at = now + context_.timing().heartbeat;
            continue;
        }
        again_at = now + context_.timing().election_max;
        append_(consensus::CloseAction{id, clocks_.stamp_for(*poll->action)});
    }
    const auto arm = [this](Nanos time) { context_.timers.arm(Timer::polls, time); };
    for (const auto& [poll, collected] : collected_) arm(collected.until);
    for (const auto& [poll, deadline] : deadlines_) arm(deadline.at);
    for (const auto& [poll, again_at] : agreed_actions_) arm(again_at);
    for (const auto& [poll, again_at] : abstentions_) arm(is_current ? again_at : base::never);
}

bool PollManager::is_full(std::size_t queued) const {
    return machine_.open_polls().size() + polls_to_open_ + queued >=
           context_.options.member.open_polls;
}

void PollManager::opened(const consensus::Poll& poll, bool is_late) {
    count_suspend();
    deadlines_[poll.id] = {is_late ? base::never : context_.now() + poll.timeout};
}

void PollManager::counted(PollId poll, const consensus::Poll::Ballot& ballot) {
    if (machine_.find_poll(poll) != nullptr && (ballot.abstains || abstentions_.contains(poll)))
        abstentions_[poll] = context_.now();
}

void PollManager::applied_open_poll() {
    if (polls_to_open_ > 0) --polls_to_open_;
}

void PollManager::closed(PollId poll) {
    deadlines_.erase(poll);
    agreed_actions_.erase(poll);
    abstentions_.erase(poll);
    collected_.erase(poll);
}

/// Rebuilds the timers from the state machine. Polls that were already known keep their deadlines.
void PollManager::restored() {
    std::erase_if(deadlines_, [this](const auto& each) { return !machine_.find_poll(each.first); });
    agreed_actions_.clear();
    abstentions_.clear();
    for (const auto& [id, poll] : machine_.open_polls()) {
        deadlines_.try_emplace(id);
        if (poll.waits_for_stamp()) agreed_actions_[id] = context_.now();
        if (poll.voter_count() < poll.electorate.size()) abstentions_[id] = context_.now();
    }
}

}  // namespace quorate::group
