// Tests how `quorate run` stops its program gracefully, and which signals it sends.
#include "pair.h"

namespace quorate::blackbox {
namespace {

/// The program's shutdown and its --on-standby hook each take longer than the lease duration.
class PlannedStop : public StandbyPair {
protected:
    static constexpr const char* slow_program =
        R"(trap 'sleep 1; echo "$name down" >>$dir/log; exit' TERM
           echo "$name up" >>$dir/log; tail -f /dev/null & wait)";
    static constexpr const char* slow_hook =
        R"(--on-standby '[ ! -e $dir/log ] || { sleep 1; echo "$name cleaned" >>$dir/log; }')";

    void expect_orderly(const std::function<void()>& cause) {
        start_pair(slow_hook, "", slow_program);
        cause();
        EXPECT_EQ(log_until("bert up"), "anna up\nanna down\nanna cleaned\nbert up\n");
    }
};

TEST_F(PlannedStop, WaitsForProgramAndHookInSwitchover) {
    expect_orderly([&] { EXPECT_EQ(command({"switchover"}).status, 0); });
}

TEST_F(PlannedStop, WaitsForProgramAndHookAfterSigterm) {
    expect_orderly([&] { member("anna").send_signal(SIGTERM); });
}

TEST_F(PlannedStop, WaitsForProgramAndHookWhenPreempted) {
    expect_orderly([&] { start("bert", "--priority 2"); });
}

TEST_F(PlannedStop, WaitsForWarmProgramToReadItsStandbyNotification) {
    start_pair("--warm", "--warm", R"(while read -r word rest <&$QUORATE_FD; do
        echo "$name $word" >>$dir/log; [ $word = standby ] && continue
        until [ -e $dir/free ]; do sleep 0.02; done; done)");
    Process switching({"switchover", "--connect", third()});
    ASSERT_FALSE(member("anna").await_event("hand_over").is_null());
    EXPECT_FALSE(member("anna").await_error("did not read", Duration(1000)));
    touch("free");
    ASSERT_EQ(switching.await_exit(), 0);
    EXPECT_TRUE(log_until("bert active").ends_with("anna standby\nbert active\n"));
    EXPECT_EQ(listed("anna")["restarts"], 0);
    EXPECT_FALSE(member("anna").await_error("did not read", Duration(1)));
}

TEST_F(PlannedStop, KillsProgramIfLeaseIsLostDuringShutdown) {
    start_pair("--shutdown-within 60000", "",
               R"(exec 9>$dir/output; flock -n 9 || echo "$name overlaps" >>$dir/log
                  trap 'echo "$name stops" >>$dir/log' TERM
                  echo "$name up" >>$dir/log; while :; do sleep 0.05; done)");
    member("anna").send_signal(SIGTERM);
    log_until("anna stops");
    member("anna").send_signal(SIGSTOP);
    EXPECT_EQ(log_until("bert up"), "anna up\nanna stops\nbert up\n");
}

TEST(RunShutdown, KillsProgramThatExceedsTheShutdownTimeout) {
    Process run(
        shell("exec $quorate run $alone --shutdown-within 100 -- sh -c "
              "'trap \"\" TERM; echo listening; sleep 60'"));
    ASSERT_TRUE(run.await_error("listening"));
    run.send_signal(SIGTERM);
    EXPECT_EQ(program_event(run, "ended")["signal"], SIGKILL);
    EXPECT_TRUE(run.await_error("--shutdown-within"));
}

TEST(RunShutdown, SendsSigtermToProcessesThatKillModeSelects) {
    for (const std::string mode : {"group", "main"}) {
        Process run(shell("exec $quorate run $alone --kill-mode " + mode + R"( -- sh -c '
            trap "stopping=yes" TERM
            (trap "echo child got it; exit" TERM; echo listening; while :; do sleep 0.02; done) &
            until [ "$stopping" ]; do sleep 0.02; done
            [ $0 = group ] && wait $! || sleep 0.5
            exit 7' )" + mode));
        ASSERT_TRUE(run.await_error("listening"));
        run.send_signal(SIGTERM);
        EXPECT_EQ(program_event(run, "ended")["status"], 7);
        EXPECT_EQ(run.await_exit(), 0);
        EXPECT_EQ(run.errors().find("child got it") != std::string::npos, mode == "group");
    }
}

TEST(RunHooks, AreLimitedByHookTimeout) {
    Process run(
        shell("exec $quorate run $alone --hook-timeout 100 --on-active 'sleep 60' -- true"));
    EXPECT_TRUE(run.await_error("--on-active command failed to finish within 100 ms"));
}

TEST(RunOnce, ExitsWithProgramsStatus) {
    const std::pair<const char*, int> all[] = {
        {"-- true", 0}, {"-- sh -c 'exit 42'", 42}, {"--warm -- sh -c 'kill -9 $$'", 137}};
    for (const auto& [rest, status] : all)
        EXPECT_EQ(
            Process(shell(std::string("exec $quorate run $alone --once ") + rest)).await_exit(),
            status);
}

TEST(RunSignals, AreForwardedToMainProcessOnly) {
    Process run(shell(R"(exec $quorate run $alone -- sh -c '
        trap "echo first" USR1; trap "echo second" USR2; tail -f /dev/null & echo listening
        while kill -0 $!; do sleep 0.02; done; echo child died')"));
    ASSERT_TRUE(run.await_error("listening"));
    run.send_signal(SIGUSR1);
    EXPECT_TRUE(run.await_error("first"));
    run.send_signal(SIGUSR2);
    EXPECT_TRUE(run.await_error("second"));
    EXPECT_FALSE(run.await_error("child died", Duration(300)));
}

TEST(RunDaemon, WarnsThatADaemonizingProgramMustStayInTheForeground) {
    Process run(shell("exec $quorate run $alone -- sh -c 'setsid sleep 60 &'"));
    EXPECT_TRUE(run.await_error("must stay in the foreground"));
    Process ordinary(shell("exec $quorate run $alone --once --on-active 'sleep 60 &' -- true"));
    EXPECT_EQ(ordinary.await_exit(), 0);
    EXPECT_EQ(ordinary.errors().find("foreground"), std::string::npos);
}

}  // namespace
}  // namespace quorate::blackbox
