// Tests the VotersToSpare checker with valid and invalid histories.
#include "tests/sim/rules/voters_to_spare.h"

#include <gtest/gtest.h>

#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;
using Living = VotersToSpare::Living;

const MemberId voter_1{1, 1};
const MemberId voter_2{2, 2};
const MemberId voter_3{3, 3};
const MemberId voter_4{4, 4};

/// Returns a replica of a group founded by voters 1 to 3, with `changes` in its log.
raft::Raft replica(MemberId self, const std::vector<raft::Configuration>& changes = {}) {
    auto base = std::make_shared<raft::Snapshot>();
    base->configuration = {{voter_1, voter_2, voter_3}, {}, {}, {}, 3};
    raft::Options options;
    options.self = self;
    options.heartbeat = 5ms;
    options.election_min = 15ms;
    options.election_max = 30ms;
    raft::Entries log;
    for (const raft::Configuration& change : changes) {
        log.push_back({.term = 1,
                       .index = log.size() + 1,
                       .kind = raft::EntryKind::configuration,
                       .data = {},
                       .configuration = std::make_shared<raft::Configuration>(change)});
    }
    return {options, {}, std::move(base), {1, {}}, std::move(log)};
}

TEST(VotersToSpare, accepts_a_fault_tolerance_of_one_with_three_live_voters_but_not_with_two) {
    const raft::Raft a = replica(voter_1);
    const raft::Raft b = replica(voter_2);
    const raft::Raft c = replica(voter_3);
    VotersToSpare::look("A", a, true, 1, {{voter_1, &a}, {voter_2, &b}, {voter_3, &c}});
    EXPECT_THROW(
        VotersToSpare::look("A", a, true, 2, {{voter_1, &a}, {voter_2, &b}, {voter_3, &c}}),
        RuleBroken);
    EXPECT_THROW(VotersToSpare::look("A", a, true, 1, {{voter_1, &a}, {voter_2, &b}}), RuleBroken);
    EXPECT_THROW(VotersToSpare::look("B", b, false, 1, {{voter_1, &a}, {voter_2, &b}}), RuleBroken);
}

TEST(VotersToSpare, JudgesALaggingFollowerInItsLeadersConfigurationToo) {
    const raft::Raft b = replica(voter_2);
    const raft::Configuration replaced{{voter_1, voter_2, voter_4}, {}, {}, {}, 3};
    const std::array newer{&replaced};
    const std::vector<Living> living{{voter_1}, {voter_2, &b}, {voter_4}};
    EXPECT_THROW(VotersToSpare::look("B", b, false, 1, living), RuleBroken);
    VotersToSpare::look("B", b, false, 1, living, newer);
    EXPECT_THROW(VotersToSpare::look("B", b, false, 2, living, newer), RuleBroken);
}

/// voter_4 has replaced voter_3. While only voter_1 has the final configuration, the others have no
/// quorum without it.
TEST(VotersToSpare,
     detects_overstated_fault_tolerance_if_only_the_leader_has_the_final_configuration) {
    const raft::Configuration both{
        {voter_1, voter_2, voter_4}, {voter_1, voter_2, voter_3}, {}, {}, 3, 3};
    const raft::Configuration after{{voter_1, voter_2, voter_4}, {}, {}, {}, 3};
    const raft::Raft a = replica(voter_1, {both, after});
    const raft::Raft b = replica(voter_2, {both});
    const raft::Raft before = replica(voter_4, {both});
    EXPECT_THROW(
        VotersToSpare::look("A", a, true, 1, {{voter_1, &a}, {voter_2, &b}, {voter_4, &before}}),
        RuleBroken);
    const raft::Raft d = replica(voter_4, {both, after});
    VotersToSpare::look("A", a, true, 1, {{voter_1, &a}, {voter_2, &b}, {voter_4, &d}});
}

}  // namespace
}  // namespace quorate::sim
