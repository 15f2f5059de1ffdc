// Tests when a follower reports a split brain, and how the two incarnations are ranked.
#include <gtest/gtest.h>

#include "consensus/recovery_id.h"
#include "group/membership/rivals.h"
#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

TEST(Splits, AreNotInferredFromOneDelayedHeartbeat) {
    AmongOthers here(3);
    here.enter(3);
    here.watch.entered();
    wire::Standing rival;
    rival.incarnation = {0, 1};
    rival.leader = consensus::member(7);
    rival.quorum = rival.lease = true;
    rival.seniority = wire::Seniority{.age = std::chrono::hours(1), .size = 3};
    const AgeTracker ages(here.services);
    Rivals rivals(here.services, here.watch, ages, here.sizes, here.clocks.wall());
    wire::Header from;
    from.sender = rival.leader;
    const auto hear_both_leaders = [&] {
        raft::Append append;
        append.term = 2;
        append.commit = 1;
        raft::Entry entry;
        entry.term = 2;
        entry.index = 1;
        append.entries.push_back(entry);
        here.known.raft->receive(here.context.time, consensus::member(2), append);
        here.pump();
        (void)rivals.meet(from, here.meet(7, rival), here.context.now(), here.context.timing());
        return here.told<Split>().size();
    };
    EXPECT_EQ(hear_both_leaders(), 0U);
    here.pass(2 * here.context.timing().election_max);
    EXPECT_EQ(hear_both_leaders(), 1U);
}

TEST(Splits, WithoutSeniorityTheEarlierDatePrevailsUnlessTheLaterIsARecoveryOrAloneHasData) {
    wire::Standing first;
    first.incarnation = {0, 2};
    first.epoch = 10;
    first.token_epoch = 30;
    wire::Standing second;
    second.incarnation = {0, 1};
    second.epoch = second.token_epoch = 20;
    const auto older_prevails = [&] {
        EXPECT_NE(rank(first, second).prevails, rank(second, first).prevails);
        return rank(first, second).prevails;
    };
    EXPECT_TRUE(older_prevails());
    first.empty = true;
    EXPECT_FALSE(older_prevails());
    second.empty = true;
    EXPECT_TRUE(older_prevails());
    first.empty = second.empty = false;
    first.recovered = true;
    EXPECT_TRUE(older_prevails());
    second.recovered = true;
    EXPECT_FALSE(older_prevails());
}

/// Two working groups of three. The first has the earlier date, and the second has existed longer.
struct SplitRanking : ::testing::Test {
    using Ground = wire::Ground;

    static wire::Standing side(std::uint64_t epoch, Nanos age) {
        wire::Standing standing;
        standing.incarnation = {epoch + 1, epoch};
        standing.epoch = standing.token_epoch = epoch;
        standing.seniority = {age, age, 3, wire::Versions::current};
        return standing;
    }
    void recover_second_from(IncarnationId predecessor) {
        second.recovered = true;
        second.incarnation = consensus::recovery_id(second.incarnation, predecessor);
    }
    void expect_survivor(const wire::Standing& survivor, Ground ground) const {
        const wire::Standing& loser = &survivor == &first ? second : first;
        EXPECT_TRUE(rank(survivor, loser).prevails);
        EXPECT_FALSE(rank(loser, survivor).prevails);
        EXPECT_EQ(rank(survivor, loser).ground, ground);
    }

    wire::Standing first = side(10, std::chrono::seconds(5));
    wire::Standing second = side(20, std::chrono::seconds(9));
};

TEST_F(SplitRanking, ComparesMeasuredAgesUnlessOnlyOneSideHasData) {
    expect_survivor(second, Ground::age);
    second.empty = true;
    expect_survivor(first, Ground::data);
}

TEST_F(SplitRanking, AGroupOfOneYieldsUnlessItIsGrowing) {
    second.seniority->size = 1;
    first.empty = true;
    expect_survivor(first, Ground::size);
    second.seniority->grows = true;
    expect_survivor(second, Ground::data);
}

TEST_F(SplitRanking, ARecoveryYieldsOnlyToAGroupThatHasBeenLedSinceBeforeItsFirstStart) {
    recover_second_from(first.incarnation);
    first.seniority->age = std::chrono::hours(1);
    expect_survivor(second, Ground::recovery);
    first.seniority->led_for = std::chrono::seconds(10);
    expect_survivor(first, Ground::kept_quorum);
}

TEST_F(SplitRanking, ARecoveryOfSizeOneOutranksOnlyTheOriginOfItsData) {
    second.seniority->size = 1;
    second.recovered = true;  // by a version that leaves the origin unknown
    expect_survivor(second, Ground::recovery);
    recover_second_from(consensus::recovery_id({7, 7}, first.incarnation));
    expect_survivor(second, Ground::recovery);
    recover_second_from({7, 7});
    expect_survivor(first, Ground::size);
}

TEST_F(SplitRanking, ARecoveryOutranksBlankReplacementsThatFoundedAGroupFirst) {
    recover_second_from({7, 7});
    first.seniority->led_for = std::chrono::seconds(10);
    first.empty = true;
    expect_survivor(second, Ground::recovery);
}

}  // namespace
}  // namespace quorate::group
