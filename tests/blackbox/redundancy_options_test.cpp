// Tests --pair, --tie-breaker and the `ready` command of quorate member.
#include <gtest/gtest.h>

#include <csignal>

#include "watch.h"

namespace quorate::blackbox {
namespace {

void expect_usage_error(const Arguments& options, const std::string& part) {
    const Ended ended = run(member_arguments("anna", options));
    EXPECT_EQ(ended.status, 64) << ended.errors;
    EXPECT_NE(ended.errors.find(part), std::string::npos) << ended.errors;
}

bool awaits_lease(Watch& watch, Member& member, bool held) {
    return watch.until([&] {
        const std::vector<Json> events = watch.told(member, "lease");
        return !events.empty() && events.back()["held"] == held;
    });
}

TEST(PairOption, ImpliesSize2AndContinuesAfterACleanStop) {
    Member anna("anna", calm_timing({"--pair"}));
    Member bert("bert", calm_timing({"--pair", "--size", "2", "--seed", anna.endpoint}));
    Watch watch({&anna, &bert});
    ASSERT_TRUE(watch.until([&] { return watch.ask(bert, "send-ordered both")["ok"] == true; }));
    watch.drop(bert);
    bert.process.send_signal(SIGTERM);
    ASSERT_EQ(bert.process.await_exit(), 0);
    EXPECT_TRUE(watch.until([&] { return watch.ask(anna, "send-ordered alone")["ok"] == true; }));
    EXPECT_EQ(watch.count(anna, "group_reset"), 0U);
}

TEST(PairOption, MustMatchTheRunningGroup) {
    GroupOfMembers group(2, calm_timing({"--pair"}));
    Process plain(
        member_arguments("carl", calm_timing({"--size", "2", "--seed", group[0].endpoint})));
    ASSERT_EQ(plain.await_exit(), 77);
    EXPECT_NE(plain.errors().find("--pair is true, not false"), std::string::npos)
        << plain.errors();
}

TEST(PairOption, RejectsAnotherSizeAWitnessAndATieBreaker) {
    expect_usage_error({"--pair", "--size", "3"}, "--size (3)");
    expect_usage_error({"--pair", "--role", "witness"}, "--pair excludes witnesses");
    expect_usage_error({"--pair", "--tie-breaker"}, "--pair excludes witnesses and --tie-breaker");
}

TEST(TieBreakerOption, RequiresTheRoleMember) {
    expect_usage_error({"--tie-breaker", "--role", "observer"}, "--tie-breaker requires");
}

TEST(TieBreakerOption, LeavesTheLeaseToTheMemberThatIsReady) {
    // Without --tie-breaker, the third member's priority would win it the lease.
    Member third("third", calm_timing({"--tie-breaker", "--priority", "9"}));
    Member anna("anna", calm_timing({"--seed", third.endpoint}));
    Member bert("bert", calm_timing({"--seed", third.endpoint}));
    Watch watch({&anna, &bert, &third});
    EXPECT_EQ(watch.ask(third, "ready on")["error"], "bad_command");
    ASSERT_EQ(watch.ask(bert, "ready off no device")["ok"], true);
    ASSERT_TRUE(awaits_lease(watch, anna, true));
    EXPECT_TRUE(watch.until([&] {
        const Ended status = run({"status", "--connect", third.endpoint});
        return status.output.find("bert: failed (no device)") != std::string::npos;
    }));

    ASSERT_EQ(watch.ask(anna, "ready off")["ok"], true);
    ASSERT_TRUE(awaits_lease(watch, anna, false));
    ASSERT_EQ(watch.ask(bert, "ready on")["ok"], true);
    EXPECT_TRUE(awaits_lease(watch, bert, true));
    EXPECT_EQ(watch.count(third, "lease"), 0U);
}

}  // namespace
}  // namespace quorate::blackbox
