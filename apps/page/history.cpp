#include "apps/page/history.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "apps/page/text.h"

namespace quorate::apps::page {

namespace {

/// The page shows up to this many votes, and up to this many timed actions.
constexpr std::size_t shown_polls = 16;
/// This many more of each are kept for the warnings, so that newer polls do not hide a failure.
constexpr std::size_t hidden_polls = 16;
constexpr std::int64_t warning_window_ms = 600'000;
constexpr std::int64_t ns_per_ms = 1'000'000;

constexpr health::Kind frequent_elections{"frequent_elections", "",
                                          "Check the machines' load, and then the network"};
constexpr health::Kind failed_action{"failed_action", "",
                                     "Check the devices that it was to switch"};
constexpr health::Kind unsuitable_clock{"unsuitable_clock", "",
                                        "Run `quorate doctor` on that host"};

std::int64_t in_us(Duration duration) {
    return duration.count() / 1000;
}

/// `is_first` is true if no earlier election of the group is known.
std::string why_elected(const ElectionRecord& election, bool is_first) {
    const std::string before =
        election.previous_leader ? name_of(election.previous_leader_name, election.previous_leader)
                                 : "the leader";
    if (election.outcome == ElectionOutcome::given_up)
        return "a member left the incarnation before it saw a leader elected";
    switch (election.trigger) {
        case ElectionTrigger::timeout:
            return before + " timed out";
        case ElectionTrigger::leader_dead:
            return before + " left or failed";
        case ElectionTrigger::transfer:
            return before + " transferred leadership";
        case ElectionTrigger::founding:
            return is_first ? "the group was founded" : "the group was founded again";
        case ElectionTrigger::unknown:
            break;
    }
    return "cause unknown";
}

Json describe_election(const ElectionRecord& election, bool is_first) {
    const MemberId of = election.leader ? election.leader : election.previous_leader;
    return {{"key", of.hex() + '-' + std::to_string(election.term) + (election.leader ? "" : "-")},
            {"term", election.term},
            {"outcome", to_string(election.outcome)},
            {"leader", id_or_null(election.leader)},
            {"leader_name", election.leader ? name_of(election.leader_name, election.leader) : ""},
            {"trigger", to_string(election.trigger)},
            {"why", why_elected(election, is_first)},
            {"began_ms", election.began_ns / ns_per_ms},
            {"took_us", in_us(election.took)}};
}

/// Returns how many yes votes the poll needs, or null if no member has reported its terms.
Json needed_yes(const PollRecord& poll) {
    if (poll.number == 0) return nullptr;
    const bool is_majority = poll.kind == Voting::majority;
    return std::max(poll.min_yes, is_majority ? poll.electorate / 2 + 1 : poll.electorate);
}

Json describe_poll(const PollRecord& poll, bool hides_topic) {
    std::vector<PollBallot> sorted = poll.ballots;
    std::ranges::sort(sorted, {}, &PollBallot::voter_name);
    Json ballots = Json::array();
    for (const PollBallot& ballot : sorted) {
        ballots.push_back({{"name", name_of(ballot.voter_name, ballot.voter)},
                           {"answer", to_string(ballot.late ? PollAnswer::none : ballot.answer)}});
    }
    const std::string topic =
        as_text(poll.topic) + (poll.topic_bytes > poll.topic.size() ? "…" : "");
    return {
        {"poll", poll.poll.hex()},
        {"topic", hides_topic ? Json() : Json(topic)},
        {"requester", poll.requester ? Json(name_of(poll.requester_name, poll.requester)) : Json()},
        {"kind", to_string(poll.kind)},
        // A member that lacks the request has recorded only when it found the agreed action.
        {"opened_ms",
         poll.requester && poll.opened_ns != 0 ? Json(poll.opened_ns / ns_per_ms) : Json()},
        {"outcome", poll.outcome ? to_string(*poll.outcome) : "open"},
        {"yes", poll.yes_votes},
        {"no", poll.no_votes},
        {"electorate", poll.electorate},
        {"needed", needed_yes(poll)},
        {"undecided", poll.undecided},
        // The reason of a missed action concerns one member, and is shown beside that member.
        {"reason", poll.fate == ActionFate::missed ? "" : as_text(poll.reason)},
        {"ballots", std::move(ballots)}};
}

/// Returns a key for comparing two records of the same poll. The record with the greater key is
/// more complete.
auto progress_of(const PollRecord& poll) {
    return std::tuple(poll.outcome && poll.outcome != Outcome::lost, poll.outcome.has_value(),
                      !poll.topic.empty(), poll.yes_votes + poll.no_votes, poll.ballots.size(),
                      poll.opened_ns != 0);
}

std::string name_action(const PollRecord& action, bool hides_topic) {
    return hides_topic ? "a timed action" : "the timed action \"" + as_text(action.topic, 40) + '"';
}

/// Returns the action's scheduled time if it uses a wall clock (realtime or tai), or else the time
/// at which it was requested. Both are in milliseconds since 1970.
std::int64_t moment_ms(const PollRecord& action) {
    const bool like_ours =
        action.clock == ActionClock::realtime || action.clock == ActionClock::tai;
    return (like_ours ? action.at.count() : action.opened_ns) / ns_per_ms;
}

}  // namespace

ActionFate History::Poll::fate() const {
    const auto has = [this](ActionFate fate) {
        return std::ranges::any_of(parts, [fate](const auto& part) {
            return part.second.fate == fate && !part.second.is_lost();
        });
    };
    if (has(ActionFate::armed) && !has(ActionFate::done) && !has(ActionFate::cancelled))
        return ActionFate::armed;
    for (const ActionFate fate : {ActionFate::missed, ActionFate::done, ActionFate::cancelled}) {
        if (has(fate)) return fate;
    }
    return ActionFate::none;
}

std::string_view History::Poll::state() const {
    const ActionFate others = fate();
    const bool has_lost =
        std::ranges::any_of(parts, [](const auto& part) { return part.second.is_lost(); });
    const bool is_lost = has_lost && (others == ActionFate::none || others == ActionFate::done);
    return is_lost ? "lost" : to_string(others);
}

bool History::Poll::has_failed() const {
    return record.outcome == Outcome::lost || std::ranges::any_of(parts, [](const auto& part) {
               return part.second.fate == ActionFate::missed || part.second.is_lost();
           });
}

std::int64_t History::Poll::ended_ms() const {
    return pending_ms.value_or(moment_ms(record));
}

void History::take(const InspectedElections& response) {
    for (const ElectionRecord& record : response.elections) {
        if (record.outcome == ElectionOutcome::kept) continue;
        const int worth = 1 + (record.trigger != ElectionTrigger::unknown ? 2 : 0) +
                          (record.leader == response.id);
        Election& known = elections_[{record.leader ? record.leader : record.previous_leader,
                                      record.term, record.outcome}];
        if (worth > known.worth) known = {record, worth};
    }
    while (elections_.size() > kept_elections) {
        elections_.erase(std::ranges::min_element(
            elections_, {}, [](const auto& each) { return each.second.record.began_ns; }));
    }
    ++version_;
}

void History::take(const InspectedPolls& response, bool is_latest) {
    std::vector<std::pair<PollId, ActionFate>> agreed;
    for (const PollRecord& record : response.polls) {
        const auto [at, is_new] = polls_.try_emplace(record.poll, Poll{record, {}});
        Poll& known = at->second;
        if (progress_of(record) > progress_of(known.record) ||
            (is_latest && !known.record.outcome)) {
            known.record = record;
        }
        if (record.subject != Subject::action) continue;
        known.parts[response.id] = {name_of(response.name, response.id), !record.outcome,
                                    record.fate, record.lateness, as_text(record.reason)};
        if (record.outcome == Outcome::yes) agreed.emplace_back(record.poll, record.fate);
    }
    if (is_latest && std::exchange(agreed_, agreed) != agreed) ++actions_version_;
    note_unlisted(response, is_latest);
    trim(Subject::value);
    trim(Subject::action);
    ++version_;
}

/// Discards the polls that are neither shown nor needed for a warning. Of those that are not shown,
/// it keeps the failures, and then the latest to end, which a member may yet report as missed.
void History::trim(Subject subject) {
    std::vector<const Poll*> all = polls_about(subject);
    if (all.size() <= shown_polls + hidden_polls) return;
    const std::span hidden = std::span(all).subspan(shown_polls);
    std::ranges::stable_sort(hidden, std::greater(), [](const Poll* poll) {
        return std::pair(poll->has_failed(), poll->ended_ms());
    });
    for (const Poll* poll : hidden.subspan(hidden_polls)) polls_.erase(PollId(poll->record.poll));
}

/// Settles the known polls that `response` does not list.
void History::note_unlisted(const InspectedPolls& response, bool is_latest) {
    for (auto& [id, known] : polls_) {
        if (std::ranges::count(response.polls, id, &PollRecord::poll) > 0) continue;
        // An open poll that the member with the most recent state does not list was lost with the
        // members that knew it.
        if (is_latest && !known.record.outcome) known.record.outcome = Outcome::lost;
        const auto part = known.parts.find(response.id);
        if (part == known.parts.end() || part->second.has_forgotten) continue;
        // A member whose list is full has only overwritten its record, perhaps of a success.
        const bool is_armed = part->second.fate == ActionFate::armed;
        part->second.has_forgotten = is_armed;
        if (part->second.open || (is_armed && response.polls.size() >= kept_polls))
            known.parts.erase(part);
    }
}

void History::observe(const std::vector<StatusSample>& samples, std::int64_t now_ms) {
    const StatusSample* best = best_of(samples);
    if (timeline_.observe(best ? &best->response->status : nullptr, now_ms)) ++version_;
    for (auto& [id, poll] : polls_) {
        if (poll.is_pending()) poll.pending_ms = now_ms;
    }
    is_live_ = best != nullptr;
    if (!is_live_) return;
    std::set<MemberId> present;
    for (const MemberInfo& member : best->response->status.members) {
        if (member.alive) present.insert(member.id);
    }
    for (const StatusSample& each : samples) {
        if (each.response) present.insert(each.response->status.id);
    }
    for (auto& [id, poll] : polls_) {
        for (auto& [member, part] : poll.parts) {
            const bool is_absent = !present.contains(member);
            if (std::exchange(part.is_absent, is_absent) != is_absent) ++version_;
        }
        // A restarted member has a new id, under which it reports the same action as missed.
        std::set<std::string> lost;
        for (const auto& [member, part] : poll.parts) {
            if (part.is_lost()) lost.insert(part.name);
        }
        std::erase_if(poll.parts, [&lost](const auto& part) {
            return part.second.fate == ActionFate::missed && lost.contains(part.second.name);
        });
    }
}

bool History::has_had_leader() const {
    return std::ranges::any_of(elections_, [](const auto& each) {
        return each.second.record.leader || each.second.record.previous_leader;
    });
}

bool History::awaits(MemberId member) const {
    return std::ranges::any_of(polls_, [&](const auto& each) {
        const Poll& poll = each.second;
        const auto part = poll.parts.find(member);
        if (part == poll.parts.end()) return false;
        if (part->second.has_forgotten) return false;
        if (part->second.open) return poll.record.outcome == Outcome::yes;
        return part->second.fate == ActionFate::armed &&
               (poll.fate() != ActionFate::armed ||
                std::ranges::count(agreed_, std::pair(each.first, ActionFate::armed)) == 0);
    });
}

std::vector<const History::Poll*> History::polls_about(Subject subject) const {
    std::vector<const Poll*> all;
    for (const auto& [id, poll] : polls_) {
        if (poll.record.subject == subject) all.push_back(&poll);
    }
    std::ranges::sort(all, std::greater(), [](const Poll* poll) {
        // Pending polls sort first, so that take() does not discard them in favour of newer,
        // finished polls when it trims the list.
        return std::tuple(poll->is_pending(), poll->record.opened_ns, poll->record.number);
    });
    return all;
}

std::vector<const ElectionRecord*> History::elections() const {
    std::vector<const ElectionRecord*> all;
    all.reserve(elections_.size());
    for (const auto& [key, election] : elections_) all.push_back(&election.record);
    std::ranges::sort(all, std::greater(), [](const ElectionRecord* record) {
        return std::pair(record->began_ns, record->term);
    });
    return all;
}

Json History::describe() const {
    Json all{{"elections", Json::array()}, {"votes", Json::array()}, {"actions", Json::array()}};
    const std::vector<const ElectionRecord*> records = elections();
    const auto is_won = [](const ElectionRecord* each) { return static_cast<bool>(each->leader); };
    for (auto each = records.begin(); each != records.end(); ++each) {
        all["elections"].push_back(
            describe_election(**each, std::none_of(std::next(each), records.end(), is_won)));
    }
    all["timeline"] = timeline_.describe(records);
    for (const Poll* vote : polls_about(Subject::value)) {
        if (all["votes"].size() == shown_polls) break;
        all["votes"].push_back(describe_poll(vote->record, hides_topics_));
    }
    for (const Poll* poll : polls_about(Subject::action)) {
        if (all["actions"].size() == shown_polls) break;
        Json action = describe_poll(poll->record, hides_topics_);
        action["state"] = poll->state();
        action["clock"] = to_string(poll->record.clock);
        action["due_ms"] = poll->record.at.count() / ns_per_ms;
        action["tolerance_us"] = in_us(poll->record.tolerance);
        action["members"] = Json::array();
        for (const auto& [id, part] : poll->parts) {
            if (part.fate == ActionFate::none) continue;
            action["members"].push_back(
                {{"id", id.hex()},
                 {"name", part.name},
                 {"fate", part.is_lost() ? "lost" : to_string(part.fate)},
                 {"lateness_us", part.lateness ? Json(in_us(*part.lateness)) : Json()},
                 {"reason", part.reason}});
        }
        all["actions"].push_back(std::move(action));
    }
    return all;
}

std::vector<health::Finding> History::warnings(std::int64_t now_ms) const {
    std::vector<health::Finding> found;
    const auto unheard = std::ranges::count_if(elections_, [now_ms](const auto& each) {
        const ElectionRecord& election = each.second.record;
        return election.trigger == ElectionTrigger::timeout &&
               election.began_ns / ns_per_ms > now_ms - warning_window_ms;
    });
    if (unheard >= 3) {
        found.push_back({&frequent_elections, "The leader timed out " + std::to_string(unheard) +
                                                  " times in the last ten minutes"});
    }
    for (const Poll* poll : polls_about(Subject::action)) {
        const std::string action = name_action(poll->record, hides_topics_);
        if (poll->is_pending() && !is_live_)
            found.push_back(
                {&failed_action, "No member can confirm " + action + ", which may be lost"});
        if (poll->is_pending() || poll->ended_ms() < now_ms - warning_window_ms) continue;
        std::vector<std::string> off;
        for (const PollBallot& ballot : poll->record.ballots) {
            if (ballot.answer != PollAnswer::unsynchronised) continue;
            off.push_back(name_of(ballot.voter_name, ballot.voter));
        }
        if (!off.empty()) {
            found.push_back({&unsuitable_clock,
                             health::some_of(off) + " automatically voted no on " + action +
                                 ": the clock error is unknown or exceeds the tolerance, or the "
                                 "action uses a different clock"});
        }
        break;  // a warning about clocks concerns only the latest action that has ended
    }
    for (const Failure& failure : failures(now_ms)) {
        if (failure.ended_ms != 0) found.push_back({&failed_action, failure.cause});
    }
    return found;
}

std::array<History::Failure, 2> History::failures(std::int64_t now_ms) const {
    std::array<Failure, 2> latest = restored_;
    const auto drop_if = [&latest](auto condition) {
        std::replace_if(latest.begin(), latest.end(), condition, Failure{});
    };
    for (const Poll* poll : polls_about(Subject::action)) {
        const std::string id = poll->record.poll.hex();
        if (poll->is_pending()) {
            // A durable member that had lost the action has returned.
            drop_if([&id](const Failure& each) { return each.poll == id; });
            continue;
        }
        const auto note = [&](Failure& failure, std::string cause) {
            if (poll->ended_ms() > failure.ended_ms)
                failure = {poll->ended_ms(), id, std::move(cause)};
        };
        const std::string action = name_action(poll->record, hides_topics_);
        std::vector<std::string> late;
        std::vector<std::string> gone;
        for (const auto& [member, part] : poll->parts) {
            if (part.fate == ActionFate::missed) late.push_back(part.name);
            if (part.is_lost() && poll->fate() != ActionFate::cancelled) gone.push_back(part.name);
        }
        std::ranges::sort(late);
        std::ranges::sort(gone);
        if (!late.empty()) note(latest[0], health::some_of(late) + " missed " + action);
        if (!gone.empty())
            note(latest[1],
                 health::some_of(gone) + " lost " + action + " by leaving or restarting");
        if (poll->record.outcome == Outcome::lost)
            note(latest[1], "The open vote on " + action + " was lost");
    }
    drop_if([now_ms](const Failure& each) { return each.ended_ms < now_ms - warning_window_ms; });
    return latest;
}

std::string History::save(std::int64_t now_ms) const {
    std::string text;
    for (const Failure& each : failures(now_ms))
        text += std::to_string(each.ended_ms) + ' ' + each.poll + ' ' + each.cause + '\n';
    return text;
}

void History::restore(std::istream& saved) {
    for (Failure& each : restored_) {
        if (!std::getline(saved >> each.ended_ms >> each.poll >> std::ws, each.cause)) each = {};
    }
}

}  // namespace quorate::apps::page
