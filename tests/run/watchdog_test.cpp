// Tests the --alive-within watchdog: which processes may send keepalives, and which sd_notify(3)
// messages it supports.
#include "shell.h"

namespace quorate::blackbox {
namespace {

/// Runs a bash script under `quorate run` with a 400 ms watchdog. In the script, `$member` starts a
/// member of another group.
class Watched {
public:
    explicit Watched(const std::string& script, const std::string& prefix = "")
        : run(shell(
              "export member=\"$quorate member --group other.A --size 1 --beacon off\"; exec " +
              prefix +
              "$quorate run $alone --alive-within 400 --start-within 10000 "
              "--shutdown-within 1000 -- bash -c '" +
              script + "'")) {
        EXPECT_FALSE(program_event(run, "active").is_null());
    }
    bool is_killed() {
        return program_event(run, "ended", Duration(8000))["signal"] == SIGKILL &&
               run.await_error("WATCHDOG=1");
    }
    bool stays_alive() { return program_event(run, "ended", Duration(2500)).is_null(); }

    Process run;
};

const std::string feeds_then_hangs =
    "exec $subject notify 200 WATCHDOG=1 100 WATCHDOG=1 100 WATCHDOG=1 60000";

TEST(RunWatchdog, KillsHungProgramEvenIfItRunsQuorateMemberAsCoprocess) {
    EXPECT_TRUE(Watched("exec 8> >($member); " + feeds_then_hangs).is_killed());
}

TEST(RunWatchdog, KillsControllerThatHangsRightAfterStartingItsCoprocess) {
    EXPECT_TRUE(Watched("$subject notify READY=1; coproc $member; sleep 60; exit").is_killed());
}

TEST(RunWatchdog, KillsHungProgramEvenIfItIsPipedIntoQuorateMember) {
    EXPECT_TRUE(Watched("(" + feeds_then_hangs + ") | $member").is_killed());
}

TEST(RunWatchdog, KillsHungProgramEvenIfItsChildSendsKeepalivesThroughLibsystemd) {
    if (succeeds("$subject daemon; [ $? = 77 ]")) GTEST_SKIP() << "needs libsystemd";
    EXPECT_TRUE(Watched("$subject daemon & " + feeds_then_hangs).is_killed());
}

TEST(RunWatchdog, AcceptsSystemdNotifyFromScriptUntilItHangs) {
    if (!succeeds("command -v systemd-notify")) GTEST_SKIP() << "needs systemd-notify";
    // Only with privileges does systemd-notify send under its parent's process id.
    for (const std::string& prefix : {std::string(), without_capabilities}) {
        if (!succeeds(prefix + "true")) continue;
        Watched script(
            "$member --hold & for i in {1..20}; do systemd-notify WATCHDOG=1; sleep 0.05; done; "
            "echo hangs; wait",
            prefix);
        EXPECT_TRUE(script.is_killed());
        EXPECT_TRUE(script.run.await_error("hangs", Duration(1)));
    }
}

TEST(RunWatchdog, AcceptsKeepalivesFromQuorateMemberForkedByWrapperScript) {
    for (const char* wrapper : {"$member --hold; exit", "sleep 60 | $member; exit"}) {
        Watched script(std::string("$subject notify READY=1 EXTEND_TIMEOUT_USEC=2000000; ") +
                       wrapper);
        EXPECT_TRUE(script.stays_alive()) << wrapper;
    }
}

TEST(RunWatchdog, AcceptsKeepalivesFromLibsystemdChildAfterWrapperSentOneDuringSetup) {
    if (succeeds("$subject daemon; [ $? = 77 ]") || !succeeds("command -v systemd-notify"))
        GTEST_SKIP() << "needs libsystemd and systemd-notify";
    EXPECT_TRUE(Watched("systemd-notify WATCHDOG=1; $subject daemon; exit").stays_alive());
}

TEST(RunWatchdog, AcceptsKeepalivesFromChildDeclaredAsMainpid) {
    if (!succeeds("command -v systemd-notify")) GTEST_SKIP() << "needs systemd-notify";
    for (const std::string& prefix : {std::string(), without_capabilities}) {
        if (!succeeds(prefix + "true")) continue;
        Watched script(
            "$subject notify $(printf \"WATCHDOG=1 50 %.0s\" {1..600}) & sleep 0.3; "
            "systemd-notify WATCHDOG=1 EXTEND_TIMEOUT_USEC=1500000; systemd-notify --pid=$!; wait",
            prefix);
        EXPECT_TRUE(script.stays_alive()) << prefix;
    }
}

TEST(RunWatchdog, AcceptsKeepalivesFromChildEvenIfWrappersLastKeepaliveIsReadLate) {
    if (!succeeds("command -v systemd-notify")) GTEST_SKIP() << "needs systemd-notify";
    Process run(
        shell("exec $quorate run $long_lease --alive-within 800 --start-within 10000 -- bash -c '"
              "kill -STOP $PPID; systemd-notify --no-block WATCHDOG=1; "
              "$subject notify $(printf \"WATCHDOG=1 50 %.0s\" {1..600}) & "
              "sleep 0.1; kill -CONT $PPID; sleep 1.5; echo survived; wait'"));
    EXPECT_TRUE(run.await_error("survived"));
}

TEST(RunWatchdog, HonorsWatchdogUsecAndExtendTimeoutUsec) {
    for (const std::string message : {"WATCHDOG_USEC=1500000", "EXTEND_TIMEOUT_USEC=1500000"}) {
        Watched script("$subject notify READY=1 " + message + " 800; echo survived; sleep 60");
        EXPECT_TRUE(script.is_killed()) << message;
        EXPECT_TRUE(script.run.await_error("survived", Duration(1))) << message;
    }
}

TEST(RunWatchdog, ZeroOrInfiniteIntervalDisablesTimeoutButNotExplicitTrigger) {
    for (const std::string interval : {"0", "18446744073709551615"}) {
        Watched script("$subject notify READY=1 WATCHDOG_USEC=" + interval +
                       " 800; echo survived; $subject notify WATCHDOG=trigger WATCHDOG=1 60000");
        EXPECT_TRUE(script.is_killed()) << interval;
        EXPECT_TRUE(script.run.await_error("survived", Duration(1))) << interval;
    }
}

TEST(RunWatchdog, IgnoresInvalidTimeoutValues) {
    EXPECT_TRUE(Watched("$subject notify READY=1 WATCHDOG_USEC= WATCHDOG_USEC=-1 WATCHDOG_USEC=0s "
                        "EXTEND_TIMEOUT_USEC=99999999999999999999 60000")
                    .is_killed());
}

TEST(RunWatchdog, ExtendTimeoutUsecExtendsTheShutdownTimeout) {
    Watched script(
        "stop() { $subject notify EXTEND_TIMEOUT_USEC=10000000 1300; exit 7; }; trap stop TERM; "
        "sleep 60 & echo ready; wait");
    ASSERT_TRUE(script.run.await_error("ready"));
    script.run.send_signal(SIGTERM);
    EXPECT_EQ(program_event(script.run, "ended")["status"], 7);
}

}  // namespace
}  // namespace quorate::blackbox
