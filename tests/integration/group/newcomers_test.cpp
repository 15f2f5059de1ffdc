// GroupMetrics::newcomers, on which the quorum check of ZooKeeper's `reconfig` depends.
#include <gtest/gtest.h>

#include <deque>

#include "members.h"
#include "temporary_folder.h"

namespace quorate::testing {
namespace {

TEST(Newcomers, ListsAWaitingMemberOnlyAtMembersThatHaveJoined) {
    const TemporaryFolder folder;
    GroupSpec spec = spec_of(2);
    spec.durable = true;
    std::vector<std::string> endpoints;
    std::deque<Coordinator> coordinators;
    const auto start = [&](const std::string& name) -> Group& {
        const CoordinatorOptions component{.component = name, .seeds = endpoints, .beacon = ""};
        MemberOptions options = component.member();
        options.data_dir = folder.path() / name;
        options.waits_for_place = true;
        Group& group = *coordinators.emplace_back(component).join_group("room", "A", spec, options);
        group.on_started([&](const Started& started) { endpoints.push_back(started.endpoint); });
        return group;
    };
    const auto dispatch_until = [&](const std::function<bool()>& condition) {
        return await({}, [&] {
            for (Coordinator& each : coordinators) each.dispatch(std::chrono::milliseconds(1));
            return condition();
        });
    };
    const Group& first = start("first");
    ASSERT_TRUE(dispatch_until([&] { return !endpoints.empty(); }));
    const Group& second = start("second");
    const auto both_list = [&](const std::vector<std::string>& names) {
        return first.metrics().newcomers == names && second.metrics().newcomers == names;
    };
    ASSERT_TRUE(dispatch_until([&] { return first.status().quorum && second.status().quorum; }));

    const Group& spare = start("spare");
    ASSERT_TRUE(dispatch_until([&] { return both_list({"spare"}); }));
    // The spare publishes its metrics at every heartbeat, so this covers several of them.
    const auto until = std::chrono::steady_clock::now() + 6 * spec.timing.heartbeat;
    EXPECT_TRUE(dispatch_until([&] {
        return !spare.metrics().newcomers.empty() || std::chrono::steady_clock::now() > until;
    }));
    EXPECT_EQ(spare.metrics().newcomers, std::vector<std::string>{});

    coordinators.pop_back();
    EXPECT_TRUE(dispatch_until([&] { return both_list({}); }));
}

}  // namespace
}  // namespace quorate::testing
