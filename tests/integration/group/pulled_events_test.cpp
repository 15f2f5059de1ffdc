// Tests callback-based features in a component that reads its events with next_event().
#include <gtest/gtest.h>

#include "members.h"
#include "quorate/recipes/lock_within.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

TEST(PulledEvents, lock_within_fails_with_bad_argument_in_pull_mode) {
    Room room(2);
    const auto first = lock_within(room[0].coordinator, room[0].group.registry(), "/disk", 15s);
    ASSERT_TRUE(first);
    room[1].group.pull_events();
    const auto none = lock_within(room[1].coordinator, room[1].group.registry(), "/disk", 24h);
    ASSERT_FALSE(none);
    EXPECT_EQ(none.error().code, ErrorCode::bad_argument);
}

TEST(PulledEvents, lock_and_presence_callbacks_still_run_in_pull_mode) {
    Room room(1);
    Member& member = room[0];
    member.group.pull_events();
    std::size_t there = 0;
    const Presence here = member.group.registry().announce(
        "/here", "", {}, [&](const PartDone& done) { there += done.ok() ? 1 : 0; });
    std::size_t granted = 0;
    std::vector<Lock> locks;
    for (int i = 0; i < 200; ++i) {
        locks.emplace_back(member.group.registry(), "/locks/" + std::to_string(i));
        locks.back().on_granted([&](std::uint64_t) { ++granted; });
        locks.back().acquire();
    }
    const auto end = std::chrono::steady_clock::now() + 30s;
    while ((there == 0 || granted < locks.size()) && std::chrono::steady_clock::now() < end) {
        member.coordinator.dispatch(10ms);
        while (member.group.next_event()) {
        }
    }
    EXPECT_EQ(there, 1u) << "its node was made once";
    EXPECT_EQ(granted, locks.size());
}

}  // namespace
}  // namespace quorate::testing
