// Mirror::is_current() in restarts, failovers and program updates.
#include <array>

#include "table_group.h"

namespace quorate::testing {
namespace {

/// The lease would otherwise wait for is_current(), and hide when that changes.
constexpr MirrorOptions beside_the_lease{.required_for_lease = false};

class MirrorCurrent : public ::testing::Test {
protected:
    MirrorCurrent() {
        plant.start_all();
        plant.cluster.elect(plant.host(0));
        active.emplace(plant.group(0), "pid", block.size(), beside_the_lease);
    }
    bool becomes_current(const Mirror& mirror) {
        return plant.await([&] { return mirror.is_current(); });
    }

    TableGroup plant{3};
    const std::array<std::byte, 16> block{};
    std::optional<Mirror> active;
};

TEST_F(MirrorCurrent, BecomesCurrentWithoutDataIfNoOtherMemberHasAMirror) {
    EXPECT_FALSE(active->is_current());
    ASSERT_TRUE(becomes_current(*active));
    EXPECT_FALSE(active->info());
    plant.host(0).leave_group(plant.group(0));
    EXPECT_TRUE(plant.await([&] { return !active->is_current(); }));
}

TEST_F(MirrorCurrent, ALeaderThatOpensItsMirrorLateIsCurrentOnlyOnceItHasThePublishedBlock) {
    ASSERT_TRUE(active->publish(block));
    plant.cluster.elect(plant.host(1));
    const Mirror late(plant.group(1), "pid", block.size(), beside_the_lease);
    ASSERT_TRUE(becomes_current(late));
    EXPECT_TRUE(late.info());
}

TEST_F(MirrorCurrent, IsNotCurrentWhileTheNewestBlockExceedsItsCapacity) {
    const Mirror small(plant.group(1), "pid", 8, beside_the_lease);
    ASSERT_TRUE(active->publish(std::span(block).first(8)));
    ASSERT_TRUE(becomes_current(small));
    ASSERT_TRUE(active->publish(block));
    plant.cluster.elect(plant.host(1));
    EXPECT_FALSE(becomes_current(small));
    ASSERT_TRUE(small.problem());
}

TEST_F(MirrorCurrent, BecomingCurrentKeepsTheErrorOfAnOversizedPublish) {
    ASSERT_FALSE(active->publish(std::array<std::byte, 17>{}));
    ASSERT_TRUE(becomes_current(*active));
    ASSERT_TRUE(active->problem());
    EXPECT_EQ(active->problem()->code, ErrorCode::too_large);
}

TEST_F(MirrorCurrent, BecomesCurrentOnceNoMemberHoldsTheOversizedBlock) {
    const Mirror small(plant.group(1), "pid", 8, beside_the_lease);
    ASSERT_TRUE(active->publish(block));
    ASSERT_TRUE(plant.await([&] { return small.problem().has_value(); }));
    EXPECT_FALSE(becomes_current(small));
    active.emplace(plant.group(0), "pid", 8, beside_the_lease);
    ASSERT_TRUE(becomes_current(small));
    EXPECT_FALSE(small.info());
    EXPECT_FALSE(small.problem());
}

TEST_F(MirrorCurrent, AnOversizedBlockHidesTheOlderOnesEvenAfterItsHolderHasFailed) {
    std::array<std::byte, 8> into{};
    Mirror small(plant.group(1), "pid", into.size(), beside_the_lease);
    const Mirror unaware(plant.group(2), "pid", into.size(), beside_the_lease);
    ASSERT_TRUE(active->publish(into));
    ASSERT_TRUE(plant.await([&] { return small.read(into) && unaware.read(into); }));
    plant.cluster.isolate(plant.host(2));
    ASSERT_TRUE(active->publish(block));
    ASSERT_TRUE(plant.await([&] { return small.problem().has_value(); }));
    EXPECT_FALSE(small.read(into));

    active.reset();
    plant.cluster.crash(plant.host(0));
    plant.cluster.heal();
    plant.cluster.elect(plant.host(1));
    ASSERT_TRUE(becomes_current(small));
    plant.cluster.run_for(5s);
    EXPECT_FALSE(small.read(into));
    ASSERT_TRUE(small.publish(into));
    EXPECT_TRUE(small.read(into));
    EXPECT_TRUE(plant.await([&] { return unaware.info()->token == small.info()->token; }));
}

TEST_F(MirrorCurrent, TheNewLeaderBecomesCurrentWithoutWaitingForTheIsolatedOldLeader) {
    const Mirror first(plant.group(1), "pid", 16, beside_the_lease);
    const Mirror second(plant.group(2), "pid", 16, beside_the_lease);
    ASSERT_TRUE(active->publish(block));
    ASSERT_TRUE(becomes_current(first) && becomes_current(second));
    plant.cluster.isolate(plant.host(0));
    ASSERT_TRUE(plant.await(
        [&] { return plant.group(1).fencing_token() || plant.group(2).fencing_token(); }));
    const Duration elected = plant.cluster.now();
    ASSERT_TRUE(becomes_current(plant.group(1).fencing_token() ? first : second));
    EXPECT_LT(plant.cluster.now() - elected, 5ms);
}

TEST_F(MirrorCurrent, ASuccessorDoesNotWaitForTheFailedLeaderAfterAFurtherHandOver) {
    const Mirror first(plant.group(1), "pid", 16, beside_the_lease);
    const Mirror second(plant.group(2), "pid", 16, beside_the_lease);
    ASSERT_TRUE(active->publish(block));
    ASSERT_TRUE(becomes_current(first) && becomes_current(second));
    plant.cluster.isolate(plant.host(0));
    ASSERT_TRUE(plant.await(
        [&] { return plant.group(1).fencing_token() || plant.group(2).fencing_token(); }));
    const std::size_t winner = plant.group(1).fencing_token() ? 1 : 2;
    Group& successor = plant.group(3 - winner);
    ASSERT_TRUE(plant.group(winner).transfer_leadership(successor.id()));
    ASSERT_TRUE(plant.await([&] { return successor.fencing_token().has_value(); }));
    const Duration elected = plant.cluster.now();
    ASSERT_TRUE(becomes_current(winner == 1 ? second : first));
    EXPECT_LT(plant.cluster.now() - elected, 5ms);
}

TEST(MirrorAmongTwenty, GetsTheBlockOfASingleHolderEvenIfTheLeaderHasNoMirror) {
    TableGroup plant{20};
    plant.start_all();
    plant.cluster.run_for(2s);
    plant.cluster.elect(plant.host(0));
    Mirror holder(plant.group(0), "pid", 16, beside_the_lease);
    ASSERT_TRUE(holder.publish(std::array<std::byte, 16>{}));
    plant.cluster.elect(plant.host(1));
    for (const std::size_t member : {2U, 1U}) {
        const Mirror late(plant.group(member), "pid", 16, beside_the_lease);
        ASSERT_TRUE(plant.await([&] { return late.is_current(); }));
        EXPECT_TRUE(late.info()) << "member " << member;
    }
}

}  // namespace
}  // namespace quorate::testing
