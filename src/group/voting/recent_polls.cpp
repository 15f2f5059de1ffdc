#include "group/voting/recent_polls.h"

#include <algorithm>
#include <tuple>

#include "base/ids.h"
#include "group/voting/poll_audit_log.h"

namespace quorate::group {

namespace {

PollBallot* ballot_of(PollRecord& record, MemberId voter) {
    const auto found = std::ranges::lower_bound(record.ballots, voter, {}, &PollBallot::voter);
    return found != record.ballots.end() && found->voter == voter ? &*found : nullptr;
}

void drop_abstainers(const consensus::Poll& poll, PollRecord& record) {
    record.electorate = poll.voter_count();
    if (record.electorate == poll.electorate.size()) return;
    std::erase_if(record.ballots,
                  [&](const PollBallot& each) { return poll.electorate.at(each.voter).abstains; });
    if (poll.absent > 0)
        record.min_yes = consensus::votes_to_pass(poll.kind, record.electorate + poll.absent);
}

void copy_ballots(const consensus::Poll& poll, PollRecord& record) {
    record.ballots.resize(std::min(poll.electorate.size(), kept_ballots));
    auto from = poll.electorate.begin();
    for (PollBallot& ballot : record.ballots) {
        if (ballot.voter != from->first) ballot.voter_name.clear();
        ballot.voter = from->first;
        ballot.answer = answer_on(from->second);
        ballot.late = false;
        ++from;
    }
    drop_abstainers(poll, record);
}

void copy_counts(const consensus::Poll& poll, PollRecord& record) {
    record.yes_votes = poll.yes_votes();
    record.no_votes = poll.no_votes();
}

/// Clamps `time` to the range that the wire format accepts.
Nanos within_range(Nanos time) {
    return std::clamp(time, Nanos{0}, base::never - Nanos{1});
}

}  // namespace

RecentPolls::Kept* RecentPolls::find(PollId poll) {
    const auto found =
        std::ranges::find(kept_, poll, [](const Kept& kept) { return kept.record.poll; });
    return found == kept_.end() ? nullptr : &*found;
}

RecentPolls::Kept& RecentPolls::begin(PollId poll, const Payload& topic,
                                      const std::optional<consensus::ActionTerms>& action) {
    const auto worth = [](const Kept& each) {
        const bool under_way = !each.record.outcome || each.record.fate == ActionFate::armed;
        return std::tuple(under_way, each.sequence);
    };
    Kept& kept = kept_.size() < kept_polls ? kept_.emplace_back()
                                           : *std::ranges::min_element(kept_, {}, worth);
    kept.sequence = ++sequence_;
    kept.opened_at = context_.now();
    kept.decided_by = {};
    kept.undecided.clear();

    PollRecord former = std::exchange(kept.record, {});
    PollRecord& record = kept.record;
    record.topic = std::move(former.topic);
    record.ballots = std::move(former.ballots);
    record.poll = poll;
    record.epoch = group_.epoch();
    record.topic.assign(topic.view().substr(0, kept_topic_bytes));
    record.topic_bytes = static_cast<std::uint32_t>(topic.size());
    record.opened_ns = within_range(context_.clock.realtime()).count();
    if (action) {
        record.subject = Subject::action;
        record.at = within_range(action->shown_at());
        record.clock = action->is_relative ? context_.options.member.clock : action->clock;
        record.tolerance = within_range(action->tolerance);
    }
    return kept;
}

void RecentPolls::end(Kept& kept, Outcome outcome) {
    kept.record.outcome = outcome;
    kept.record.took = within_range(context_.now() - kept.opened_at);
}

void RecentPolls::opened(const consensus::Poll& poll) {
    // A joining member replays old entries. Recording them would show old polls as current.
    if (!context_.life.is_joined()) return;
    PollRecord& record = begin(poll.id, poll.topic, poll.action).record;
    // A restarted member replays its own log, which does not store the time of a request.
    if (context_.run > 1 && !context_.life.is_admitted()) record.opened_ns = 0;
    record.number = poll.opened_at;
    record.requester = poll.requester;
    record.kind = poll.kind;
    record.min_yes = poll.min_yes;
    if (poll.absent > 0) record.reason = describe_absent(poll.absent);
    copy_ballots(poll, record);
    PollAuditLog(context_).opened(poll, *group_.machine);
}

void RecentPolls::counted(PollId poll, MemberId voter) {
    Kept* kept = find(poll);
    if (kept == nullptr) return;
    const consensus::Poll* open = group_.machine->find_poll(poll);
    if (open == nullptr) {
        kept->decided_by = voter;
    } else if (open->electorate.at(voter).abstains) {
        drop_abstainers(*open, kept->record);
    } else if (PollBallot* ballot = ballot_of(kept->record, voter)) {
        ballot->answer = answer_on(open->electorate.at(voter));
    }
}

void RecentPolls::closed(const consensus::PollClosed& result) {
    Kept* kept = find(result.poll);
    if (kept == nullptr) return;
    end(*kept, result.outcome);
    kept->record.yes_votes = result.yes_votes;
    kept->record.no_votes = result.no_votes;
    kept->record.electorate = result.electorate;
    kept->record.undecided = result.missing;
    kept->undecided = result.undecided;
    if (result.min_yes_unreachable && result.absent == 0)
        kept->record.reason = min_yes_unreachable_reason;
    // The closed poll's ballots are no longer in the state machine, so derive the deciding vote
    // from the outcome: only a yes vote can make yes certain, and only a no vote can make no
    // certain.
    PollBallot* last = ballot_of(kept->record, kept->decided_by);
    if (last == nullptr) return;
    const bool by_clock = base::is_among(last->voter, result.unsynchronised);
    const PollAnswer no = by_clock ? PollAnswer::unsynchronised : PollAnswer::no;
    last->answer = result.outcome == Outcome::yes ? PollAnswer::yes : no;
}

void RecentPolls::voted_late(PollId poll, PollAnswer answer) {
    Kept* kept = find(poll);
    if (PollBallot* ballot = kept != nullptr ? ballot_of(kept->record, context_.self) : nullptr) {
        if (ballot->answer != PollAnswer::none && ballot->answer != PollAnswer::gone) return;
        ballot->answer = answer;
        ballot->late = true;
    }
    PollAuditLog(context_).voted_late(poll, answer);
}

void RecentPolls::left_roster(const consensus::MemberRecord& member) {
    for (Kept& kept : kept_) {
        PollRecord& record = kept.record;
        if (record.requester == member.id) record.requester_name = member.name;
        if (std::erase(kept.undecided, member.id) > 0) record.undecided.push_back(member.name);
        PollBallot* ballot = ballot_of(record, member.id);
        if (ballot == nullptr) continue;
        ballot->voter_name = member.name;
        if (!record.outcome && ballot->answer == PollAnswer::none) {
            ballot->answer = PollAnswer::gone;
        }
    }
}

void RecentPolls::will_restore(const consensus::StateMachine& next) {
    for (Kept& kept : kept_) {
        PollRecord& record = kept.record;
        write_names(kept);
        if (record.outcome || next.find_poll(record.poll) != nullptr) continue;
        record.ballots.clear();  // a snapshot has no individual votes for a closed poll
        const consensus::PollClosed* result = next.find_result(record.poll);
        if (result == nullptr) {
            end(kept, Outcome::lost);
        } else {
            closed(*result);
            write_names(kept);
        }
    }
}

void RecentPolls::restored() {
    for (const auto& [id, poll] : group_.machine->open_polls()) {
        if (Kept* kept = find(id)) {
            // The poll may have been recorded as lost, but it is open in the snapshot, so clear its
            // outcome.
            kept->record.outcome.reset();
            copy_ballots(poll, kept->record);
        } else {
            opened(poll);
        }
    }
}

void RecentPolls::will_give_up() {
    for (Kept& kept : kept_) {
        write_names(kept);
        if (kept.record.outcome) continue;
        const consensus::Poll* open = group_.machine->find_poll(kept.record.poll);
        if (open != nullptr) copy_counts(*open, kept.record);
        end(kept, Outcome::lost);
    }
}

void RecentPolls::record_outcome(const consensus::Action& action, ActionFate fate,
                                 std::optional<Nanos> lateness, const std::string& reason) {
    Kept* kept = find(action.poll);
    if (kept == nullptr) {
        // This member did not see the poll, or its record has been overwritten. Start a new record.
        kept = &begin(action.poll, action.topic, action.terms);
        kept->record.ballots.clear();
        kept->record.electorate = static_cast<std::uint32_t>(action.electorate.size());
        kept->record.outcome = Outcome::yes;
    }
    kept->record.fate = fate;
    kept->record.lateness = lateness;
    if (!reason.empty()) kept->record.reason = reason;
}

void RecentPolls::record_cancellation(PollId poll) {
    Kept* kept = find(poll);
    if (kept == nullptr) return;
    ActionFate& fate = kept->record.fate;
    if (fate == ActionFate::none || fate == ActionFate::armed) fate = ActionFate::cancelled;
}

/// Fills in the names of current members. The names of former members were stored when they left.
void RecentPolls::write_names(Kept& kept) const {
    PollRecord& record = kept.record;
    for (const MemberRecord& member : group_.roster()) {
        if (std::ranges::binary_search(kept.undecided, member.id))
            record.undecided.push_back(member.name);
        if (record.requester == member.id) record.requester_name = member.name;
        if (PollBallot* ballot = ballot_of(record, member.id)) ballot->voter_name = member.name;
    }
    kept.undecided.clear();
}

std::vector<PollRecord> RecentPolls::records() const {
    std::vector<const Kept*> by_age;
    for (const Kept& kept : kept_) by_age.push_back(&kept);
    std::ranges::sort(by_age, {}, &Kept::sequence);
    std::vector<PollRecord> all;
    all.reserve(by_age.size());
    for (const Kept* kept : by_age) {
        Kept named = *kept;
        write_names(named);
        PollRecord& record = all.emplace_back(std::move(named.record));
        std::ranges::sort(record.undecided);
        if (record.undecided.size() > kept_ballots) record.undecided.resize(kept_ballots);
        if (record.outcome || !group_.machine) continue;
        if (const auto* open = group_.machine->find_poll(record.poll)) copy_counts(*open, record);
    }
    return all;
}

}  // namespace quorate::group
