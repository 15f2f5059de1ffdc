// Reads of a member that has had no event since the registry changed.
#include <gtest/gtest.h>

#include "watch.h"

namespace quorate::blackbox {
namespace {

TEST(QuietMember, reads_the_newest_state_of_its_replica) {
    GroupOfMembers pair(2, calm_timing());
    Member& reader = pair.follower();
    ASSERT_EQ(pair.leader().ask("create /limit 0")["ok"], true);
    ASSERT_EQ(reader.ask("sync")["ok"], true);
    // A query reads the worker's replica, and does not wake the thread that runs the commands.
    const auto write = [&](const std::string& value) {
        ASSERT_EQ(pair.leader().ask("set /limit " + value)["ok"], true);
        const auto deadline = std::chrono::steady_clock::now() + patience;
        while (run({"registry", "get", "/limit", "--connect", reader.endpoint}).output !=
               value + '\n')
            ASSERT_LT(std::chrono::steady_clock::now(), deadline);
    };
    for (const std::string value : {"1", "2", "3"}) {
        write(value);
        EXPECT_EQ(reader.ask("get /limit")["data"], value);
    }
}

}  // namespace
}  // namespace quorate::blackbox
