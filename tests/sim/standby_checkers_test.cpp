// Tests the checkers and drills for pairs, tie-breakers, readiness and the commands of leaders.
#include <gtest/gtest.h>

#include "registry/registry.h"
#include "tests/sim/rules/lease_has_data.h"
#include "tests/sim/small_world.h"
#include "tests/sim/violated_rule.h"
#include "tests/sim/world/pair_drills.h"

namespace quorate::sim::standby_checkers {
namespace {

using namespace std::chrono_literals;

const IncarnationId first{1, 1};
const IncarnationId second{2, 2};
const MemberId ann{1, 1};
const MemberId bob{2, 2};

RequestDone outcome(RequestId request, std::optional<ErrorCode> code = {}) {
    RequestDone done;
    done.request = request;
    if (code) done.error = Error{*code, "failed"};
    return done;
}

TEST(LeaseHasData, DetectsAHolderThatLacksTheWritesOfAnEarlierTerm) {
    LeaseHasData rule;
    rule.reached(first, 1, "table", 5);
    rule.reached(first, 2, "table", 9);
    EXPECT_NO_THROW(rule.check("ann", first, 2, "table", 5));
    EXPECT_NO_THROW(rule.check("ann", second, 3, "table", 0));
    EXPECT_THROW(rule.check("ann", first, 3, "table", 8), RuleBroken);
}

TEST(PairWrites, DetectsALostWriteUnlessNoMemberHeldIt) {
    const std::string path = std::string(PairWrites::prefix) + "1";
    const registry::Part create = registry::Create{.path = path, .make_parents = true};
    registry::Registry complete;
    ASSERT_FALSE(complete.apply({.at = 1}, std::span(&create, 1)).error);

    PairWrites rule;
    const auto check = [&](const registry::Tree& tree, IncarnationId in, raft::Term term) {
        return violated_rule([&] { rule.check("n0", tree, in, term); });
    };
    rule.requested(1, 1, path);
    rule.answered(1, outcome(1, ErrorCode::unknown_outcome), {first, 5, 1});
    EXPECT_EQ(check({}, first, 2), "none");
    rule.retried(1, 2, 1);
    rule.answered(1, outcome(2), {first, 5, 1});
    rule.forget_unless([](const PairWrites::Write&) { return true; });
    EXPECT_EQ(check(complete.tree(), second, 1), "none");
    EXPECT_EQ(check({}, first, 2), "a pair loses no acknowledged write");
    EXPECT_EQ(check({}, second, 1), "a pair loses no acknowledged write");
    rule.forget_unless([](const PairWrites::Write&) { return false; });
    EXPECT_EQ(check({}, second, 1), "none");
}

TEST(Continuations, DetectsACallThatShouldHaveBeenRefused) {
    Continuations rule;
    rule.requested(1);
    EXPECT_FALSE(rule.answered("n0", outcome(1, ErrorCode::refused), false));
    EXPECT_NO_THROW(rule.check_accepted("n0", false));
    rule.requested(2);
    EXPECT_THROW(rule.check_accepted("n0", false), RuleBroken);
    EXPECT_NO_THROW(rule.check_accepted("n0", true));
    EXPECT_THROW(rule.answered("n0", outcome(2), false), RuleBroken);
}

TEST(SeatsOfPair, DetectsTwoVotersThatShareASeat) {
    raft::Configuration configuration;
    configuration.voters = {ann};
    EXPECT_NO_THROW(expect_seats_of_pair(1, configuration));
    configuration.voters = {ann, bob};
    EXPECT_THROW(expect_seats_of_pair(1, configuration), RuleBroken);
}

TEST(FencingTokens, DetectsALeaseWhoseTokenHasNotRisen) {
    FencingTokens rule;
    rule.leased("n0", first, {3, 7});
    EXPECT_NO_THROW(rule.leased("n1", first, {4, 8}));
    EXPECT_THROW(rule.leased("n0", first, {4, 8}), RuleBroken);
    EXPECT_THROW(rule.leased("n0", first, {3, 9}), RuleBroken);
}

TEST(OneLeaderATerm, DetectsAFormerLeadersCommandInItsSuccessorsTerm) {
    OneLeaderATerm rule;
    rule.leads(first, 1, 1, ann);
    rule.leads(first, 2, 2, bob);
    EXPECT_NO_THROW(rule.sent_as_leader(first, 1, ann));
    EXPECT_THROW(rule.sent_as_leader(first, 2, ann), RuleBroken);
}

TEST(StandbyRoles, DetectsALeaseWhileTheMemberIsNotReady) {
    StandbyRoles rule("n0", false, true);
    rule.requested(1, false);
    EXPECT_NO_THROW(rule.check_lease());
    rule.answered(outcome(1));
    EXPECT_EQ(violated_rule([&] { rule.check_lease(); }),
              "a member that is not ready holds no lease");
    rule.requested(2, false);
    rule.requested(3, true);
    rule.answered(outcome(2));
    EXPECT_NO_THROW(rule.check_lease());
    EXPECT_THROW(rule.answered(outcome(3, ErrorCode::bad_argument)), RuleBroken);
}

TEST(StandbyRoles, DetectsATieBreakerThatLeadsVotesOrReportsReadiness) {
    StandbyRoles rule("n2", true, false);
    EXPECT_EQ(violated_rule([&] { rule.check_lease(); }), "a tie-breaker never holds the lease");
    rule.requested(1, true);
    EXPECT_THROW(rule.answered(outcome(1)), RuleBroken);

    consensus::Poll poll;
    poll.electorate[ann] = {};
    poll.opened_at = 4;
    rule.applies(4, consensus::level_of_pairs - 1);
    rule.applies(6, consensus::level_of_pairs);
    EXPECT_NO_THROW(rule.check_electorate(poll, ann));
    poll.opened_at = 6;
    EXPECT_NO_THROW(rule.check_electorate(poll, bob));
    EXPECT_EQ(violated_rule([&] { rule.check_electorate(poll, ann); }),
              "a tie-breaker is in no electorate");
}

class TwoMembers : public SmallWorld {
public:
    explicit TwoMembers(bool is_pair) : SmallWorld(profile_of(is_pair)) { settle(); }
    using SmallWorld::world_;

    std::string run_drills() {
        return violated_rule([&] { PairDrills(world_, 1, [this] { settle(); }).run(); });
    }

private:
    static Profile profile_of(bool is_pair) {
        Profile profile = group_of(2, true);
        profile.spec.pair = is_pair;
        profile.disks_stall = false;
        return profile;
    }
    void settle() {
        for (Node node = 0; node < 2; ++node) world_.start(node);
        run_for(5s);
    }
};

TEST(PairDrills, PassOnAPairAndFailOnAnOrdinaryGroupOfTwo) {
    EXPECT_EQ(TwoMembers(true).run_drills(), "none");
    EXPECT_NE(TwoMembers(false).run_drills(), "none");
}

TEST(PairDrills, TheRefereeDetectsAFalseStatement) {
    TwoMembers pair(true);
    World& world = pair.world_;
    world.network().cut(0, 1);
    world.network().cut(1, 0);
    for (Process* process : world.processes()) world.submit(*process, io::ContinueAlone{});
    EXPECT_NE(violated_rule([&] { world.run_for(5s); }), "none");
}

}  // namespace
}  // namespace quorate::sim::standby_checkers
