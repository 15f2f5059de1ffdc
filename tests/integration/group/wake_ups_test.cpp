// A component that never calls descriptor() makes no system calls to read a wake-up descriptor.
#include <gtest/gtest.h>

#include <fstream>

#include "members.h"

namespace quorate::testing {
namespace {

/// Returns the number of read system calls by this thread, or 0 if the kernel does not count them.
long reads_of_this_thread() {
    std::ifstream io("/proc/thread-self/io");
    std::string name;
    for (long value = 0; io >> name >> value;) {
        if (name == "syscr:") return value;
    }
    return 0;
}

TEST(WakeUps, dispatch_and_await_make_no_read_system_call_per_event) {
    Room room(1);
    Member& member = room[0];
    const long first = reads_of_this_thread();
    const long before = reads_of_this_thread();
    if (before == first) GTEST_SKIP() << "the kernel does not count system calls";
    for (std::size_t round = 1; round <= 100; ++round) {
        ASSERT_TRUE(member.group.send_ordered("dispatched"));
        ASSERT_TRUE(room.await([&] { return member.messages.size() == 2 * round - 1; }));
        ASSERT_TRUE(member.group.await(member.group.send_ordered("awaited")));
        ASSERT_TRUE(room.await([&] { return member.messages.size() == 2 * round; }));
    }
    EXPECT_LT(reads_of_this_thread() - before, 20);
}

}  // namespace
}  // namespace quorate::testing
