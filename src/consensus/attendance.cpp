// Counts the planned members that a poll lacks (docs/decisions/polls.md).
//
// An *arbiter* is a witness or a tie-breaker: a planned member that takes no part in polls.
#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "consensus/state_machine.h"

namespace quorate::consensus {

namespace {

bool is_arbiter(const MemberRecord& member) {
    return member.role == Role::witness || is_tie_breaker(member);
}

/// Returns `from` minus `taken`, or 0 if that would be negative.
std::uint32_t less(std::uint32_t from, std::uint32_t taken) {
    return from - std::min(from, taken);
}

}  // namespace

bool StateMachine::has_vote(const MemberRecord& member) const {
    return member.role != Role::witness && !(level_ >= level_of_pairs && is_tie_breaker(member));
}

/// `voters` is OpenPoll::voters.
void StateMachine::choose_electorate(const std::vector<std::string>& voters, Poll& poll) const {
    if (voters.empty()) {
        for (const MemberRecord& member : roster_) {
            if (has_vote(member)) poll.electorate.emplace(member.id, Poll::Ballot{});
        }
        return;
    }
    // A name that two members share maps to null, because either may be an impostor or a former
    // process.
    std::map<std::string_view, const MemberRecord*> by_name;
    for (const MemberRecord& member : roster_) {
        const auto [entry, is_new] = by_name.emplace(member.name, &member);
        if (!is_new) entry->second = nullptr;
    }
    for (const std::string& name : voters) {
        const MemberRecord* const member = by_name[name];
        if (member != nullptr && has_vote(*member)) {
            poll.electorate.emplace(member->id, Poll::Ballot{});
        } else {
            poll.missing.push_back(name);
        }
    }
    for (const MemberRecord& member : roster_) {
        if (has_vote(member) && !poll.electorate.contains(member.id))
            poll.bystanders.push_back(member.id);
    }
    poll.has_voters = true;
    poll.absent = static_cast<std::uint32_t>(poll.missing.size());
    if (poll.absent == 0) return;
    poll.min_yes =
        std::max(poll.min_yes, votes_to_pass(poll.kind, static_cast<std::uint32_t>(voters.size())));
}

bool Attendance::apply_to(OpenPoll& poll) const {
    if (!poll.voters.empty() || (poll.min_yes > 0 && poll.absent == 0)) return false;
    const bool is_majority = poll.kind == Voting::majority;
    const std::uint32_t counted = is_majority ? less(absent, arbiters) : absent;
    const std::uint32_t all = electorate + counted;
    // Without absent members, the poll's kind determines the threshold.
    const std::uint32_t min_yes = counted == 0 ? 0 : votes_to_pass(poll.kind, all);
    const bool changes = poll.absent != counted || poll.min_yes != min_yes;
    poll.absent = counted;
    poll.min_yes = min_yes;
    return changes;
}

Attendance StateMachine::attendance() const {
    Attendance found;
    std::uint32_t present = 0;
    for (auto member = roster_.begin(); member != roster_.end(); ++member) {
        if (has_vote(*member)) ++found.electorate;
        if (member->role == Role::observer) continue;
        if (is_arbiter(*member)) {
            // A restarted volatile arbiter is listed twice until its former id is evicted.
            const auto is_successor = [&](const MemberRecord& later) {
                return is_arbiter(later) && later.endpoint == member->endpoint;
            };
            if (std::any_of(std::next(member), roster_.end(), is_successor)) continue;
            ++found.arbiters;
        }
        ++present;
    }
    found.absent = less(spec().size, present + empty_arbiter_seats_);
    return found;
}

/// Updates `empty_arbiter_seats_` after a change of the roster. `before` is null for a member that
/// has joined, and `after` for one that has left.
void StateMachine::track_arbiter_seats(const MemberRecord* before, const MemberRecord* after) {
    // Two records with one name or endpoint are two runs of one arbiter, which has one seat.
    const auto is_sole_run = [this](const MemberRecord& member) {
        return std::ranges::none_of(roster_, [&](const MemberRecord& other) {
            return other.id != member.id && is_arbiter(other) &&
                   (other.name == member.name || other.endpoint == member.endpoint);
        });
    };
    const bool was_arbiter = before != nullptr && is_arbiter(*before);
    if (was_arbiter && after == nullptr && is_sole_run(*before)) ++empty_arbiter_seats_;
    if (!was_arbiter && after != nullptr && is_arbiter(*after) && is_sole_run(*after))
        empty_arbiter_seats_ = less(empty_arbiter_seats_, 1);
    if (empty_arbiter_seats_ == 0) return;
    // A full member takes an arbiter's seat only if no other seat is empty. A restarted member is
    // listed twice until its former id is evicted, but has one endpoint.
    std::set<std::string_view> machines;
    for (const MemberRecord& member : roster_) {
        if (member.role != Role::observer) machines.insert(member.endpoint);
    }
    empty_arbiter_seats_ = std::min(empty_arbiter_seats_,
                                    less(spec().size, static_cast<std::uint32_t>(machines.size())));
}

}  // namespace quorate::consensus
