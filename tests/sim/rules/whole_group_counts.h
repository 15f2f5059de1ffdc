// Invariant: unless its requester states min_yes, a poll counts the planned members that are absent
// when it opens, and passes only if its kind is satisfied with them as not yes.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "consensus/state_machine.h"
#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

class WholeGroupCounts {
public:
    void started(Node node, bool is_witness_or_tie_breaker) {
        if (is_witness_or_tie_breaker) arbiters_.insert(node);
    }

    /// Call before `machine` applies `poll`.
    void opens(const consensus::StateMachine& machine, const consensus::OpenPoll& poll) {
        if (poll.min_yes > 0 && poll.absent == 0) return;
        const std::int64_t size = machine.spec().size;
        const std::int64_t present_arbiters =
            std::ranges::count_if(machine.roster(), [](const consensus::MemberRecord& member) {
                return member.role == Role::witness || consensus::is_tie_breaker(member);
            });
        const std::int64_t full_members = machine.deployed() - present_arbiters;
        // The group cannot know of a witness or tie-breaker that has never joined it.
        std::int64_t least =
            size - full_members - std::max<std::int64_t>(std::ssize(arbiters_), present_arbiters);
        std::int64_t most = size - full_members - std::min<std::int64_t>(present_arbiters, 1);
        if (poll.kind == Voting::majority) {
            least -= present_arbiters;
            most -= std::min<std::int64_t>(present_arbiters, 1);
        }
        if (machine.spec().pair) least = 0;
        polls_.try_emplace(poll.poll, Expected{poll.kind, least, std::max<std::int64_t>(most, 0)});
    }

    void received(const VoteResult& result) const {
        const auto found = polls_.find(result.poll);
        if (found == polls_.end()) return;
        const auto [kind, least, most] = found->second;
        const std::string counts = brief(result.poll) + " has " + std::to_string(result.yes_votes) +
                                   " yes of " + std::to_string(result.electorate) + " and " +
                                   std::to_string(result.absent) + " absent";
        if (result.absent < least || result.absent > most) {
            broken("a poll counts the whole group", counts + ", but " + std::to_string(least) +
                                                        " to " + std::to_string(most) +
                                                        " were absent");
        }
        const std::uint32_t all = result.electorate + result.absent;
        const bool carried =
            kind == Voting::majority ? 2 * result.yes_votes > all : result.yes_votes == all;
        if (result.yes() && !carried)
            broken("a poll counts the whole group", counts + ", and has passed");
    }

private:
    struct Expected {
        Voting kind = Voting::majority;
        std::int64_t least_absent = 0;
        std::int64_t most_absent = 0;
    };
    std::set<Node> arbiters_;
    std::map<PollId, Expected> polls_;
};

}  // namespace quorate::sim
