#include "apps/common/deadline.h"

#include <gtest/gtest.h>

namespace quorate::apps {
namespace {

TEST(Deadline, SupportsDelaysBeyondIntMaxMilliseconds) {
    const std::int64_t in_fifty_days = now_ms() + (std::int64_t{1} << 32) - 1000;
    EXPECT_FALSE(is_past(in_fifty_days));
    EXPECT_EQ(left_until(in_fifty_days), INT_MAX) << "as long as poll(2) can wait";
}

}  // namespace
}  // namespace quorate::apps
