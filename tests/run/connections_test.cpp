// Data still queued in a program's TCP sockets is discarded when the lease is lost, but delivered
// after a planned stop.
#include "bench/hosts/network.h"
#include "shell.h"

namespace quorate::blackbox {
namespace {

/// Host 0 runs the controller program under `quorate run`. Host 1 runs two more members and the
/// device, a TCP server that the controller writes to.
class RunConnections : public testing::Test {
protected:
    void SetUp() override {
        if (const auto why = netns::Network::why_not()) GTEST_SKIP() << *why;
        network_.emplace(2);
        device_.emplace(on(1, "$subject device " + network_->address(1)));
        port_ = read_device();
        other_.emplace(on(1, "$quorate member " + options(1, 5600)));
        third_.emplace(on(1, "$quorate member " + options(1, 5601)));
    }
    static bool can_destroy_sockets(const std::string& prefix = "") {
        Process doctor(shell("exec " + prefix + "$quorate doctor $alone"));
        const Json found =
            doctor.await([](const Json& json) { return json["check"] == "tcp_reset"; });
        return found.is_null() || found.dump().find("SOCK_DESTROY") == std::string::npos;
    }

    Process::Program on(std::size_t host, const std::string& command) const {
        return shell("exec ip netns exec " + network_->space(host) + ' ' + command);
    }
    std::string options(std::size_t host, int port) const {
        return "--group test.A --beacon off --json --election-min-ms 800 --election-max-ms 1000 "
               "--size 3 --trust-network --peer-timeout-ms 4000 --seed tcp://" +
               network_->address(1) + ":5600 --listen tcp://" + network_->address(host) + ':' +
               std::to_string(port) + ' ';
    }
    std::string read_device() {
        return device_->await_line([](const std::string&) { return true; }).value_or("nothing");
    }

    /// Starts the controller in a wrapper shell under `quorate run`, and waits until it connects.
    void start(const std::string& then, const std::string& prefix, const std::string& more = "") {
        run_.emplace(on(0, prefix + "$quorate run " + options(0, 5600) + more +
                               " -- sh -c '$subject controller " + network_->address(1) + ' ' +
                               port_ + ' ' + then + " 2>" + log_ + "; exit'"));
        active_ = program_event(*run_, "active");
        ASSERT_FALSE(active_.is_null());
        controller_ = number_after("connected as ");
        ASSERT_GT(controller_, 0);
        // Give the member time to find the connection. It scans every 20 ms, but emits no event.
        ASSERT_TRUE(run_->await_event("program", Duration(300)).is_null());
    }
    int number_after(const std::string& words) const {
        std::string log;
        if (!eventually([&] { return (log = contents_of(log_)).find(words) != std::string::npos; }))
            return 0;
        return std::stoi(log.substr(log.find(words) + words.size()));
    }
    int write() const {
        kill(controller_, SIGUSR1);
        return number_after("wrote ");
    }

    bool await_successor() {
        const auto elected = [&](const Json& json) {
            return json["event"] == "leader_elected" && json["term"] > active_["term"];
        };
        return !other_->await(elected).is_null();
    }

    void expect_discarded(const std::function<void()>& fault = [] {}) {
        ASSERT_FALSE(HasFailure());
        network_->part({{0}, {1}});
        ASSERT_GT(write(), 0);
        fault();
        ASSERT_TRUE(await_successor());
        network_->heal();
        device_->write_line("read");
        EXPECT_EQ(read_device(), "0 bytes, reset");
    }
    /// Expects the device to receive all data written before `stop`. The device reads only after
    /// the hand-over, so most of the data is then still in the sender's socket.
    void expect_delivered(const std::function<void()>& stop) {
        ASSERT_FALSE(HasFailure());
        const int written = write();
        stop();
        ASSERT_TRUE(await_successor());
        device_->write_line("read");
        EXPECT_EQ(read_device(), std::to_string(written) + " bytes, closed");
    }

    const Scratch scratch_;
    const std::string log_ = scratch_.path + "/log";
    std::optional<netns::Network> network_;
    std::optional<Process> device_, other_, third_, run_;
    std::string port_;
    Json active_;
    pid_t controller_ = 0;
};

TEST_F(RunConnections, DiscardsQueuedDataAfterPartitionWithoutPrivileges) {
    start("stay", without_capabilities);
    expect_discarded();
}

TEST_F(RunConnections, DiscardsQueuedDataOfWarmProgramThatKeepsRunning) {
    start("stay", without_capabilities, "--warm --stop-within 300");
    expect_discarded();
    EXPECT_EQ(kill(controller_, 0), 0);
}

TEST_F(RunConnections, DiscardsQueuedDataOfHungProgram) {
    start("hang", without_capabilities, "--alive-within 60000");
    expect_discarded();
}

/// There is no partition in this test. The data stays queued because the device does not read.
TEST_F(RunConnections, DiscardsQueuedDataAfterHealthCheckFails) {
    const std::string sick = scratch_.path + "/sick";
    start("stay", "", "--health-interval 50 --health-check '[ ! -e " + sick + " ]'");
    ASSERT_GT(write(), 0);
    std::ofstream(sick).close();
    ASSERT_TRUE(await_successor());
    device_->write_line("read");
    EXPECT_PRED_FORMAT2(testing::IsSubstring, " bytes, reset", read_device());
}

TEST_F(RunConnections, DiscardsQueuedDataAfterMemberIsKilled) {
    start("stay", without_capabilities);
    expect_discarded([&] { run_->kill(); });
}

TEST_F(RunConnections, DoctorReportsMissingCapability) {
    EXPECT_FALSE(can_destroy_sockets(without_capabilities));
}

TEST_F(RunConnections, DeliversDataAfterPlannedStop) {
    start("stay", "");
    expect_delivered([&] { run_->send_signal(SIGTERM); });
}

TEST_F(RunConnections, DeliversDataAfterHandOverToPreferredMember) {
    start("stay", "");
    expect_delivered([&] {
        third_->write_line("leave");
        third_->await_exit();
        third_.emplace(on(1, "$quorate member --priority 9 " + options(1, 5601)));
    });
}

/// Tests in which no process holds the program's socket open by the time the lease is lost.
class RunClosedConnections : public RunConnections {
protected:
    void SetUp() override {
        static const bool possible = can_destroy_sockets();
        if (!possible) GTEST_SKIP() << "needs SOCK_DESTROY";
        RunConnections::SetUp();
    }
};

TEST_F(RunClosedConnections, DiscardsQueuedDataOfProgramThatCrashed) {
    start("crash", "");
    expect_discarded();
}

TEST_F(RunClosedConnections, DiscardsQueuedDataOfProgramThatClosedItsSocket) {
    start("close", "");
    expect_discarded();
}

TEST_F(RunClosedConnections, DiscardsQueuedDataAfterPlannedStopDuringPartition) {
    start("stay", "");
    expect_discarded([&] { run_->send_signal(SIGTERM); });
}

TEST_F(RunClosedConnections, DiscardsQueuedDataAfterGuardProcessIsKilled) {
    start("stay", "");
    expect_discarded([&] {
        const pid_t guard = getsid(controller_);
        ASSERT_GT(guard, 0);
        kill(guard, SIGKILL);
    });
}

}  // namespace
}  // namespace quorate::blackbox
