// Data directories are restored from copies of different ages. The members with the older copies
// start first, so the group's history diverges from the newest copy.
#include "durable_members.h"

namespace quorate::blackbox {
namespace {

namespace fs = std::filesystem;

class RestoredBackup : public Durable {
protected:
    std::string copy_of(std::size_t i) const { return directory(i) + "-copy"; }
    void copy(std::size_t i) const { fs::copy(directory(i), copy_of(i)); }
    /// Restarts members 0 and 1 from copies that lack entries which member 2 has committed, and
    /// makes them commit different entries.
    void start_from_an_earlier_day(const Arguments& more = {}) {
        copy(0);
        copy(1);
        for (const char* text : {"one", "two", "three"}) say(*members_[2], text);
        EXPECT_EQ(members_[2]->ask("create /later old")["ok"], true);
        put(*members_[2], "/only-old");
        await_stored(2, say(*members_[2], "four"));
        copy(2);
        kill_all();
        for (const std::size_t i : {0, 1, 2}) {
            fs::remove_all(directory(i));
            fs::rename(copy_of(i), directory(i));
        }
        for (auto& member : members_) member.reset();
        start(0, more);
        start(1, more);
        say(*members_[0], "instead");
        EXPECT_EQ(members_[0]->ask("create /later new")["ok"], true);
        put(*members_[0], "/only-new");
    }
    /// Starts the group from an earlier day, and member 2 with damage and --auto-repair.
    void start_damaged_beside_the_restored() {
        start_with_data();
        start_from_an_earlier_day();
        std::ofstream(directory(2) + "/member") << "garbage";
        expect_text(await_advice(start(2, {"--auto-repair"}), "that the leader lacks"),
                    {"To discard them, stop this member and run `quorate repair`",
                     "discard the leader's history, stop all members, run `quorate recover`"});
    }
    /// Starts the group from an earlier day, and then runs only one restored member and member 2.
    void start_without_a_lease() {
        start_with_data();
        start_from_an_earlier_day();
        await_stored(0, say(*members_[0], "stored"));
        for (auto& member : members_) member.reset();
        start(0);
        expect_text(await_advice(start(2), "committed entries that the leader lacks"),
                    {"stop them all, run `quorate recover` on one directory"});
    }
    /// Expects the node at `path` to hold `data`. Polls, because the member may lag.
    static void expect_data(Member& member, const std::string& path, const std::string& data) {
        Json reply;
        for (const auto until = std::chrono::steady_clock::now() + patience;
             std::chrono::steady_clock::now() < until && reply["data"] != data;) {
            if (member.ask("sync").is_null()) break;
            reply = member.ask("get " + path);
        }
        EXPECT_EQ(reply["data"], data) << reply;
    }
};

TEST_F(RestoredBackup, member_with_a_divergent_log_exits_and_can_be_repaired) {
    start_whole_group();
    say(*members_[0], "before");
    start_from_an_earlier_day();
    Member& other = start(2);
    EXPECT_EQ(other.process.await_exit(), 77);
    const std::string why = other.process.errors();
    EXPECT_NE(why.find("conflict with the group's log"), std::string::npos) << why;
    EXPECT_NE(why.find("quorate repair"), std::string::npos) << why;

    const Ended repaired = run({"repair", "--data-dir", directory(2)});
    EXPECT_EQ(repaired.status, 0) << repaired.errors;
    Member& back = start(2);
    expect_data(back, "/later", "new");
    expect_history({"/only-new"}, {"/only-old"});
}

TEST_F(RestoredBackup, RecoveringTheDivergentMemberKeepsItsWrites) {
    start_with_data();
    start_from_an_earlier_day();
    start(2);
    expect_exit(2, 77, {"discard the writes that only the group has, stop all members"});
    recover_from(2);
    expect_history({"/before", "/only-old"}, {"/only-new"});
}

TEST_F(RestoredBackup, RepairingADamagedDivergentMemberKeepsTheLeadersWrites) {
    start_damaged_beside_the_restored();
    stop(2);
    mend("repair", 2);
    start(2);
    expect_history({"/before", "/only-new"}, {"/only-old"});
}

TEST_F(RestoredBackup, RecoveringADamagedDivergentMemberKeepsItsWrites) {
    start_damaged_beside_the_restored();
    recover_from(2);
    expect_history({"/before", "/only-old"}, {"/only-new"});
}

TEST_F(RestoredBackup, RecoveringALeaderWithoutALeaseKeepsItsWrites) {
    start_without_a_lease();
    recover_from(0);
    expect_history({"/before", "/only-new"}, {"/only-old"});
}

TEST_F(RestoredBackup, RecoveringTheMemberBesideALeaderWithoutALeaseKeepsItsWrites) {
    start_without_a_lease();
    recover_from(2);
    expect_history({"/before", "/only-old"}, {"/only-new"});
}

TEST_F(RestoredBackup, RecoveryKeepsTheLatestWritesIfMostMembersAreRefused) {
    start_with_data();
    kill_all();
    for (const std::size_t i : {0, 1}) fs::copy(directory(i), copy_of(i));
    start_whole_group();
    put(*members_[2], "/later");
    await_stored(2, say(*members_[2], "stored"));
    for (auto& member : members_) member.reset();
    start(2);
    for (const std::size_t i : {0, 1}) {
        fs::remove_all(directory(i));
        fs::rename(copy_of(i), directory(i));
        start(i);
        expect_exit(i, 77,
                    {"If most members are refused, stop all members, run `quorate recover`"});
    }
    recover_from(2);
    expect_history({"/before", "/later"});
}

TEST_F(RestoredBackup, RepairingASuspectedCloneKeepsAllWrites) {
    members_.resize(5);
    start_with_data();
    for (auto& member : members_) member.reset();
    fs::remove_all(directory(4));
    fs::copy(directory(1), directory(4));
    start(0);
    // Member 0 lacks a lease, so it cannot decide between the two processes of member 1.
    start(1);
    start(4);
    const std::string advice = "stop the clone and run `quorate repair` on it";
    const auto is_advised = [&](std::size_t i) {
        return members_[i]->status().dump().find(advice) != std::string::npos;
    };
    // It suspects the one that it hears second.
    for (const auto until = std::chrono::steady_clock::now() + patience;
         !is_advised(1) && !is_advised(4);) {
        ASSERT_LT(std::chrono::steady_clock::now(), until);
        members_[4]->process.await_event("leader_elected", Duration(20));
    }
    stop(4);
    mend("repair", 4);
    start_all();
    expect_history({"/before"});
}

TEST_F(RestoredBackup, observer_without_a_directory_resets_and_rejoins) {
    start_whole_group();
    Member observer("o", {"--size", "3", "--role", "observer", "--seed", members_[0]->endpoint});
    EXPECT_FALSE(observer.process.await_event("joined").is_null());
    start_from_an_earlier_day({"--seed", observer.endpoint});
    EXPECT_FALSE(observer.process.await_event("group_reset").is_null());
    EXPECT_FALSE(observer.process.await_event("joined").is_null());
    expect_data(observer, "/later", "new");
    EXPECT_GT(say(observer, "back"), 0u);
}

}  // namespace
}  // namespace quorate::blackbox
