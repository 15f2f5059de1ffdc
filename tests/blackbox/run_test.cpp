// `quorate run` runs a program at one member at a time. The programs here are shell scripts. To
// detect an overlap, a script and all its descendants hold a file lock.
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "watch.h"

namespace quorate::blackbox {
namespace {

/// Prints "alone" if it gets the file lock, and "twice" otherwise. It ignores SIGTERM, as does its
/// child, which runs in a separate session.
const char* const stubborn =
    R"(trap '' TERM; exec 9>"$0/output"; flock -n 9 || { echo twice; exit; }
                                setsid sh -c 'echo alone; exec tail -f /dev/null' & wait)";
/// Like `stubborn`, but in a single process group. If both the member and its guard process are
/// stopped, the kernel kills only the program's process group.
const char* const stubborn_group =
    R"(trap '' TERM; exec 9>"$0/output"; flock -n 9 || { echo twice; exit; }
                                      tail -f /dev/null & echo alone; wait)";

/// Returns timing options that give a script at least half a second to stop on a busy machine.
Arguments slow_timing(Arguments more = {}) {
    more.insert(more.begin(), {"--election-min-ms", "1500", "--election-max-ms", "1800",
                               "--peer-timeout-ms", "4000"});
    return more;
}

Json await_program(Process& process, const std::string& state) {
    Json told = process.await(
        [&](const Json& json) { return json["event"] == "program" && json["state"] == state; });
    if (told.is_null()) throw std::runtime_error("the program was never " + state);
    return told;
}

/// Two members that run a program, and a third that doesn't.
class RunPair : public testing::Test {
protected:
    RunPair() { std::filesystem::create_directory(folder_); }
    ~RunPair() override {
        first_.reset();
        second_.reset();
        std::error_code ignored;
        std::filesystem::remove_all(folder_, ignored);
    }

    /// Starts `script` under `quorate run`, with a folder as $0. Its output goes to standard error.
    std::unique_ptr<Process> start(const std::string& script, Arguments more = {}) {
        more.insert(more.end(), {"--seed", third_.endpoint, "--", "sh", "-c", script, folder_});
        Arguments arguments = member_arguments("controller", slow_timing(more));
        arguments[0] = "run";
        return std::make_unique<Process>(arguments);
    }
    /// Starts both members, and waits until the first is active and the group tolerates a failure.
    void start_both(const std::string& script, const Arguments& more = {}) {
        first_ = start(script, more);
        active_ = await_program(*first_, "active");
        second_ = start(script, more);
        ASSERT_FALSE(second_->await([](const Json& json) { return json.value("may_fail", 0) == 1; })
                         .is_null());
    }
    pid_t program() const { return active_["pid"]; }
    void signal_guard(int number) const {
        const pid_t guard = getsid(program());
        ASSERT_GT(guard, 0);
        kill(guard, number);
    }
    /// Expects the second member's program to start only after all of the first's processes ended.
    void expect_taken_over() {
        EXPECT_GT(await_program(*second_, "active")["term"], active_["term"]);
        EXPECT_TRUE(second_->await_error("alone"));
        EXPECT_FALSE(second_->await_error("twice", Duration(1)));
    }
    void expect_taken_over_after(const char* script, const std::function<void()>& fault) {
        start_both(script);
        ASSERT_TRUE(first_->await_error("alone"));
        fault();
        expect_taken_over();
    }

    const std::string folder_ = testing::TempDir() + "quorate-run-" + std::to_string(getpid());
    Member third_{"third", slow_timing()};
    std::unique_ptr<Process> first_;
    std::unique_ptr<Process> second_;
    Json active_;
};

TEST_F(RunPair, descendants_are_killed_when_the_program_dies) {
    expect_taken_over_after(stubborn, [&] { kill(program(), SIGKILL); });
    EXPECT_EQ(await_program(*first_, "ended")["signal"], SIGKILL);
    second_->send_signal(SIGTERM);
    EXPECT_NE(await_program(*first_, "started")["pid"], program()) << "its turn comes again";
    EXPECT_EQ(second_->await_exit(), 0);
}

