// Tests the monitoring of a standby group: program states, switchover history, metrics and hooks.
#include <sys/socket.h>
#include <sys/un.h>

#include "pair.h"

namespace quorate::blackbox {
namespace {

using testing::IsSubstring;
using StandbyStatus = StandbyPair;

TEST_F(StandbyStatus, ShowsCrashingStandbyInStatusMemberListAndMetrics) {
    start("anna", "--warm", warm_controller);
    ASSERT_TRUE(becomes("anna", "active"));
    touch("bert.broken");
    Process& bert = start("bert", "--warm --metrics 127.0.0.1:0", warm_controller);
    const std::string url = bert.await_event("metrics").value("url", "");
    ASSERT_TRUE(eventually([&] { return listed("bert").value("restarts", 0) >= 3; }));
    EXPECT_EQ(listed("bert")["program"], "failed");
    EXPECT_EQ(listed("bert")["last_exit"], "exit status 3");
    EXPECT_FALSE(listed("third").contains("program"));
    // A follower reports may_fail as 0 until it has heard the leader for election_max.
    std::string status;
    std::string metrics;
    EXPECT_TRUE(eventually([&] {
        status = command({"status"}).output;
        metrics = scrape(url);
        return status.find("may_fail     1\n") != std::string::npos &&
               metrics.find(R"(quorate_may_fail{group="test.A"} 1)") != std::string::npos;
    })) << status
        << metrics;
    EXPECT_PRED_FORMAT2(IsSubstring, "redundancy   degraded: no standby is ready\n", status);
    EXPECT_PRED_FORMAT2(IsSubstring, "program      anna: active\n", status);
    EXPECT_PRED_FORMAT2(IsSubstring, "last exit: exit status 3\n", command({"members"}).output);
    for (const char* line : {R"(quorate_program_state{group="test.A",state="failed"} 1)",
                             R"(quorate_program_state{group="test.A",state="ready"} 0)",
                             R"(quorate_program_restarts_total{group="test.A"} )"}) {
        EXPECT_PRED_FORMAT2(IsSubstring, line, metrics);
    }
    remove("bert.broken");
    EXPECT_TRUE(eventually([&] { return redundancy() == "good"; }));
}

TEST_F(StandbyStatus, BacksOffWhileBothProgramsFailAndRecoversAfterRepair) {
    start_pair();
    ASSERT_EQ(command({"switchover"}).status, 0);
    touch("anna.broken");
    touch("bert.broken");
    kill(program_event(member("bert"), "active")["pid"], SIGKILL);
    // The sixth start comes 250 + 250 + 500 + 1000 + 2000 ms after the first.
    std::vector<std::int64_t> starts;
    program_event(member("anna"), "ended");
    while (starts.size() < 6) starts.push_back(program_event(member("anna"), "started")["t_ns"]);
    EXPECT_GT(starts.back() - starts.front(), 3'900'000'000);
    EXPECT_EQ(redundancy(), "down");
    EXPECT_EQ(listed("bert")["program"], "failed");
    EXPECT_EQ(switchover(2), "anna>bert planned");
    EXPECT_EQ(lines_of("history").size(), 6U) << "the crash loop is merged";
    remove("anna.broken");
    EXPECT_TRUE(becomes("anna", "active"));
}

TEST_F(StandbyStatus, RecordsCauseOfEachSwitchover) {
    const std::string watched =
        "while :; do $subject notify WATCHDOG=1; sleep 0.1; [ -e $dir/$name.hangs ] && "
        "rm $dir/$name.hangs && sleep 60; done";
    const std::string options = "--alive-within 1500 --start-within 20000";
    start_pair(options, options, watched);
    EXPECT_EQ(switchover(1), ">anna start");
    kill(program_event(member("anna"), "active")["pid"], SIGSEGV);
    EXPECT_EQ(switchover(2), "anna>bert crash");
    ASSERT_TRUE(becomes("anna", "ready"));
    touch("bert.hangs");
    EXPECT_EQ(switchover(3), "bert>anna hang");
    ASSERT_TRUE(becomes("bert", "ready"));
    member("anna").send_signal(SIGSTOP);
    EXPECT_EQ(switchover(4), "anna>bert partition");
    member("anna").send_signal(SIGCONT);
    EXPECT_TRUE(eventually([&] { return switchover(4) == "anna>bert hang"; }));
    ASSERT_TRUE(eventually([&] { return redundancy() == "good"; }));
    member("bert").send_signal(SIGTERM);
    EXPECT_EQ(switchover(5), "bert>anna planned");
    ASSERT_EQ(member("bert").await_exit(), 0);
    start("bert", options + " --priority 2", watched);
    EXPECT_EQ(switchover(6), "anna>bert preempted");
    ASSERT_TRUE(eventually([&] { return redundancy() == "good"; }));
    member("bert").send_signal(SIGKILL);
    EXPECT_EQ(switchover(7), "bert>anna crash");
    EXPECT_PRED_FORMAT2(IsSubstring, "anna -> bert  crash: signal 11 (Segmentation fault)\n",
                        command({"history"}).output);
}

TEST_F(StandbyStatus, RunsHooksWhenRedundancyIsLostAndRestored) {
    const std::string hook = R"( 'echo "$QUORATE_REDUNDANCY $QUORATE_PROBLEM" >>$dir/log')";
    start_pair("--on-redundancy-lost" + hook + " --on-redundancy-restored" + hook);
    // Give anna time to see full redundancy before bert stops. It checks every 100 ms.
    ASSERT_TRUE(member("anna").await_event("redundancy", Duration(500)).is_null());
    member("bert").send_signal(SIGTERM);
    EXPECT_EQ(member("anna").await_event("redundancy")["state"], "degraded");
    ASSERT_EQ(member("bert").await_exit(), 0);
    start("bert");
    EXPECT_EQ(log_until("good "), "anna up\ndegraded no standby is ready\ngood \n");
}

TEST_F(StandbyStatus, ReportsGoodRedundancyOnlyAfterANewMemberHadTimeToPublishItsState) {
    start("anna");
    ASSERT_TRUE(becomes("anna", "active"));
    const auto started_at = std::chrono::steady_clock::now();
    launch("bert", "member --hold --seed " + third());
    ASSERT_TRUE(eventually([&] { return redundancy() == "good"; }));
    EXPECT_GE(std::chrono::steady_clock::now() - started_at, Duration(1400));
}

/// Acts as systemd: receives the sd_notify messages of `quorate run` on a Unix socket.
class RunAsService : public StandbyPair {
protected:
    void SetUp() override {
        sockaddr_un address{AF_UNIX, {}};
        file("notify").copy(address.sun_path, sizeof address.sun_path - 1);
        ASSERT_EQ(bind(manager_, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    }
    void TearDown() override { close(manager_); }
    Process::Program service(const std::string& arguments) const {
        return shell("NOTIFY_SOCKET=" + file("notify") + " exec $quorate run $alone " + arguments);
    }
    bool receives(const std::string& part) const {
        return eventually([&] {
            std::array<char, 4096> text{};
            return recv(manager_, text.data(), text.size() - 1, 0) > 0 &&
                   std::string(text.data()).find(part) != std::string::npos;
        });
    }

private:
    const int manager_ = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
};

TEST_F(RunAsService, ReportsProgramStateToServiceManager) {
    Process run(service("--hook-timeout 70000 -- sleep 60"));
    EXPECT_TRUE(receives("1 member; program active\n"));
    kill(program_event(run, "active")["pid"], SIGKILL);
    EXPECT_TRUE(receives("program active, 1 restart, last exit: signal 9 (Killed)\n"));
    run.send_signal(SIGTERM);
    EXPECT_TRUE(receives("EXTEND_TIMEOUT_USEC=90000000\n"));
}

TEST_F(RunAsService, ForwardsTheValidUtf8PrefixOfTheProgramsLatestStatusText) {
    const Process run(
        service("--alive-within 60000 -- $subject notify READY=1 "
                "$(seq -f STATUS=%g 1000) 'STATUS=3 bar\xff' 60000"));
    EXPECT_TRUE(receives("; program active; 3 bar\n"));
}

TEST_F(RunAsService, KeepsExtendingTheStopTimeoutUntilTheProgramExits) {
    Process run(
        service(R"(--shutdown-within 60000 -- sh -c 'trap "" TERM; echo trapped; sleep 60')"));
    ASSERT_TRUE(run.await_error("trapped"));
    run.send_signal(SIGTERM);
    for (int i = 0; i < 2; ++i) ASSERT_TRUE(receives("EXTEND_TIMEOUT_USEC=140000000\n"));
}

TEST_F(StandbyStatus, OtherSubcommandsAcceptTheConfigFileOfQuorateRun) {
    start_pair();
    const std::string config = file("pump.conf");
    const std::string options =
        "group = test.A\nbeacon = off\nseed = " + third() +
        "\nwarm = true\non-active = true\nhealth-check = date +%s%N\nhealth-interval = 50\n";
    std::ofstream(config) << options << "listen = " << listed("bert").value("endpoint", "") << '\n';
    EXPECT_PRED_FORMAT2(IsSubstring, "member       bert",
                        run({"status", "--config", config}).output);
    member("bert").send_signal(SIGTERM);
    ASSERT_EQ(member("bert").await_exit(), 0);
    for (Arguments arguments : std::vector<Arguments>{{"status"},
                                                      {"members"},
                                                      {"elections"},
                                                      {"history"},
                                                      {"groups"},
                                                      {"registry", "ls"},
                                                      {"switchover", "--to", "anna"},
                                                      {"maintenance", "off", "anna"},
                                                      {"member", "--group", "other.A"}}) {
        arguments.insert(arguments.end(), {"--config", config});
        const Ended ended = run(arguments);
        EXPECT_EQ(ended.status, 0) << arguments[0] << ": " << ended.errors;
    }
    std::ofstream(config) << options;
    EXPECT_NE(run({"doctor", "--config", config}).status, 64);
    std::ofstream(config) << options << "kill-mode = all\n";
    const Ended invalid = run({"doctor", "--expect", "0", "--config", config});
    EXPECT_EQ(invalid.status, 64);
    EXPECT_PRED_FORMAT2(IsSubstring, "--kill-mode must be one of group, main", invalid.errors);
}

}  // namespace
}  // namespace quorate::blackbox
