// By default a poll counts every planned member, whether or not it is present.
#include <algorithm>
#include <array>

#include "room.h"

namespace quorate::testing {
namespace {

enum class As { member, observer, witness, tie_breaker };
using enum As;

/// A group whose members vote yes, unless they are listed in `objectors`.
struct Plant {
    Plant(GroupSpec its_spec, std::initializer_list<As> roles, std::uint64_t seed = 1)
        : spec(its_spec), cluster{{.seed = seed}} {
        for (const As role : roles) add(role);
        cluster.run_for(5s);
        if (spec.seats() == spec.size) cluster.elect(host(0));
    }
    void add(As role) {
        CoordinatorOptions options;
        if (role == observer) options.role = Role::observer;
        if (role == witness) options.role = Role::witness;
        options.tie_breaker = role == tie_breaker;
        if (spec.durable) options.data_dir = "data";
        const std::size_t i = groups.size();
        groups.emplace_back();
        results.emplace_back();
        cluster.add(options, [this, i](Coordinator& started) {
            Group& group = started.join_group("feeder", "A", spec);
            groups[i] = &group;
            group.on_vote_request([this, i, &group](const VoteRequest& request) {
                group.send_vote(request.poll, std::ranges::count(objectors, i) == 0);
            });
            group.on_vote_result([this, i](const VoteResult& e) { results[i].push_back(e); });
        });
    }
    Coordinator& host(std::size_t i) const { return cluster.hosts()[i]; }
    void lose(std::size_t i) {
        cluster.power_off(host(i));
        cluster.run_for(3s);
    }
    std::string vote(Voting kind, std::size_t requester = 0, std::uint32_t min_yes = 0) {
        groups[requester]->request_vote("open breaker 7", {.kind = kind, .min_yes = min_yes});
        return await_result(requester);
    }
    /// Returns the next result at `member`, such as "no, 2 absent".
    std::string await_result(std::size_t i) {
        const std::size_t before = results[i].size();
        if (!cluster.run_until([&] { return results[i].size() > before; })) return "no result";
        cluster.run_for(100ms);
        const VoteResult& result = results[i].back();
        return std::string(to_string(result.outcome)) + ", " + std::to_string(result.absent) +
               " absent";
    }

