// Tests that the --on-standby hook cleans up after a crash, and that `quorate run` works as PID 1
// or as the parent of unrelated processes.
#include <sstream>

#include "shell.h"

namespace quorate::blackbox {
namespace {

std::vector<pid_t> children_of(pid_t parent) {
    std::vector<pid_t> all;
    for (const auto& entry : std::filesystem::directory_iterator("/proc")) {
        const std::string stat = contents_of(entry.path() / "stat");
        char state = 0;
        pid_t its_parent = 0;
        std::istringstream(stat.substr(stat.rfind(')') + 1)) >> state >> its_parent;
        if (its_parent == parent) all.push_back(std::stoi(stat));
    }
    return all;
}

/// A file simulates a floating IP address: --on-active creates it, and --on-standby removes it.
/// Like `ip address del`, the removal fails if the address is missing.
class RunCleanUp : public testing::Test {
protected:
    RunCleanUp() {
        std::ofstream(config_) << "group = test.A\nbeacon = off\njson = true\non-active = touch "
                               << address_ << "\non-standby = rm " << address_ << '\n';
    }
    void kill_member_and_guard() const {
        Process run(shell("exec $quorate run --config " + config_ + " $alone -- sleep 60"));
        const pid_t guard = getsid(program_event(run, "active")["pid"]);
        ASSERT_GT(guard, 0);
        run.send_signal(SIGSTOP);
        kill(guard, SIGKILL);
        run.kill();
        EXPECT_EQ(run.errors().find("command failed"), std::string::npos) << "at start it may fail";
        ASSERT_TRUE(std::filesystem::exists(address_));
    }

    const Scratch scratch_;
    const std::string config_ = scratch_.path + "/pump.conf";
    const std::string address_ = scratch_.path + "/address";
};

TEST_F(RunCleanUp, RemovesLeftoverServiceAddressAtStartEvenWithoutQuorum) {
    kill_member_and_guard();
    const Process run(shell("exec $quorate run --config " + config_ + " -- sleep 60"));
    EXPECT_TRUE(eventually([&] { return !std::filesystem::exists(address_); }));
}

TEST_F(RunCleanUp, RemovesLeftoverServiceAddressWhenSystemdUnitStops) {
    kill_member_and_guard();
    const std::string unit = contents_of(RUN_UNIT);
    const std::string key = "\nExecStopPost=-";
    ASSERT_NE(unit.find(key), std::string::npos);
    std::string command = unit.substr(unit.find(key) + key.size());
    command.resize(command.find('\n'));
    const std::string path = "/etc/quorate/%i.conf";
    command.replace(command.find(path), path.size(), config_);
    EXPECT_TRUE(succeeds("$" + command));
    EXPECT_FALSE(std::filesystem::exists(address_));
    EXPECT_TRUE(succeeds("$" + command)) << "after a clean stop, there is nothing to remove";
}

TEST_F(RunCleanUp, CleanUpOptionIsRejectedInConfigurationFile) {
    std::ofstream(config_, std::ios::app) << "clean-up = true\n";
    const Ended ended = run({"run", "--config", config_, "--", "true"});
    EXPECT_EQ(ended.status, 64);
    EXPECT_NE(ended.errors.find("only on the command line"), std::string::npos) << ended.errors;
}

TEST(RunAsInit, ReapsOrphansAndStopsOnSigquit) {
    const std::string container = "exec unshare --pid --fork --kill-child --mount-proc ";
    if (!succeeds(container + "true")) GTEST_SKIP() << "needs root";
    for (const std::string command : {"run $alone -- sleep 60", "member $alone"}) {
        Process unshare(shell(container + "$quorate " + command));
        const bool runs = command.starts_with("run");
        ASSERT_FALSE(unshare.await_event(runs ? "program" : "joined").is_null());
        const pid_t init = children_of(unshare.threads("unshare").at(0)).at(0);
        ASSERT_TRUE(succeeds("for i in $(seq 40); do nsenter --pid --target " +
                             std::to_string(init) + " sh -c 'sleep 0.02 &' || exit; done"));
        EXPECT_TRUE(eventually([&] { return children_of(init).size() == (runs ? 1 : 0); }));
        kill(init, SIGQUIT);
        EXPECT_EQ(unshare.await_exit(), 0);
    }
}

TEST(RunAsSubreaper, ReapsChildrenInheritedAcrossExec) {
    Process run(shell("sleep 60 & exec $quorate run $alone -- sleep 60"));
    const pid_t guard = getsid(program_event(run, "active")["pid"]);
    const pid_t member = run.threads("quorate").at(0);
    std::vector<pid_t> others = children_of(member);
    std::erase(others, guard);
    ASSERT_EQ(others.size(), 1U);
    kill(others.front(), SIGKILL);
    EXPECT_TRUE(eventually([&] { return children_of(member) == std::vector{guard}; }));
}

TEST(RunAsSubreaper, DoesNotKillUnrelatedOrphanWhenGuardProcessDies) {
    Process run(shell("(sleep 60 & wait) & exec $quorate run $alone -- sleep 60"));
    const pid_t guard = getsid(program_event(run, "active")["pid"]);
    ASSERT_GT(guard, 0);
    std::vector<pid_t> others = children_of(run.threads("quorate").at(0));
    std::erase(others, guard);
    const pid_t orphan = children_of(others.at(0)).at(0);
    kill(others.at(0), SIGKILL);
    // Give the member time to find the orphan. It scans every 100 ms, but emits no event.
    ASSERT_TRUE(run.await_event("program", Duration(500)).is_null());
    kill(guard, SIGKILL);
    ASSERT_FALSE(program_event(run, "active").is_null());
    EXPECT_EQ(kill(orphan, SIGKILL), 0);
}

}  // namespace
}  // namespace quorate::blackbox
