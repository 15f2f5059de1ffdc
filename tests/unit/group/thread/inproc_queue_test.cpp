#include "group/thread/inproc_queue.h"

#include <gtest/gtest.h>

namespace quorate::group {
namespace {

TEST(InprocQueue, KeepsTheOrderWhileTheRingGrowsAndWraps) {
    InprocQueue queue;
    int pushed = 0;
    int popped = 0;
    for (int burst = 1; burst < 50; ++burst) {
        for (int i = 0; i < burst; ++i, ++pushed) queue.push(&pushed, sizeof pushed);
        for (; popped < pushed - burst % 3; ++popped) {
            int value = -1;
            queue.pop(&value, sizeof value);
            ASSERT_EQ(value, popped);
        }
    }
}

}  // namespace
}  // namespace quorate::group
