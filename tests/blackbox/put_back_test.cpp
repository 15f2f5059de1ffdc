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
    EXPECT_GT(say(back, "back"), 0u);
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
