// The limits on message size, open votes and the log in memory.
#include <algorithm>

#include "room.h"

namespace quorate::testing {
namespace {

TEST(Bounds, every_send_function_rejects_an_oversized_message) {
    Room room(1, [](CoordinatorOptions& options) { options.message_bytes = 1000; });
    Group& group = room[0].group;
    EXPECT_TRUE(group.await(group.send_ordered(std::string(1000, 'x'))));
    for (const Request& asked :
         {group.send(std::string(1001, 'x')), group.send_ordered(std::string(1001, 'x')),
          group.send_to_leader(std::string(1001, 'x')),
          group.send_to_member(group.id(), std::string(1001, 'x'))}) {
        const auto done = group.await(asked);
        ASSERT_FALSE(done);
        EXPECT_EQ(done.error().code, ErrorCode::too_large) << done.error().message;
    }
}

/// Covers requests from the leader and from a follower.
TEST(Bounds, vote_requests_beyond_the_open_polls_limit_fail_with_would_block) {
    Room room(3, [](CoordinatorOptions& options) { options.open_polls = 4; });
    std::size_t ended = 0;
    const auto all_are_told = [&] {
        return std::ranges::all_of(
            room.pointers(), [&](const Member* member) { return member->results.size() == ended; });
    };
    for (Member* asking : {&room.leader(), &room.follower()}) {
        int finished = 0;
        std::vector<ErrorCode> errors;
        for (int i = 0; i < 10; ++i) {
            ASSERT_TRUE(asking->group.request_vote("?", {.timeout = 2s}, [&](const auto& done) {
                ++finished;
                if (done.error) errors.push_back(done.error->code);
            }));
        }
        ASSERT_TRUE(room.await([&] { return finished == 10; }));
        EXPECT_EQ(errors, std::vector<ErrorCode>(6, ErrorCode::would_block));
        ended += 4;
        ASSERT_TRUE(room.await(all_are_told));
        const Request again = asking->group.request_vote("room again", {.timeout = 1ms});
        EXPECT_TRUE(asking->group.await(again));
        ++ended;
        ASSERT_TRUE(room.await(all_are_told));
    }
}

TEST(Bounds, the_log_in_memory_is_compacted_to_kept_entries) {
    Room room(2, [](CoordinatorOptions& options) { options.kept_entries = 100; });
    for (int i = 0; i < 300; ++i) {
        ASSERT_TRUE(room.leader().group.await(room.leader().group.send_ordered("x")));
    }
    const Member& follower = room.follower();
    EXPECT_TRUE(room.await([&] { return follower.messages.size() == 300; }));
    for (Member* member : room.pointers()) {
        const auto held = [&] { return member->group.metrics().log_entries; };
        EXPECT_TRUE(room.await([&] { return held() > 0 && held() <= 100; })) << held();
    }
}

TEST(Bounds, the_bytes_of_the_log_in_memory_are_bounded) {
    Room room(1, [](CoordinatorOptions& options) { options.kept_bytes = 64 << 10; });
    Group& group = room[0].group;
    for (int i = 0; i < 100; ++i) {
        ASSERT_TRUE(group.await(group.send_ordered(std::string(4 << 10, 'x'))));
    }
    // The log grows by a quarter of kept_bytes between compactions, and each compaction retains a
    // sixteenth of kept_bytes.
    EXPECT_TRUE(room.await([&] {
        const GroupMetrics metrics = group.metrics();
        return metrics.commit_index >= 100 && metrics.log_entries <= 16;
    })) << group.metrics().log_entries;
}

}  // namespace
}  // namespace quorate::testing
