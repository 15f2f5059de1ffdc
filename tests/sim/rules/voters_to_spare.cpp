#include "tests/sim/rules/voters_to_spare.h"

#include <algorithm>

#include "raft/quorum.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

namespace {
using Living = VotersToSpare::Living;

/// Returns the replica with the most up-to-date log, or null if there are no voters.
const raft::Raft* best_of(const std::vector<Living>& voters) {
    const auto how_recent = [](const Living& voter) {
        return std::pair(voter.raft->log().last_term(), voter.raft->log().last_index());
    };
    const auto best = std::max_element(
        voters.begin(), voters.end(),
        [&](const Living& a, const Living& b) { return how_recent(a) < how_recent(b); });
    return best == voters.end() ? nullptr : best->raft;
}

bool suffice(const std::vector<Living>& voters, const raft::Configuration& configuration) {
    return raft::is_quorum(configuration, [&](MemberId id) {
        return std::any_of(voters.begin(), voters.end(),
                           [&](const Living& voter) { return voter.id == id; });
    });
}

/// Returns true if the logs determine the next leader: all are known, no voter has a later term,
/// and there are no witnesses.
bool may_be_compared(const raft::Raft& leader, const std::vector<Living>& voters) {
    return leader.configuration().witnesses.empty() &&
           std::all_of(voters.begin(), voters.end(), [&](const Living& voter) {
               return voter.raft != nullptr && voter.raft->term() <= leader.term();
           });
}

/// Returns whether a quorum of `configuration` survives any `may_fail` failures among `voters`.
/// With `checks_successor`, the survivors must also be a quorum for the one with the best log.
bool tolerates(const raft::Configuration& configuration, std::uint32_t may_fail,
               const std::vector<Living>& voters, bool checks_successor) {
    // Try every set of `may_fail` failures. This covers smaller sets too.
    std::vector<bool> dies(voters.size(), false);
    std::fill_n(dies.begin(), std::min<std::size_t>(may_fail, dies.size()), true);
    // A large group has millions of such sets, so try only those of consecutive voters.
    std::size_t rotations = 0;
    const auto next_set = [&] {
        if (dies.size() <= 9) return std::prev_permutation(dies.begin(), dies.end());
        std::rotate(dies.begin(), dies.begin() + 1, dies.end());
        return ++rotations < dies.size();
    };
    do {
        std::vector<Living> rest;
        for (std::size_t i = 0; i < voters.size(); ++i) {
            if (!dies[i]) rest.push_back(voters[i]);
        }
        const raft::Raft* next = checks_successor ? best_of(rest) : nullptr;
        if (!suffice(rest, configuration) ||
            (next != nullptr && !suffice(rest, next->configuration())))
            return false;
    } while (next_set());
    return true;
}
}  // namespace

void VotersToSpare::look(const std::string& who, const raft::Raft& own, bool leads,
                         std::uint32_t may_fail, const std::vector<Living>& voters,
                         std::span<const raft::Configuration* const> newer) {
    if (tolerates(own.configuration(), may_fail, voters, leads && may_be_compared(own, voters)))
        return;
    for (const raft::Configuration* configuration : newer) {
        if (tolerates(*configuration, may_fail, voters, false)) return;
    }
    broken("so many voters may die", who + " reports that " + std::to_string(may_fail) + " of " +
                                         std::to_string(voters.size()) +
                                         " living voters may fail, but no quorum would remain");
}

}  // namespace quorate::sim
