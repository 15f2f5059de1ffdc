// Inspecting, repairing and recovering data directories that are damaged, outdated or full,
// including the loss of a majority.
#include <sched.h>
#include <sys/mount.h>

#include <cstring>
#include <fstream>

#include "durable_members.h"

namespace quorate::blackbox {
namespace {

namespace fs = std::filesystem;

class DataDirectory : public Durable {};

TEST_F(DataDirectory, inspect_reports_the_contents_without_changing_them) {
    start_whole_group();
    const std::uint64_t index = say(*members_[0], "kept");
    const Json meanwhile = inspected(0);
    EXPECT_EQ(meanwhile["in_use"], true) << meanwhile;
    EXPECT_EQ(meanwhile["id"], members_[0]->id);
    stop(0);
    const Json kept = inspected(0);
    EXPECT_EQ(kept["in_use"], false) << kept;
    EXPECT_EQ(kept["stopped"], true);
    EXPECT_EQ(kept["runs"], 1);
    EXPECT_EQ(kept["members"].size(), 3u);
    EXPECT_GE(kept["last_index"], index);
    EXPECT_EQ(inspected(0), kept) << "looking at it changes nothing";
    EXPECT_EQ(run({"inspect", "--data-dir", directory(0) + "/none"}).status, 73);
}

TEST_F(DataDirectory, repair_lets_a_damaged_member_rejoin_with_a_new_id) {
    start_whole_group();
    await_stored(0, say(*members_[0], "before"));
    EXPECT_EQ(members_[1]->ask("create /limit 40")["ok"], true);
    const std::string id = members_[0]->id;
    members_[0]->process.kill();
    damage_log(0, 400);
    EXPECT_TRUE(inspected(0, 73).contains("damage"));
    EXPECT_EQ(run(member_arguments("m0", options(0))).status, 73);

    mend("repair", 0);
    Member& repaired = start(0);
    EXPECT_NE(repaired.id, id);
    EXPECT_EQ(await_data(repaired, "/limit", "40"), "40");
    EXPECT_GT(say(repaired, "after"), 0u);
}

TEST_F(DataDirectory, a_majority_with_repaired_directories_does_not_bootstrap_a_new_group) {
    start_whole_group();
    say(*members_[0], "before");
    EXPECT_EQ(members_[1]->ask("create /limit 40")["ok"], true);
    await_stored(2, say(*members_[1], "after the create"));
    kill_all();
    for (const std::size_t i : {0, 1}) mend("repair", i);
    Member& first = start(0);
    Member& second = start(1);
    // Two members with new data directories would have formed a group within these 2 s.
    EXPECT_TRUE(second.process.await_event("joined", Duration(2000)).is_null());
    EXPECT_TRUE(first.process.await_event("joined", Duration(1)).is_null());

    // Recover the only intact member. It continues alone, and the others join it.
    const std::string said = mend("recover", 2, {"--yes"});
    EXPECT_NE(said.find("end of the log will now count as committed"), std::string::npos) << said;
    Member& left = start(2);
    EXPECT_FALSE(left.process.await_event("leader_elected").is_null());
    EXPECT_EQ(await_data(first, "/limit", "40"), "40");
    EXPECT_EQ(await_data(second, "/limit", "40"), "40");
    // The group tolerates one failure again.
    await_one_to_spare(left);
    left.process.kill();
    EXPECT_GT(say(first, "without it"), 0u);
}

TEST_F(DataDirectory, StatusOfASurvivorWithoutAQuorumGivesTheNextStep) {
    start_with_data();
    const Ended healthy = run({"status", "--connect", members_[0]->endpoint});
    EXPECT_EQ(healthy.status, 0);
    EXPECT_EQ(healthy.output.find("quorate recover"), std::string::npos) << healthy.output;
    kill_all();
    await_advice(start(0), "quorate recover");
    recover_from(0);
    expect_history({"/before"});
}

TEST_F(DataDirectory, UnrepairedMembersExitWhenTheyMeetTheRecoveredGroup) {
    start_whole_group();
    await_stored(0, say(*members_[0], "before"));
    for (const std::size_t i : {1, 2}) await_stored(i, say(*members_[i], "before"));
    kill_all();
    mend("recover", 0, {"--yes"});
    Member& recovered = start(0);
    EXPECT_FALSE(recovered.process.await_event("leader_elected").is_null());
    for (const std::size_t i : {1, 2}) start(i);
    for (const std::size_t i : {1, 2}) {
        EXPECT_EQ(members_[i]->process.await_exit(), 77);
        EXPECT_GT(inspected(i)["last_index"], 3);
    }
    EXPECT_GT(say(recovered, "after"), 0u);
}

TEST_F(DataDirectory, recover_reverts_an_election_timeout_that_retime_had_shortened) {
    start_whole_group();
    ASSERT_EQ(members_[0]->ask("retime 40 140 900 5000")["ok"], true);
    await_stored(0, say(*members_[0], "after the retime"));
    kill_all();
    mend("recover", 0, {"--yes"});
    Member& left = start(0);
    EXPECT_FALSE(left.process.await_event("leader_elected").is_null());
    EXPECT_EQ(left.status()["timing"]["election_min_ms"], 150);
}

TEST_F(DataDirectory, recover_requires_confirmation_and_a_stopped_member) {
    start_whole_group();
    say(*members_[0], "before");
    EXPECT_EQ(run({"recover", "--data-dir", directory(0), "--yes"}).status, 73) << "it runs";
    kill_all();
    const Json before = inspected(0);
    const Ended asked = run({"recover", "--data-dir", directory(0)});
    EXPECT_EQ(asked.status, 64);
    EXPECT_EQ(inspected(0), before);
}

TEST_F(DataDirectory, recover_can_be_repeated_after_power_loss) {
    start_with_data();
    const std::uint64_t index = say(*members_[0], "before");
    await_stored(0, index);
    kill_all();
    mend("recover", 0, {"--yes"});
    // Simulate power loss before the last two files were moved into place.
    const fs::path whole(directory(0));
    const fs::path rest = whole / "beginning-in-place";
    fs::create_directory(rest);
    for (const auto& file : fs::directory_iterator(whole)) {
        const std::string name = file.path().filename();
        if (name == "member" || name.starts_with("state-")) fs::rename(file, rest / name);
    }
    const Ended refused = run(member_arguments("m0", options(0)));
    EXPECT_EQ(refused.status, 73);
    expect_text(refused.errors, {"run `quorate recover --yes`"});
    mend("recover", 0, {"--yes"});
    EXPECT_GE(inspected(0)["last_index"], index);
    members_[1].reset();
    members_[2].reset();
    EXPECT_FALSE(start(0).process.await_event("leader_elected").is_null());
    expect_history({"/before"});
}

TEST_F(DataDirectory, copy_from_an_earlier_run_is_refused) {
    start_whole_group();
    say(*members_[0], "before");
    stop(0);
    const fs::path copy = folder_ / "copy";
    fs::copy(directory(0), copy);
    start(0);
    stop(0);
    start(0);
    put(*members_[0], "/later");
    stop(0);

    fs::remove_all(directory(0));
    fs::rename(copy, directory(0));
    Member& old = start(0);
    EXPECT_EQ(old.process.await_exit(), 77);
    const std::string why = old.process.errors();
    expect_text(why, {"an outdated copy", "have a leader, run `quorate repair`"});
    mend("repair", 0);
    start(0);
    expect_history({"/later"});
}

TEST_F(DataDirectory, outdated_copy_taken_while_running_is_refused) {
    start_whole_group();
    std::size_t leader = 0;
    while (leader < 2 && members_[leader]->status()["state"] != "leader") ++leader;
    const std::size_t one = (leader + 1) % 3;
    Member& other = *members_[(leader + 2) % 3];
    say(other, "before");
    const fs::path copy = folder_ / "copy";
    for (int i = 0; i < 100; ++i) other.write_command("send-ordered load");
    fs::copy(directory(one), copy);
    // With the other follower stopped, a commit needs this member's disk.
    other.process.send_signal(SIGSTOP);
    say(*members_[one], "later");
    other.process.send_signal(SIGCONT);
    await_one_to_spare(*members_[leader]);
    members_[one]->process.kill();
    fs::remove_all(directory(one));
    fs::rename(copy, directory(one));

    // The member has acknowledged entries that the copy lacks.
    inspected(one);
    Member& old = start(one);
    EXPECT_EQ(old.process.await_exit(), 77);
    const std::string why = old.process.errors();
    EXPECT_NE(why.find("an outdated copy"), std::string::npos) << why;
    mend("repair", one);
    EXPECT_GT(say(start(one), "back"), 0u);
}

/// Enters a private mount namespace. Returns false if that is not permitted.
bool mount_for_itself() {
    return unshare(CLONE_NEWNS) == 0 &&
           mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0;
}
/// Mounts a private 40 MiB tmpfs at `path`. Returns false on failure.
bool mount_small(const std::string& path) {
    return mount_for_itself() && mount("quorate-test", path.c_str(), "tmpfs", 0, "size=40m") == 0;
}

TEST_F(DataDirectory, repair_and_recover_keep_unrelated_files) {
    start_whole_group();
    say(*members_[0], "before");
    const fs::path volume = directory(0);
    fs::create_directory(volume / "lost+found");
    std::ofstream(volume / "new-plan") << "of the user";
    const auto others_files_are_there = [&] {
        return fs::exists(volume / "lost+found") && fs::exists(volume / "new-plan");
    };
    stop(0);
    mend("repair", 0);
    EXPECT_TRUE(others_files_are_there());
    const std::uint64_t index = say(start(0), "after");
    EXPECT_GT(index, 0u);
    await_stored(0, index);
    kill_all();
    mend("recover", 0, {"--yes"});
    EXPECT_TRUE(others_files_are_there());
    members_[1].reset();
    members_[2].reset();
    EXPECT_FALSE(start(0).process.await_event("leader_elected").is_null());
    EXPECT_TRUE(others_files_are_there());
}

TEST_F(DataDirectory, repair_and_recover_change_nothing_if_a_file_cannot_be_moved) {
    start_whole_group();
    const std::uint64_t index = say(*members_[0], "before");
    stop(0);
    const Json before = inspected(0);
    const std::string state = before["files"].back()["name"];
    const std::string pinned = directory(0) + '/' + state;
    if (!mount_for_itself() ||
        mount(pinned.c_str(), pinned.c_str(), nullptr, MS_BIND, nullptr) != 0) {
        GTEST_SKIP() << "nothing can be mounted here: " << std::strerror(errno);
    }
    for (const Arguments& how : {Arguments{"repair"}, Arguments{"recover", "--yes"}}) {
        Arguments arguments = how;
        arguments.insert(arguments.end(), {"--data-dir", directory(0)});
        const Ended refused = run(arguments);
        EXPECT_EQ(refused.status, 73) << refused.output;
        EXPECT_NE(refused.errors.find(state), std::string::npos) << refused.errors;
        EXPECT_EQ(inspected(0), before);
    }
    EXPECT_EQ(umount(pinned.c_str()), 0);
    EXPECT_GT(say(start(0), "after"), index);
}

TEST_F(DataDirectory, that_is_full_stalls_only_its_own_member_until_space_is_freed) {
    fs::create_directories(directory(2));
    if (!mount_small(directory(2))) {
        GTEST_SKIP() << "no file system can be mounted here: " << std::strerror(errno);
    }
    const Arguments telling{"--log", "group=error"};
    start_whole_group(telling);
    say(*members_[0], "before");
    const std::string ballast = directory(2) + "/ballast";
    {
        std::ofstream file(ballast, std::ios::binary);
        const std::string piece(64 << 10, 'x');
        while (file.write(piece.data(), piece.size()).flush()) {
        }
    }
    // Write more than the preallocated log segment holds.
    const std::string long_text(60'000, 'x');
    for (int i = 0; i < 300; ++i) say(*members_[0], long_text);
    EXPECT_TRUE(members_[2]->process.await_error("the disk is full"));
    EXPECT_GT(say(*members_[1], "the others go on"), 0u);

    fs::remove(ballast);
    EXPECT_TRUE(members_[2]->process.await_error("the data directory is writable again"));
    const std::uint64_t index = say(*members_[2], "here again");
    stop(2);
    EXPECT_GE(inspected(2)["last_index"], index);
    EXPECT_EQ(umount(directory(2).c_str()), 0);
}

TEST_F(DataDirectory, action_performed_with_a_full_disk_is_not_rescheduled_after_a_restart) {
    fs::create_directories(directory(2));
    if (!mount_small(directory(2)))
        GTEST_SKIP() << "cannot mount a tmpfs: " << std::strerror(errno);
    const Arguments options{"--log", "group=info", "--clock", "monotonic"};
    start_whole_group(options);
    const Json action = members_[0]->ask("request-action consensus 5000 20000 trip");
    ASSERT_EQ(action["ok"], true) << action;
    for (auto& member : members_) {
        member->process.await_event("vote_requested");
        member->write_command("vote " + action["poll"].get<std::string>() + " yes");
    }
    ASSERT_EQ(members_[2]->process.await_event("vote_result")["outcome"], "yes");
    const std::string ballast = directory(2) + "/ballast";
    const std::string text(60'000, 'x');
    for (std::ofstream file(ballast); file << text << std::flush;) {
    }
    // Stop sending once the disk is full, which must happen before the action is due.
    for (int i = 0; i < 300 && !members_[2]->process.await_error("the disk is full", {}); ++i)
        say(*members_[0], text);
    ASSERT_TRUE(members_[2]->process.await_error("the disk is full"));
    // Read the member's output, or it would block there and dispatch the action too late.
    members_[2]->process.await_event("action_due", long_patience);
    ASSERT_TRUE(members_[2]->process.await_error("performed the action"));
    stop(2);
    fs::remove(ballast);
    EXPECT_TRUE(start(2, options).process.await_error("not arming the action"));
    stop(2);
    EXPECT_EQ(umount(directory(2).c_str()), 0);
}

TEST_F(DataDirectory, member_exits_with_an_error_on_a_read_only_file_system) {
    fs::create_directories(directory(0));
    if (!mount_small(directory(0)) ||
        mount(nullptr, directory(0).c_str(), nullptr, MS_REMOUNT | MS_RDONLY, nullptr) != 0) {
        GTEST_SKIP() << "no file system can be mounted here: " << std::strerror(errno);
    }
    const Ended refused = run(member_arguments("m0", options(0)));
    EXPECT_EQ(refused.status, 73);
    EXPECT_NE(refused.errors.find("Read-only"), std::string::npos) << refused.errors;
    EXPECT_EQ(umount(directory(0).c_str()), 0);
}

}  // namespace
}  // namespace quorate::blackbox
