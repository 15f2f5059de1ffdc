// quorate backup, restore and inspect with running members.
#include <atomic>
#include <thread>

#include "durable_members.h"

namespace quorate::blackbox {
namespace {

class BackupCommands : public Durable {
protected:
    Json back_up(std::size_t i) const {
        const Ended ended =
            run({"backup", "--data-dir", directory(i), "--output", file_, "--json"});
        EXPECT_EQ(ended.status, 0) << ended.errors;
        EXPECT_EQ(ended.errors, "");
        return Json::parse(ended.output, nullptr, false);
    }
    static void expect_failure(const Arguments& arguments, int status, const std::string& part) {
        const Ended ended = run(arguments);
        EXPECT_EQ(ended.status, status) << ended.errors;
        expect_text(ended.errors, {part});
    }

    const std::string file_ = folder_ / "backup";
};

TEST_F(BackupCommands, RunADrillBesideThePlantAndRestoreAfterLosingAllMachines) {
    start_with_data();
    put(*members_[1], "/last");
    EXPECT_EQ(back_up(1)["member"], "m1");
    put(*members_[1], "/after");
    const Ended described = run({"inspect", "--input", file_});
    expect_text(described.output, {"intact", "from m1", "test.A, size 3"});
    EXPECT_EQ(run({"inspect", "--data-dir", file_}).output, described.output);

    const std::string copy = folder_ / "drill";
    ASSERT_EQ(
        run({"restore", "--input", file_, "--data-dir", copy, "--group", "test.drill"}).status, 0);
    {
        // Even the plant's own seeds and a member's name must not bring the two together.
        Process drill({"member", "--group", "test.drill", "--name", "m1", "--json", "--beacon",
                       "off", "--size", "3", "--data-dir", copy, "--seed", members_[0]->endpoint,
                       "--seed", members_[1]->endpoint});
        ASSERT_FALSE(drill.await_event("leader_elected").is_null());
        drill.write_line("create /drill kept");
        EXPECT_EQ(drill.await_event("reply")["ok"], true);
        drill.write_line("get /last");
        EXPECT_EQ(drill.await_event("reply")["data"], "kept");
        expect_history({"/before", "/last", "/after"}, {"/drill"});
        await_one_to_spare(*members_[0]);
    }

    for (std::size_t i = 0; i < members_.size(); ++i) {
        members_[i].reset();
        std::filesystem::remove_all(directory(i));
    }
    mend("restore", 0, {"--input", file_});
    start_all();
    await_one_to_spare(*members_[0]);
    expect_history({"/before", "/last"}, {"/after", "/drill"});
}

TEST_F(BackupCommands, ContainEveryAcknowledgedWriteWhileTheMemberCompacts) {
    members_.resize(1);
    Member& member = start(0, {"--kept-entries", "1000", "--kept-bytes", "1048576"});
    put(member, "/load");
    std::atomic<std::uint64_t> acknowledged = say(member, "first");
    const std::jthread load([&](const std::stop_token& stop) {
        const std::string set = "set /load " + std::string(60'000, 'x');
        while (!stop.stop_requested()) {
            for (int i = 0; i < 4; ++i) member.write_command(set);
            acknowledged = say(member, "written");
        }
    });
    for (int i = 0; i < 5; ++i) {
        std::filesystem::remove(file_);
        const std::uint64_t before = acknowledged;
        EXPECT_GE(back_up(0)["last_index"], before);
        EXPECT_EQ(run({"inspect", "--input", file_}).status, 0);
    }
}

TEST_F(BackupCommands, ReportBadArgumentsAndLeaveNothingBehind) {
    members_.resize(1);
    put(start(0), "/before");
    stop(0);
    const std::string absent = folder_ / "absent";
    expect_failure({"backup", "--data-dir", directory(0)}, 64, "--output is required");
    expect_failure({"backup", "--data-dir", absent, "--output", file_}, 73, absent);
    expect_failure({"backup", "--data-dir", folder_, "--output", file_}, 73, "no member data");
    expect_failure({"backup", "--data-dir", directory(0), "--output", absent + "/b"}, 73, absent);
    expect_failure({"restore", "--data-dir", absent}, 64, "--input is required");
    expect_failure({"restore", "--data-dir", absent, "--input", file_}, 73, file_);
    expect_failure({"restore", "--data-dir", absent, "--input", directory(0)}, 73, "regular file");
    expect_failure({"inspect", "--input", directory(0) + "/member"}, 73, "not a file of");
    expect_failure({"inspect", "--input", file_, "--data-dir", directory(0)}, 64, "--input");

    // A limit on the file size stands in for a full disk.
    const auto run_without_space = [](Arguments arguments) {
        arguments.insert(arguments.begin(),
                         {"-c", R"(ulimit -f 0; exec "$0" "$@")", QUORATE_EXECUTABLE});
        Process process(Process::Program{.path = "/bin/sh", .arguments = arguments});
        EXPECT_EQ(process.await_exit(), 73);
        expect_text(process.errors(), {"cannot write"});
    };
    run_without_space({"backup", "--data-dir", directory(0), "--output", file_});
    EXPECT_EQ(std::distance(std::filesystem::directory_iterator(folder_), {}), 1);
    back_up(0);
    run_without_space({"restore", "--data-dir", absent, "--input", file_});
    expect_failure({"restore", "--data-dir", absent, "--input", file_, "--group", "x"}, 64,
                   "TYPE.INSTANCE");
    EXPECT_FALSE(std::filesystem::exists(absent));
    std::filesystem::create_directories(absent + "/test.A");
    expect_failure({"restore", "--data-dir", absent, "--input", file_}, 73, absent + "/test.A");
}

}  // namespace
}  // namespace quorate::blackbox
