// Tests which replies a replica keeps, and the tags by which outcomes refer to them.
#include "group/machines/recent_replies.h"

#include <gtest/gtest.h>

#include "io/machine_exchange.h"

namespace quorate::group {
namespace {

constexpr MemberId own_submitter{1, 1};
constexpr MemberId other_submitter{2, 2};

void add_replies(RecentReplies& replies, MemberId sender, std::uint64_t first, std::uint64_t last) {
    for (std::uint64_t index = first; index <= last; ++index)
        replies.add({index, sender}, {std::to_string(index)});
}

std::string take_text(RecentReplies& replies, std::uint64_t index) {
    return replies.take(index).value_or(RecentReplies::Reply{"none"}).text;
}

/// Returns the replies of `other_submitter` after it has restored a snapshot with `replies`.
RecentReplies restored_from(RecentReplies& replies) {
    RecentReplies restored(other_submitter, 10'000);
    restored.merge(replies.encode({}));
    return restored;
}

TEST(RecentReplies, ReturnsEachReplyOnceInAnyOrderWhileTheirNumberGrows) {
    RecentReplies replies(own_submitter, 0);
    EXPECT_EQ(take_text(replies, 1), "none");
    for (std::uint64_t first = 1, count = 1; count < 100; first += count++) {
        add_replies(replies, own_submitter, first, first + count - 1);
        for (std::uint64_t i = 0; i < count; ++i) {
            const std::uint64_t index = first + (i + count / 2) % count;
            ASSERT_EQ(take_text(replies, index), std::to_string(index));
            ASSERT_EQ(take_text(replies, index), "none");
        }
    }
}

TEST(RecentReplies, DropsTheOldestRepliesAboveTheLimitOnTheirNumber) {
    RecentReplies replies(own_submitter, 5);
    add_replies(replies, own_submitter, 1, 3000);
    add_replies(replies, other_submitter, 3001, 6000);
    const std::uint64_t last_own = 3000 - RecentReplies::max_count - 5;
    EXPECT_EQ(take_text(replies, last_own), "none");
    EXPECT_EQ(take_text(replies, last_own + 1), std::to_string(last_own + 1));
    RecentReplies restored = restored_from(replies);
    const std::uint64_t last_other = 6000 - RecentReplies::max_count;
    EXPECT_EQ(take_text(restored, last_other), "none");
    for (std::uint64_t index = last_other + 1; index <= 6000; ++index)
        ASSERT_EQ(take_text(restored, index), std::to_string(index));
}

TEST(RecentReplies, DropsAnotherMembersOldestRepliesAboveTheLimitOnTheirSize) {
    RecentReplies replies(own_submitter, 0);
    for (std::uint64_t index = 1; index <= 3; ++index)
        replies.add({index, other_submitter}, {std::string(RecentReplies::max_bytes / 2, 'x')});
    RecentReplies restored = restored_from(replies);
    EXPECT_FALSE(restored.take(1));
    EXPECT_TRUE(restored.take(2));
    EXPECT_TRUE(restored.take(3));
}

TEST(OutcomeTag, SeparatesTheMachineThePollAndTheFailure) {
    for (const bool is_numbered : {false, true}) {
        for (const PollId poll : {PollId{}, PollId{3, 4}}) {
            for (const std::string failure : {"", "why? because!"}) {
                RequestDone done = io::tagged_outcome(
                    1, 2, Payload(is_numbered ? "table#" : "table"), own_submitter, poll);
                if (!failure.empty())
                    done.data = Payload(done.data.str() + io::failure_mark + failure);
                const io::OutcomeTag tag = io::tag_of(done);
                EXPECT_EQ(tag.machine, "table");
                EXPECT_EQ(tag.is_numbered, is_numbered);
                EXPECT_TRUE(tag.poll == poll);
                EXPECT_EQ(tag.failure, failure);
            }
        }
    }
}

}  // namespace
}  // namespace quorate::group
