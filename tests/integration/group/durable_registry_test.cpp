// A large registry changes while the disk writes snapshots of it. The snapshots share most of their
// nodes, whose reference counts only the group's thread may modify.
#include <gtest/gtest.h>

#include "members.h"
#include "temporary_folder.h"
#include "this_process.h"

namespace quorate::testing {
namespace {

TEST(DurableRegistry, accepts_writes_while_snapshots_are_written) {
    constexpr int nodes = 4000;
    constexpr int changes = 1000;
    const TemporaryFolder folder;
    const CoordinatorOptions component{.component = "alone", .beacon = ""};
    Coordinator coordinator(component);
    MemberOptions options = component.member();
    options.data_dir = folder.path() / "data";
    options.kept_entries = 100;  // a snapshot every 20 entries
    GroupSpec spec = spec_of(1);
    spec.durable = true;
    Group& group = *coordinator.join_group("room", "A", spec, options);
    for (int made = 0; made < nodes;) {
        Transaction some;
        for (const int end = made + 500; made < end; ++made) {
            some.create("/" + std::to_string(made), "0");
        }
        const auto done = group.await(group.registry().commit(std::move(some)));
        ASSERT_TRUE(done) << done.error().message;
    }
    int done = 0;
    for (int asked = 0; asked < changes;) {
        const std::string path = "/" + std::to_string(asked * 37 % nodes);
        const auto count = [&](const RequestDone& outcome) { done += outcome.error ? 0 : 1; };
        ASSERT_TRUE(group.registry().set(path, std::to_string(++asked), any_version, count));
        // Keep about 30 writes outstanding.
        ASSERT_TRUE(eventually([&] {
            coordinator.dispatch(std::chrono::milliseconds(1));
            return done + 30 >= asked;
        }));
    }
    ASSERT_TRUE(eventually([&] {
        coordinator.dispatch(std::chrono::milliseconds(1));
        return done == changes;
    }));
    EXPECT_EQ(group.registry().find("/0").data(), "1");
}

}  // namespace
}  // namespace quorate::testing
