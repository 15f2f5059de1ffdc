// QuorumWatch reports leader and quorum changes, and decides when to abandon an incarnation.
#include "group/membership/quorum_watch.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct Hearer : AmongOthers {
    /// Enters a group with `voters` voters.
    explicit Hearer(std::uint32_t voters) : AmongOthers(3) {
        enter(voters);
        watch.entered();
    }
};

TEST(QuorumWatch, ReportsEachLeaderChangeOnce) {
    Hearer here(1);
    EXPECT_TRUE(here.watch.begins_to_lead());
    EXPECT_FALSE(here.watch.begins_to_lead());
    EXPECT_EQ(here.watch.report_leader(), member(1));
    EXPECT_EQ(here.watch.report_leader(), MemberId{});
    const auto elected = here.told<LeaderElected>();
    ASSERT_EQ(elected.size(), 1u);
    EXPECT_EQ(elected[0].leader, member(1));
    here.watch.report_leader_lost();
    here.watch.report_leader_lost();
    EXPECT_EQ(here.told<LeaderLost>().size(), 1u);
}

TEST(QuorumWatch, AbandonsTheIncarnationOnlyWhenItCanFoundAnother) {
    Hearer here(3);
    here.context.options.spec.refound_after = 2s;
    EXPECT_FALSE(here.watch.check_quorum()) << "an election takes a moment";
    here.pass(1s);
    EXPECT_FALSE(here.watch.check_quorum());
    EXPECT_EQ(here.told<QuorumLost>().size(), 1u);
    here.pass(1h);
    EXPECT_FALSE(here.watch.check_quorum());
    here.meet(7);
    EXPECT_FALSE(here.watch.check_quorum()) << "a voter may reply a moment later";
    here.pass(1500ms);
    here.meet(7);
    EXPECT_TRUE(here.watch.check_quorum());
}

TEST(QuorumWatch, AbandonsAnEmptyIncarnationAtOnceIfAMajorityIsDead) {
    Hearer here(3);
    here.context.options.spec.refound_after = 2s;
    here.mark_dead(2);
    EXPECT_FALSE(here.watch.check_quorum());
    here.mark_dead(3);
    EXPECT_TRUE(here.watch.check_quorum());
    here.context.options.spec.refound_after.reset();
    EXPECT_FALSE(here.watch.check_quorum()) << "never, where the group is not to be founded anew";
}

TEST(QuorumWatch, AbandonsAnUnusedDurableIncarnationOnlyIfANewOneCanBeFounded) {
    Hearer here(3);
    here.context.options.spec.durable = true;
    here.context.options.spec.refound_after = 2s;
    here.pass(1h);
    EXPECT_FALSE(here.watch.check_quorum()) << "the others may come back with it";
    here.meet(7);  // this member and peer 7 are a majority, so they can found a new group
    EXPECT_TRUE(here.watch.check_quorum());
}

TEST(QuorumWatch, KeepsADurableIncarnationWhileTheUnreachableMembersCouldFormAQuorum) {
    Hearer here(3);
    GroupSpec& spec = here.context.options.spec;
    spec.durable = true;
    spec.refound_after = 2s;
    spec.size = 5;
    spec.max_voters = 3;
    here.pass(1h);
    here.meet(7);
    here.meet(8);
    EXPECT_FALSE(here.watch.check_quorum()) << "the two that are missing may be voters";
    here.meet(9);
    EXPECT_TRUE(here.watch.check_quorum());
}

TEST(QuorumWatch, AbandonsAnUnusedIncarnationOnceEnoughPeersShareItsConfiguredGroupSize) {
    Hearer here(3);
    here.context.options.spec.durable = true;
    here.context.options.spec.refound_after = 2s;
    here.sizes.came_back(std::exchange(here.context.options.spec.size, 5));
    here.pass(1h);
    const auto meet = [&](std::uint64_t number, std::uint32_t size) {
        here.meet(number);
        here.peers.answered(member(number), {}, false, true, here.context.now(), size);
    };
    meet(7, 5);
    meet(8, 4);
    meet(9, 5);
    EXPECT_FALSE(here.watch.check_quorum()) << "the other two of five may be a quorum of three";
    meet(10, 5);
    EXPECT_TRUE(here.watch.check_quorum());
}

TEST(QuorumWatch, TwoUnusedIncarnationsWithoutAQuorumDoNotWaitForEachOther) {
    Hearer here(3);
    here.context.options.spec.durable = true;
    here.context.options.spec.refound_after = 2s;
    here.pass(1h);
    wire::Standing elsewhere;
    elsewhere.incarnation = {7, 7};
    here.meet(7, elsewhere);
    EXPECT_FALSE(here.watch.check_quorum()) << "something may have been said there";
    elsewhere.unused = elsewhere.quorum = true;
    here.meet(7, elsewhere);
    EXPECT_FALSE(here.watch.check_quorum()) << "it is only just founded";
    elsewhere.quorum = false;
    here.meet(7, elsewhere);
    EXPECT_TRUE(here.watch.check_quorum());
}

}  // namespace
}  // namespace quorate::group
