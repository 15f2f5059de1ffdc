// GroupMetrics::newcomers, on which the quorum check of ZooKeeper's `reconfig` depends.
#include "room.h"

namespace quorate::testing {
namespace {

TEST(Newcomers, OnlyJoinedMembersListAProcessThatIsWaitingToJoin) {
    Cluster cluster{{.seed = 1}};
    const auto start = [&](const std::string& name) -> Group& {
        MemberOptions options;
        options.data_dir = "data";
        options.waits_for_place = true;
        return cluster.add({.component = name})
            .join_group("room", "A", {.size = 2, .durable = true}, options);
    };
    const Group& first = start("first");
    const Group& second = start("second");
    const auto both_list = [&](const std::vector<std::string>& names) {
        return first.metrics().newcomers == names && second.metrics().newcomers == names;
    };
    ASSERT_TRUE(cluster.run_until([&] { return first.status().quorum && second.status().quorum; }));

    const Group& spare = start("spare");
    ASSERT_TRUE(cluster.run_until([&] { return both_list({"spare"}); }));
    EXPECT_FALSE(cluster.run_until([&] { return !spare.metrics().newcomers.empty(); }, 10s));
    EXPECT_TRUE(both_list({"spare"}));

    cluster.stop(cluster.hosts().back());
    EXPECT_TRUE(cluster.run_until([&] { return both_list({}); }));
}

}  // namespace
}  // namespace quorate::testing
