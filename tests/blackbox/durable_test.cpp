// Durable members recover their state on restart, after a clean stop or a crash.
#include "durable_members.h"

namespace quorate::blackbox {
namespace {

TEST_F(Durable, whole_group_restarts_with_its_state_after_sigkill) {
    start_all();
    std::vector<std::string> ids;
    for (auto& member : members_) {
        EXPECT_FALSE(member->process.await_event("leader_elected").is_null());
        ids.push_back(member->id);
    }
    await_one_to_spare(*members_[0]);
    const Json joined = members_[0]->status();
    say(*members_[0], "first");
    EXPECT_EQ(members_[1]->ask("create /limit 40")["ok"], true);
    say(*members_[2], "second");
    kill_all();

    start_all({"--replay-from", "1"});
    for (std::size_t i = 0; i < members_.size(); ++i) {
        Member& member = *members_[i];
        EXPECT_EQ(member.id, ids[i]);
        EXPECT_EQ(member.process.await_event("joined")["incarnation"], joined["incarnation"]);
        EXPECT_EQ(member.process.await_event("replay")["from"], 1);
        for (const char* text : {"first", "second"}) {
            EXPECT_EQ(member.process.await_event("message")["data"], text);
        }
    }
    EXPECT_GT(say(*members_[1], "third"), 0u);
    EXPECT_EQ(members_[1]->ask("get /limit")["data"], "40");
}

TEST_F(Durable, observer_without_a_directory_survives_a_group_restart) {
    start_all();
    for (auto& member : members_) member->process.await_event("leader_elected");
    Member observer("looks-on", {"--size", "3", "--role", "observer", "--seed",
                                 members_[0]->endpoint, "--seed", members_[1]->endpoint});
    EXPECT_EQ(observer.process.await_event("joined")["members"].size(), 4u);
    say(*members_[0], "first");
    EXPECT_EQ(observer.process.await_event("message")["data"], "first");
    kill_all();
    EXPECT_FALSE(observer.process.await_event("quorum_lost").is_null());
    start_all({"--seed", observer.endpoint});
    say(*members_[0], "second");
    const auto second = [](const Json& json) {
        return json["event"] == "message" && json.value("data", "").starts_with("second");
    };
    EXPECT_FALSE(observer.process.await(second).is_null());
}

TEST_F(Durable, sigterm_keeps_the_membership_and_leave_ends_it) {
    start_all();
    for (auto& member : members_) member->process.await_event("leader_elected");
    const std::string id = members_[2]->id;
    members_[2]->process.send_signal(SIGTERM);
    EXPECT_EQ(members_[2]->process.await_exit(), 0);
    EXPECT_EQ(start(2).id, id);
    say(*members_[2], "here again");
    members_[2]->write_command("leave");
    EXPECT_EQ(members_[2]->process.await_exit(), 0);
    const Json left = members_[0]->process.await([&](const Json& json) {
        return json["event"] == "member_left" && json["reason"] == "left";
    });
    EXPECT_EQ(left["id"], id);
}

TEST_F(Durable, rejects_a_directory_that_is_in_use_damaged_or_from_another_group) {
    start_all();
    members_[0]->process.await_event("leader_elected");
    const Ended second = run(member_arguments("twin", options(0)));
    EXPECT_EQ(second.status, 73);
    EXPECT_NE(second.errors.find("in use"), std::string::npos) << second.errors;
    await_stored(0, say(*members_[0], "something to lose"));
    kill_all();

    Arguments elsewhere = member_arguments("m0", options(0));
    *std::find(elsewhere.begin(), elsewhere.end(), "test.A") = "test.B";
    const Ended other = run(elsewhere);
    EXPECT_EQ(other.status, 73);
    EXPECT_NE(other.errors.find("test.A"), std::string::npos) << other.errors;

    damage_log(0, 200);
    const Ended damaged = run(member_arguments("m0", options(0)));
    EXPECT_EQ(damaged.status, 73);
    EXPECT_NE(damaged.errors.find("damaged at byte"), std::string::npos) << damaged.errors;
}

}  // namespace
}  // namespace quorate::blackbox
