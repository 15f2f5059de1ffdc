// Tests how a member reports its group's protocol level.
#include <gtest/gtest.h>

#include "quorate/testing.h"

namespace quorate::testing {
namespace {

TEST(ProtocolLevel, StatusAndMetricsFollowTheGroupWhenAFeatureRaisesTheLevel) {
    Cluster cluster;
    Group& group = cluster.add().join_group("plant", "A", {.size = 1});
    const auto shows = [&](std::uint16_t level) {
        return cluster.run_until([&] {
            return group.status().protocol_level == level &&
                   group.metrics().protocol_level == level;
        });
    };
    cluster.run_until_leader();
    ASSERT_TRUE(shows(3));
    EXPECT_EQ(group.status().oldest_release, "0.3.0");
    EXPECT_EQ(group.metrics().oldest_release, "0.3.0");
    ASSERT_TRUE(group.request_vote("open", {.min_yes = 1}));
    EXPECT_TRUE(shows(5));
}

}  // namespace
}  // namespace quorate::testing
