// The retime command changes a running group's timing through the log.
#include <gtest/gtest.h>

#include "durable_members.h"
#include "watch.h"

namespace quorate::blackbox {
namespace {

const char* const slower_timing = "retime 100 700 1200 4000";

bool goes_by_slower_timing(const Json& status) {
    return status.is_object() && status["timing"] == Json{{"heartbeat_ms", 100},
                                                          {"election_min_ms", 700},
                                                          {"election_max_ms", 1200},
                                                          {"peer_timeout_ms", 4000}};
}

TEST(Retime, reaches_all_members_without_disruption) {
    GroupOfMembers group(3, calm_timing());
    Watch watch(group);
    ASSERT_EQ(watch.ask(group.follower(), slower_timing)["ok"], true);
    for (auto& member : group.all()) {
        ASSERT_EQ(watch.ask(*member, "sync")["ok"], true);
        EXPECT_TRUE(goes_by_slower_timing(watch.ask(*member, "status")));
    }
    ASSERT_EQ(watch.ask(group.leader(), "retime 50 500 1000 3000")["ok"], true);
    EXPECT_EQ(watch.ask(group.leader(), "status")["timing"]["election_min_ms"], 500);
    watch.expect_undisturbed();
}

TEST(Retime, the_new_peer_timeout_applies_to_evictions) {
    GroupOfMembers group(3, {"--election-min-ms", "500", "--election-max-ms", "1000",
                             "--peer-timeout-ms", "600000"});
    ASSERT_EQ(group.leader().ask("retime 50 500 1000 1500")["ok"], true);
    group.follower().process.send_signal(SIGSTOP);
    EXPECT_EQ(group.leader().process.await_event("member_left")["id"], group.follower().id);
}

TEST(Retime, a_member_with_mismatched_timing_may_join_only_after_a_retime) {
    GroupOfMembers group(3, calm_timing());
    group.follower().process.kill();
    const Arguments usual{"--size", "3", "--seed", group.leader().endpoint};
    Process early(member_arguments("early", usual));
    EXPECT_EQ(early.await_exit(), 77);
    ASSERT_EQ(group.leader().ask(slower_timing)["ok"], true);
    Member late("late", usual);
    ASSERT_FALSE(late.process.await_event("joined").is_null());
    EXPECT_TRUE(goes_by_slower_timing(late.status()));
}

TEST(Retime, rejects_an_invalid_timing_with_a_reason) {
    GroupOfMembers group(1);
    for (const auto& [line, words] : std::map<std::string, std::string>{
             {"retime", "four increasing times"},
             {"retime 50 150 300", "four increasing times"},
             {"retime 0 150 300 1000", "four increasing times"},
             {"retime 50 150 300 1000 5", "four increasing times"},
             {"retime 1 2 3 5", "the minimum is 10 ms"},
             {"retime 50 300 150 1000", "(300 ms) must be smaller than"},
             {"retime 50 150 20000 30000", "--refound-after-ms (10000 ms) must be at least"}}) {
        const Json reply = group[0].ask(line);
        EXPECT_EQ(reply["error"], "bad_command") << line;
        EXPECT_NE(reply.value("message", "").find(words), std::string::npos) << reply;
    }
    EXPECT_EQ(group[0].status()["timing"]["election_min_ms"], 150);
}

TEST_F(Durable, retime_survives_a_group_restart) {
    start_whole_group(calm_timing());
    ASSERT_EQ(members_[0]->ask(slower_timing)["ok"], true);
    kill_all();
    start_whole_group(calm_timing());
    say(*members_[0], "back");
    EXPECT_TRUE(goes_by_slower_timing(members_[0]->status()));
}

}  // namespace
}  // namespace quorate::blackbox
