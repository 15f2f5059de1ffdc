#include "io/real_time_policy.h"

#include <gtest/gtest.h>

#include <thread>

namespace quorate::io {
namespace {

TEST(RealTimePolicy, ResetOnForkDoesNotHideThePolicy) {
    for (const int policy : {SCHED_OTHER, SCHED_FIFO, SCHED_RR}) {
        for (const int flag : {0, SCHED_RESET_ON_FORK}) {
            bool is_permitted = false;
            std::thread([&] {
                const sched_param priority{policy == SCHED_OTHER ? 0 : 1};
                is_permitted = sched_setscheduler(0, policy | flag, &priority) == 0;
                if (!is_permitted) return;
                EXPECT_EQ(scheduling_policy(), policy);
                EXPECT_EQ(is_real_time(), policy != SCHED_OTHER);
            }).join();
            if (!is_permitted) GTEST_SKIP() << "needs permission for real-time policies";
        }
    }
}

}  // namespace
}  // namespace quorate::io
