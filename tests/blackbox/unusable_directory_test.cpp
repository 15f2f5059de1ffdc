// Members whose data directory is deleted while they run, or whose files they may not open.
#include <linux/capability.h>
#include <sys/prctl.h>

#include "durable_members.h"

namespace quorate::blackbox {
namespace {

namespace fs = std::filesystem;

class UnusableDirectory : public Durable {
protected:
    /// Runs the executable without root's exemption from file modes.
    static Ended run_unprivileged(const Arguments& arguments) {
        Ended ended;
        // The bounding set belongs to a thread, and a child process inherits it.
        std::thread([&] {
            for (const int capability : {CAP_DAC_OVERRIDE, CAP_DAC_READ_SEARCH})
                prctl(PR_CAPBSET_DROP, capability, 0, 0, 0);
            ended = run(arguments);
        }).join();
        return ended;
    }
    static void expect_permission_error(const fs::path& file, const Arguments& arguments) {
        SCOPED_TRACE(arguments.front());
        fs::permissions(file, fs::perms::none);
        const Ended ended = run_unprivileged(arguments);
        fs::permissions(file, fs::perms::owner_read | fs::perms::owner_write);
        EXPECT_EQ(ended.status, 73);
        expect_text(ended.errors, {file, "Permission denied", "chown"});
    }
};

TEST_F(UnusableDirectory, AnIdleLeaderStopsWhenItsDirectoryIsDeleted) {
    start_with_data();
    std::size_t leader = 0;
    for (const auto until = std::chrono::steady_clock::now() + patience;
         members_[leader]->status()["state"] != "leader"; leader = (leader + 1) % 3)
        ASSERT_LT(std::chrono::steady_clock::now(), until) << "there is no leader";
    fs::remove_all(directory(leader));
    EXPECT_EQ(members_[leader]->process.await_event("disk")["state"], "failed");
    expect_exit(leader, 73, {"was deleted"});
    expect_history({"/before"});
    await_one_to_spare(start(leader));
    expect_history({"/before"});
}

TEST_F(UnusableDirectory, AMemberStopsWhenACopyTakesThePlaceOfItsRenamedDirectory) {
    start_with_data();
    const fs::path renamed = folder_ / "renamed";
    fs::rename(directory(2), renamed);
    fs::copy(renamed, directory(2));
    put(*members_[0], "/later");
    expect_exit(2, 73, {"was replaced by a copy", "run `quorate repair`"});
    mend("repair", 2);
    start(2);
    expect_history({"/before", "/later"});
}

TEST_F(UnusableDirectory, ABusyGroupOfOneStopsWhenItsFilesAreMovedAway) {
    members_.resize(1);
    start_with_data();
    const fs::path moved = folder_ / "moved";
    fs::create_directory(moved);
    for (const auto& file : fs::directory_iterator(directory(0)))
        fs::rename(file, moved / file.path().filename());
    std::string acknowledged = "/before";
    const auto until = std::chrono::steady_clock::now() + patience;
    for (int i = 0; std::chrono::steady_clock::now() < until; ++i) {
        const std::string path = "/write-" + std::to_string(i);
        if (members_[0]->ask("create " + path + " kept")["ok"] != true) break;
        acknowledged = path;
    }
    expect_exit(0, 73, {"was deleted or moved", "put the original files back"});
    for (const auto& file : fs::directory_iterator(moved))
        fs::rename(file, directory(0) / file.path().filename());
    start(0);
    expect_history({"/before", acknowledged});
}

TEST_F(UnusableDirectory, AGroupOfOneWhoseDirectoryWasDeletedRestartsFromItsBackup) {
    members_.resize(1);
    start_with_data();
    stop(0);
    const fs::path backup = folder_ / "backup";
    fs::copy(directory(0), backup);
    put(start(0), "/after-the-backup");
    members_[0]->process.send_signal(SIGSTOP);  // so that it creates no file during the removal
    fs::remove_all(directory(0));
    members_[0]->process.send_signal(SIGCONT);
    expect_exit(0, 73, {"restore a backup"});
    fs::copy(backup, directory(0));
    start(0);
    expect_history({"/before"}, {"/after-the-backup"});
}

TEST_F(UnusableDirectory, EveryCommandNamesAMissingPermission) {
    start_with_data();
    stop(2);
    const Json before = inspected(2);
    const fs::path state =
        fs::path(directory(2)) / before["files"].back()["name"].get<std::string>();
    Arguments supervisor = member_arguments("m2", options(2, {"--auto-repair", "--", "/bin/true"}));
    supervisor.front() = "run";
    for (const Arguments& arguments :
         {member_arguments("m2", options(2)), member_arguments("m2", options(2, {"--auto-repair"})),
          supervisor, Arguments{"inspect", "--data-dir", directory(2)},
          Arguments{"recover", "--yes", "--data-dir", directory(2)}})
        expect_permission_error(state, arguments);
    EXPECT_EQ(inspected(2), before);
}

TEST_F(UnusableDirectory, ServeNamesAMissingPermission) {
    const fs::path data = folder_ / "quorate";
    fs::create_directories(data);
    const std::string config = folder_ / "zoo.cfg";
    std::ofstream(config) << "dataDir=" << folder_.string()
                          << "\nclientPortAddress=127.0.0.1\nclientPort=21810\n";
    for (const char* name : {"servers", "member"}) {
        std::ofstream(data / name) << "unread";
        expect_permission_error(data / name, {"serve", "--auto-repair", config});
    }
}

}  // namespace
}  // namespace quorate::blackbox
