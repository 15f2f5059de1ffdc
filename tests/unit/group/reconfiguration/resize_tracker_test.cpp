// The group size that a member uses during and after a resize.
#include "group/reconfiguration/resize_tracker.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

struct Outside : AmongOthers {
    Outside() : AmongOthers(3) { answer.spec = context.options.spec; }
    std::uint32_t size() const { return context.options.spec.size; }
    /// Handles a HelloReply from a peer that has not joined. The peer's group size is `size`, and
    /// was `other` before an uncommitted resize (0 if there is none).
    void meet_with(std::uint32_t size, std::uint32_t other) {
        answer.spec.size = size;
        answer.standing.other_size = other;
        sizes.consider_greater(answer);
    }

    wire::HelloReply answer;
};

TEST(ResizeTracker, AdoptsAGreaterSizeFromAPeerThatGrewFromTheSameSize) {
    Outside here;
    here.meet_with(5, 0);
    EXPECT_EQ(here.size(), 3u) << "another deployment's";
    here.meet_with(5, 3);
    EXPECT_EQ(here.size(), 5u);
    EXPECT_EQ(here.sizes.other(), 3u);
    here.meet_with(7, 5);
    EXPECT_EQ(here.size(), 5u) << "one at a time";
}

TEST(ResizeTracker, RevertsAnUncommittedSizeOnlyIfALeaseHolderReportsTheOldOne) {
    Outside here;
    here.meet_with(5, 3);
    here.answer.spec.size = 3;
    here.answer.standing.other_size = 0;
    here.answer.standing.quorum = true;
    here.answer.standing.leader = consensus::member(2);
    here.sizes.consider_former(consensus::member(2), here.answer);
    EXPECT_EQ(here.size(), 5u) << "without a lease it may lead no more";
    here.answer.standing.lease = true;
    here.sizes.consider_former(consensus::member(3), here.answer);
    EXPECT_EQ(here.size(), 5u) << "only the leader knows";
    here.answer.standing.other_size = 5;
    here.sizes.consider_former(consensus::member(2), here.answer);
    EXPECT_EQ(here.size(), 5u) << "it is being agreed on there";
    here.answer.standing.other_size = 0;
    here.sizes.consider_former(consensus::member(2), here.answer);
    EXPECT_EQ(here.size(), 3u);
    EXPECT_EQ(here.sizes.other(), 0u);
}

TEST(ResizeTracker, ReturnsToTheConfiguredSizeAfterAbandoningAStoredIncarnation) {
    for (const std::uint32_t stored : {2, 5}) {
        Outside here;
        here.sizes.came_back(stored);
        here.answer.standing.quorum = here.answer.standing.lease = true;
        here.answer.standing.leader = consensus::member(2);
        here.answer.spec.size = 4;
        here.sizes.consider_former(consensus::member(2), here.answer);
        EXPECT_EQ(here.size(), stored) << "4 is neither the stored nor the configured size";
        here.answer.spec.size = 3;
        here.sizes.consider_former(consensus::member(2), here.answer);
        EXPECT_EQ(here.size(), 3u);
    }
}

TEST(ResizeTracker, ReturnsToTheConfiguredSizeWhileTheGroupGrowsToIt) {
    Outside here;
    here.sizes.came_back(2);
    here.answer.standing.quorum = here.answer.standing.lease = true;
    here.answer.standing.leader = consensus::member(2);
    here.answer.spec.size = 2;
    here.answer.standing.other_size = 3;
    here.sizes.consider_former(consensus::member(2), here.answer);
    EXPECT_EQ(here.size(), 3u);
}

TEST(ResizeTracker, JoinedMemberUsesTheCommittedSize) {
    Outside here;
    here.context.options.spec.size = 5;
    here.enter(3);
    here.sizes.entered();
    EXPECT_EQ(here.size(), 3u);
    here.sizes.agreed(4);
    EXPECT_EQ(here.size(), 4u);
    EXPECT_TRUE(here.context.seat_check_due());
}

}  // namespace
}  // namespace quorate::group