TEST_F(RunPair, a_program_keeps_running_while_the_timing_changes) {
    start_both(stubborn);
    ASSERT_TRUE(first_->await_error("alone"));
    // The second retime makes the lease shorter than the time that the first retime gives the
    // program to stop.
    ASSERT_EQ(third_.ask("retime 100 4000 4500 9000")["ok"], true);
    // Waiting out the old lease takes 4 s of the request's 5 s timeout, so a retry may be needed.
    Json faster = third_.ask("retime 50 1000 1300 4000");
    if (faster.value("error", "") == "unknown_outcome")
        faster = third_.ask("retime 50 1000 1300 4000");
    ASSERT_EQ(faster["ok"], true) << faster;
    EXPECT_EQ(kill(program(), 0), 0);
    first_->send_signal(SIGSTOP);
    expect_taken_over();
}

TEST_F(RunPair, a_program_keeps_running_when_the_new_heartbeat_interval_exceeds_the_old_lease) {
    start_both(stubborn, {"--stop-within", "850"});
    ASSERT_EQ(third_.ask("retime 5000 7000 8000 20000")["ok"], true);
    EXPECT_EQ(first_->await_event("program", Duration(2000)), nullptr);
}

TEST_F(RunPair, fails_over_when_the_member_is_killed) {
    expect_taken_over_after(stubborn, [&] { first_->send_signal(SIGKILL); });
}

TEST_F(RunPair, fails_over_when_the_member_gets_sigstop) {
    expect_taken_over_after(stubborn, [&] { first_->send_signal(SIGSTOP); });
}

TEST_F(RunPair, hands_over_when_the_member_gets_sigterm) {
    expect_taken_over_after(stubborn, [&] { first_->send_signal(SIGTERM); });
    EXPECT_EQ(first_->await_exit(), 0);
}

TEST_F(RunPair, fails_over_when_the_guard_process_is_killed) {
    expect_taken_over_after(stubborn, [&] { signal_guard(SIGKILL); });
    second_->send_signal(SIGTERM);
    await_program(*first_, "active");  // the member has started a new guard process
}

TEST_F(RunPair, fails_over_when_member_and_guard_get_sigstop) {
    expect_taken_over_after(stubborn_group, [&] {
        first_->send_signal(SIGSTOP);
        signal_guard(SIGSTOP);
    });
}

TEST_F(RunPair, a_preferred_member_waits_until_the_active_program_has_exited) {
    first_ = start(stubborn);
    active_ = await_program(*first_, "active");
    ASSERT_TRUE(first_->await_error("alone"));
    second_ = start(stubborn, {"--priority", "2"});
    expect_taken_over();
}

TEST_F(RunPair, a_successor_reads_the_acknowledged_write_of_its_predecessor) {
    start_both("q='" QUORATE_EXECUTABLE R"('; at="--connect $QUORATE_ENDPOINT"
        echo "$QUORATE_GROUP $QUORATE_EPOCH $QUORATE_TERM found $("$q" registry get /setpoint $at)."
        trap '"$q" registry create /setpoint 0.8 $at; exit 3' USR1; echo ready; tail -f /dev/null & wait)");
    ASSERT_TRUE(first_->await_error("ready"));
    kill(program(), SIGUSR1);
    EXPECT_EQ(await_program(*first_, "ended")["status"], 3);
    const Json next = await_program(*second_, "active");
    EXPECT_TRUE(second_->await_error("test.A " + next["epoch"].dump() + ' ' + next["term"].dump() +
                                     " found 0.8."));
}

TEST_F(RunPair, a_warm_standby_program_becomes_active_without_being_restarted) {
    start_both(R"(while read -r line <&$QUORATE_FD; do echo "$line"; done)",
               {"--warm", "--stop-within", "850"});
    EXPECT_TRUE(second_->await_error("standby\n"));
    first_->send_signal(SIGSTOP);
    await_program(*second_, "active");
    EXPECT_TRUE(first_->await_error("active " + active_["epoch"].dump() + ' ' +
                                    active_["term"].dump() + "\nstandby\n"));
    first_->send_signal(SIGCONT);
    second_->send_signal(SIGTERM);
    EXPECT_EQ(await_program(*first_, "active")["pid"], program());
}

TEST_F(RunPair, a_warm_program_that_does_not_read_its_standby_notification_is_killed) {
    start_both(
        std::string("until read -r word rest <&$QUORATE_FD; [ $word = active ]; do :; done; ") +
            stubborn,
        {"--warm"});
    ASSERT_TRUE(first_->await_error("alone"));
    first_->send_signal(SIGSTOP);
    expect_taken_over();
}

