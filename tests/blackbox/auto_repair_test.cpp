// Real processes start on damaged and cloned data directories, with and without --auto-repair.
#include "durable_members.h"

namespace quorate::blackbox {
namespace {

namespace fs = std::filesystem;

class AutoRepair : public Durable {
protected:
    void SetUp() override {
        start_whole_group();
        await_stored(2, say(*members_[2], "first"));
        ASSERT_EQ(members_[0]->ask("create /limit 7")["ok"], true);
    }
    void expect_repair() {
        Member& member = start(2, {"--auto-repair"});
        await_one_to_spare(member);
        await_stored(2, say(member, "back"));
        EXPECT_EQ(member.ask("get /limit")["data"], "7");
        EXPECT_FALSE(fs::is_empty(aside()));
    }
    fs::path aside() const { return fs::path(directory(2)) / "set-aside-0"; }
};

TEST_F(AutoRepair, HealsRepeatedDamageAndKeepsOnlyTheLastOldFiles) {
    members_[2]->process.kill();
    damage_log(2, 100);
    fs::create_directories(directory(2) + "/set-aside-1/manual");
    expect_repair();

    members_[2]->process.kill();
    fs::create_directory(aside() / "earlier");
    std::ofstream(directory(2) + "/member") << "garbage";
    expect_repair();
    EXPECT_FALSE(fs::exists(aside() / "earlier"));
    EXPECT_TRUE(fs::exists(directory(2) + "/set-aside-1/manual"));
}

TEST_F(AutoRepair, FinishesARepairThatAPowerLossInterrupted) {
    members_[2]->process.kill();
    std::ofstream(directory(2) + "/joins") << "repaired";
    fs::create_directory(aside());
    fs::rename(directory(2) + "/member", aside() / "member");
    expect_repair();
}

TEST_F(AutoRepair, HealsACloneThatWasRefusedWithoutTheOption) {
    members_[1]->process.kill();
    const std::string image = directory(1) + "-image";
    fs::copy(directory(1), image);
    say(start(1), "restarted");
    members_[2]->process.kill();
    fs::remove_all(directory(2));
    fs::rename(image, directory(2));
    EXPECT_EQ(start(2).process.await_exit(), 77);
    const Ended inspected = run({"inspect", "--data-dir", directory(2)});
    EXPECT_NE(inspected.errors.find("clone"), std::string::npos) << inspected.errors;
    EXPECT_EQ(start(2).process.await_exit(), 77);
    expect_repair();
    EXPECT_GT(say(*members_[1], "original"), 0U);
}

TEST_F(AutoRepair, RecoveringAWaitingSurvivorKeepsItsWrites) {
    put(*members_[2], "/before");
    await_stored(2, say(*members_[2], "stored"));
    for (auto& member : members_) member.reset();
    for (const std::size_t i : {0, 1}) fs::remove_all(directory(i));
    std::ofstream(directory(2) + "/member") << "garbage";
    await_advice(start(2, {"--auto-repair"}), "permanently lost, run `quorate recover`");
    recover_from(2);
    expect_history({"/before"});
}

TEST_F(AutoRepair, LeavesTheDirectoryOfAnotherGroupAlone) {
    members_[2]->process.kill();
    EXPECT_EQ(run({"member", "--group", "other.A", "--beacon", "off", "--auto-repair", "--data-dir",
                   directory(2)})
                  .status,
              73);
    EXPECT_FALSE(fs::exists(aside()));
}

}  // namespace
}  // namespace quorate::blackbox
