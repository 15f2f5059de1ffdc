#include "tests/sim/core/write_queue.h"

#include <gtest/gtest.h>

namespace quorate::sim::core {
namespace {

TEST(WriteQueue, SyncCoversOnlyWritesQueuedBeforeIt) {
    WriteQueue<int> queue;
    queue.add(1);
    queue.add(2);
    queue.begin_sync();
    queue.add(3);
    EXPECT_TRUE(queue.syncing());
    EXPECT_EQ(queue.end_sync(), (std::vector<int>{1, 2}));
    EXPECT_FALSE(queue.syncing());
    EXPECT_FALSE(queue.empty());
    queue.begin_sync();
    EXPECT_EQ(queue.end_sync(), std::vector<int>{3});
    EXPECT_TRUE(queue.empty());
}

TEST(WriteQueue, CrashRemovesAllUnsyncedWrites) {
    WriteQueue<int> queue;
    queue.add(1);
    queue.begin_sync();
    queue.add(2);
    EXPECT_EQ(queue.cut_off(), (std::deque<int>{1, 2}));
    EXPECT_FALSE(queue.syncing());
    EXPECT_TRUE(queue.empty());
}

}  // namespace
}  // namespace quorate::sim::core