TEST_F(RunPair, a_program_that_stops_feeding_the_watchdog_is_killed) {
    std::ofstream(folder_ + "/acts").close();
    start_both("exec '" QUORATE_EXECUTABLE "' bench --worker controller $0/acts 0",
               {"--alive-within", "500", "--start-within", "10000"});
    EXPECT_TRUE(first_->await_event("program", Duration(1500)).is_null()) << "it shows life";
    kill(program(), SIGSTOP);
    EXPECT_EQ(await_program(*first_, "ended")["signal"], SIGKILL);
    EXPECT_TRUE(first_->await_error("WATCHDOG=1"));
    await_program(*second_, "active");
}

TEST_F(RunPair, hooks_run_before_and_after_the_program_even_if_the_member_is_killed) {
    first_ = start(
        "trap 'echo ends; exit' TERM; tail -f /dev/null & echo runs; wait",
        {"--on-active", "printf '%s%s\\n' u p", "--on-standby=echo down", "--stop-within", "850"});
    ASSERT_TRUE(first_->await_error("runs"));
    first_->kill();
    EXPECT_EQ(first_->errors(), "down\nup\nruns\nends\ndown\n");
}

TEST_F(RunPair, background_processes_of_a_hook_end_when_a_warm_program_is_demoted) {
    const std::string reads = "cat <&$QUORATE_FD";
    const std::string command =
        "exec 9>" + folder_ + "/output; flock -w 10 9 && echo alone; tail -f /dev/null &";
    first_ = start(reads, {"--warm", "--on-active", command});
    active_ = await_program(*first_, "active");
    second_ = start(reads, {"--warm", "--on-active", command, "--priority", "2"});
    expect_taken_over();
}

TEST_F(RunPair, a_member_takes_no_lease_while_its_hook_runs) {
    // The hook blocks, except at startup, when the folder is still empty.
    first_ =
        start(stubborn, {"--on-standby", "[ -e " + folder_ + "/output ] && tail -f /dev/null"});
    active_ = await_program(*first_, "active");
    ASSERT_TRUE(first_->await_error("alone"));
    second_ = start("true");  // exits at once, so this member keeps giving up the lease
    kill(program(), SIGKILL);
    for (int turn = 0; turn < 4; ++turn) await_program(*second_, "ended");
    EXPECT_FALSE(first_->await_error("--on-standby command failed", Duration(1)))
        << "it was waited for";
}

TEST_F(RunPair, a_guard_process_that_gets_sigstop_during_standby_is_replaced) {
    first_ = start(stubborn);
    await_program(*first_, "active");
    const auto warm = start("cat <&$QUORATE_FD", {"--warm"});
    active_ = await_program(*warm, "started");
    signal_guard(SIGSTOP);
    EXPECT_NE(await_program(*warm, "started")["pid"], program());
}

TEST_F(RunPair, a_failed_on_active_hook_transfers_the_lease) {
    first_ = start("echo started", {"--on-active", "false", "--priority", "9"});
    EXPECT_TRUE(first_->await_error("--on-active command failed"));
    second_ = start(stubborn);
    await_program(*second_, "active");
    EXPECT_FALSE(first_->await_error("started", Duration(1)));
}

TEST(RunUsage, errors_name_the_invalid_or_missing_argument) {
    const std::pair<Arguments, const char*> all[] = {
        {{"true"}, "PROGRAM is missing"},
        {{"--", "/no/such/program"}, "/no/such/program"},
        {{"--role", "witness", "--", "true"}, "--role"},
        {{"--kind", "membership", "--", "true"}, "--kind"},
        {{"--stop-within", "500", "--", "true"}, "--election-min-ms"},
        {{"--start-within", "500", "--", "true"}, "--alive-within"}};
    for (const auto& [more, named] : all) {
        Arguments arguments{"run", "--group", "test.A", "--beacon", "off"};
        arguments.insert(arguments.end(), more.begin(), more.end());
        const Ended ended = run(arguments);
        EXPECT_EQ(ended.status, 64);
        EXPECT_NE(ended.errors.find(named), std::string::npos) << ended.errors;
    }
}

}  // namespace
}  // namespace quorate::blackbox
