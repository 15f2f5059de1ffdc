// Standby pairs: the lease moves away from an unresponsive component, and the registry survives the
// loss of one member.
#include <gtest/gtest.h>
#include <signal.h>

#include "watch.h"

namespace quorate::blackbox {
namespace {

Json await_lease(Member& member, bool held) {
    return member.process.await(
        [&](const Json& json) { return json["event"] == "lease" && json["held"] == held; });
}

TEST(ComponentTimeout, leader_gives_up_the_lease_when_stdin_is_idle_and_regains_it_on_input) {
    Member wanted("wanted",
                  calm_timing({"--size", "2", "--priority", "1", "--component-timeout", "1500"}));
    Member other("other", calm_timing({"--size", "2", "--seed", wanted.endpoint}));
    Watch watch({&wanted});
    Json status;
    ASSERT_TRUE(
        watch.until([&] { return (status = watch.ask(wanted, "status"))["lease"] == true; }));
    EXPECT_GT(status["lease_until_ns"], status["t_ns"]);
    EXPECT_EQ(await_lease(wanted, false)["term"], status["term"]);
    const Json next = other.process.await([&](const Json& json) {
        return json["event"] == "lease" && json["term"] > status["term"];
    });
    ASSERT_FALSE(next.is_null());
    wanted.write_command("status");
    EXPECT_GT(await_lease(wanted, true)["term"], next["term"]);
}

TEST(GroupOfTwo, keeps_its_registry_while_one_member_is_stopped) {
    GroupOfMembers pair(2, calm_timing());
    ASSERT_EQ(pair.leader().ask("create /setpoint 0.8")["ok"], true);
    Member& stays = pair.follower();
    pair.leader().process.send_signal(SIGTERM);
    ASSERT_FALSE(stays.process.await_event("quorum_lost").is_null());
    EXPECT_EQ(stays.ask("get /setpoint")["data"], "0.8");
    Member& next = pair.add("next");
    ASSERT_FALSE(next.process.await_event("joined").is_null());
    EXPECT_EQ(next.ask("get /setpoint")["data"], "0.8");
}

}  // namespace
}  // namespace quorate::blackbox