    GroupSpec spec;
    std::vector<Group*> groups;
    std::vector<std::vector<VoteResult>> results;
    std::vector<std::size_t> objectors;
    Cluster cluster;
};

constexpr Voting majority = Voting::majority;
constexpr Voting consensus = Voting::consensus;

TEST(WholeGroupVotes, AMajorityNeedsMoreThanHalfOfThePlannedMembers) {
    Plant plant({.size = 5}, {member, member, member, member, member});
    plant.lose(3);
    plant.lose(4);
    EXPECT_EQ(plant.vote(majority), "yes, 2 absent");
    plant.objectors = {2};
    EXPECT_EQ(plant.vote(majority, 1), "no, 2 absent");
    for (std::size_t i = 0; i < 3; ++i) {
        EXPECT_EQ(plant.results[i].back().absent, 2U);
        EXPECT_EQ(plant.results[i].back().electorate, 3U);
        EXPECT_TRUE(plant.results[i].back().min_yes_unreachable);
    }
}

TEST(WholeGroupVotes, AConsensusNeedsEveryPlannedMember) {
    Plant plant({.size = 3}, {member, member});
    EXPECT_EQ(plant.vote(consensus), "no, 1 absent") << "one has never started";
    plant.add(member);
    plant.cluster.run_for(3s);
    EXPECT_EQ(plant.vote(consensus), "yes, 0 absent");
    plant.cluster.stop(plant.host(2));
    EXPECT_EQ(plant.vote(consensus), "no, 1 absent") << "one has left cleanly";
}

TEST(WholeGroupVotes, AStatedMinYesCountsOnlyThePresentMembers) {
    Plant plant({.size = 3}, {member, member});
    EXPECT_EQ(plant.vote(consensus, 1, 1), "yes, 0 absent");
    EXPECT_EQ(plant.vote(consensus, 1, 3), "no, 0 absent");
}

TEST(WholeGroupVotes, ApplyToTimedActions) {
    Plant plant({.size = 3}, {member, member});
    plant.groups[1]->request_action_in("trip", 2s, {.kind = consensus});
    EXPECT_EQ(plant.await_result(0), "no, 1 absent");
    plant.groups[1]->request_action_in("trip", 2s);
    EXPECT_EQ(plant.await_result(0), "yes, 1 absent");
}

TEST(WholeGroupVotes, AnObserverVotesButReplacesNoAbsentMember) {
    Plant plant({.size = 3}, {member, member, observer});
    EXPECT_EQ(plant.vote(consensus), "no, 1 absent");
    EXPECT_EQ(plant.vote(majority, 2), "yes, 1 absent");
    plant.objectors = {1};
    EXPECT_EQ(plant.vote(majority), "no, 1 absent") << "two of four";
}

TEST(WholeGroupVotes, ALostObserverIsNotAbsent) {
    Plant plant({.size = 3}, {member, member, member, observer});
    plant.lose(3);
    EXPECT_EQ(plant.vote(consensus), "yes, 0 absent");
}

TEST(WholeGroupVotes, MembersWithoutASeatCountToo) {
    Plant plant({.size = 5, .max_voters = 3}, {member, member, member, member});
    EXPECT_EQ(plant.vote(consensus), "no, 1 absent");
    plant.objectors = {0, 1};
    EXPECT_EQ(plant.vote(majority), "no, 1 absent");
}

TEST(WholeGroupVotes, FollowAResize) {
    Plant plant({.size = 3}, {member, member, member});
    ASSERT_TRUE(plant.groups[0]->await(plant.groups[0]->resize(5)));
    EXPECT_EQ(plant.vote(consensus), "no, 2 absent");
    // The leader has appended the Resize, but not applied it, when it appends the poll.
    plant.groups[0]->resize(3);
    EXPECT_EQ(plant.vote(consensus), "yes, 0 absent");
}

TEST(WholeGroupVotes, NeverPassAConsensusWhileTheObjectorLeaves) {
    int without_objector = 0;
    for (Duration delay = 0us; delay < 2ms; delay += 50us) {
        Plant plant({.size = 3}, {member, member, member});
        plant.objectors = {2};
        plant.host(2).leave_group(*plant.groups[2]);
        plant.cluster.run_for(delay);
        const std::string result = plant.vote(consensus);
        EXPECT_TRUE(result.starts_with("no,")) << result << " after " << delay.count() << " ns";
        without_objector += result == "no, 1 absent" ? 1 : 0;
    }
    EXPECT_GT(without_objector, 0);
}

TEST(WholeGroupVotes, AStoppedDurableMemberNeverConsents) {
    Plant plant({.size = 3, .durable = true}, {member, member, member});
    plant.cluster.power_off(plant.host(2));
    plant.groups[0]->request_vote("open breaker 7", {.kind = consensus, .timeout = 10s});
    EXPECT_EQ(plant.await_result(0), "no, 0 absent") << "evicted while the poll is open";
    EXPECT_EQ(plant.vote(consensus), "no, 1 absent");
}

TEST(WholeGroupVotes, TheOtherMachineOfAPairThatContinuesAloneIsNotAbsent) {
    for (const bool crashes : {false, true}) {
        Plant plant({.size = 2, .pair = true}, {member, member});
        if (crashes) {
            plant.lose(1);
            ASSERT_TRUE(plant.groups[0]->await(plant.groups[0]->continue_alone()));
        } else {
            plant.cluster.stop(plant.host(1));
        }
        plant.cluster.run_for(3s);
        EXPECT_EQ(plant.vote(consensus), "yes, 0 absent");
        EXPECT_EQ(plant.vote(majority), "yes, 0 absent");
    }
}

/// Runs each test with a witness and with a tie-breaker.
struct ArbiterVotes : ::testing::TestWithParam<As> {};
INSTANTIATE_TEST_SUITE_P(Roles, ArbiterVotes, ::testing::Values(witness, tie_breaker));

TEST_P(ArbiterVotes, TheSurvivorOfTwoControllersDecidesOnlyAMajorityVote) {
    Plant plant({.size = 3}, {member, member, GetParam()});
    plant.lose(1);
    EXPECT_EQ(plant.vote(majority), "yes, 0 absent");
    EXPECT_EQ(plant.vote(consensus), "no, 1 absent");
}

TEST_P(ArbiterVotes, EachCancelsOneAbsentMember) {
    Plant plant({.size = 5}, {member, member, member, member, GetParam()});
    plant.lose(2);
    plant.lose(3);
    EXPECT_EQ(plant.vote(majority), "yes, 1 absent");
}

TEST_P(ArbiterVotes, ALostOneIsNotAbsentEvenAfterARestartOfTheGroup) {
    Plant plant({.size = 3, .durable = true}, {member, member, GetParam()});
    plant.lose(2);
    EXPECT_EQ(plant.vote(consensus), "yes, 0 absent");
    plant.cluster.restart(plant.host(0));
    plant.cluster.restart(plant.host(1));
    plant.cluster.run_for(5s);
    plant.cluster.elect(plant.host(1));
    EXPECT_EQ(plant.vote(consensus), "yes, 0 absent");
}

TEST_P(ArbiterVotes, ALeaderThatJoinedLaterKnowsWhoseSeatIsEmpty) {
    Plant plant({.size = 5}, {member, member, member, member, GetParam()});
    plant.lose(4);
    plant.lose(3);
    EXPECT_EQ(plant.vote(consensus), "no, 1 absent");
    plant.cluster.restart(plant.host(3));
    plant.cluster.run_for(3s);
    plant.cluster.elect(plant.host(3));
    EXPECT_EQ(plant.vote(consensus), "yes, 0 absent");
}

TEST_P(ArbiterVotes, AFullMemberThatTookItsSeatIsAbsentWhenLost) {
    Plant plant({.size = 3}, {member, member, GetParam()});
    plant.lose(2);
    plant.add(member);
    plant.cluster.run_for(3s);
    plant.lose(3);
    EXPECT_EQ(plant.vote(consensus), "no, 1 absent");
}

TEST_P(ArbiterVotes, ItsRestartExcusesNoFullMember) {
    Plant plant({.size = 7}, {member, member, member, member, member, member, GetParam()});
    plant.lose(5);
    plant.cluster.power_off(plant.host(6));
    plant.cluster.restart(plant.host(6));
    plant.cluster.run_for(3s);
    EXPECT_EQ(plant.vote(consensus), "no, 1 absent");
}

}  // namespace
}  // namespace quorate::testing
