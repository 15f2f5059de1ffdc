// A program is killed before its lease expires, even if it busy-polls at a real-time priority on
// the only CPU of its guard process.
#include <linux/capability.h>
#include <sched.h>
#include <sys/xattr.h>

#include "shell.h"

namespace quorate::blackbox {
namespace {

class RunDeadline : public testing::Test {
protected:
    void SetUp() override {
        if (!succeeds("chrt -f 99 " + without_capabilities + "true")) GTEST_SKIP() << "needs root";
    }

    /// Expects `spinner` to be killed within the 600 ms lease. It starves the member of CPU time,
    /// so the lease is not renewed.
    void expect_killed_within_lease(const std::string& prefix, const std::string& spinner) const {
        const std::string file = scratch_.path + "/times";
        Process run(shell("exec taskset -c " + std::to_string(sched_getcpu()) + ' ' + prefix +
                          "$quorate run $alone -- " + spinner + ' ' + file));
        EXPECT_EQ(program_event(run, "ended")["signal"], SIGKILL);
        std::array<std::int64_t, 2> times{};
        std::ifstream(file).read(reinterpret_cast<char*>(times.data()), sizeof times);
        ASSERT_GT(times[0], 0) << "it never ran under SCHED_FIFO";
        EXPECT_LT((times[1] - times[0]) / 1'000'000, 600);
    }

    const Scratch scratch_;
};

TEST_F(RunDeadline, KillsRealTimeProgramWithCapSysNiceEvenIfGuardIsUnprivileged) {
    const std::string program = scratch_.path + "/spinner";
    std::filesystem::copy_file(RUN_SUBJECT, program);
    vfs_cap_data nice{VFS_CAP_REVISION_2 | VFS_CAP_FLAGS_EFFECTIVE, {{1U << CAP_SYS_NICE, 0}}};
    if (setxattr(program.c_str(), "security.capability", &nice, sizeof nice, 0) != 0)
        GTEST_SKIP() << "needs file capabilities";
    expect_killed_within_lease("prlimit --rtprio=0 " + without_capabilities, program + " spin 50");
}

TEST_F(RunDeadline, KillsProgramThatSpinsAtTheHighestRealTimePriority) {
    expect_killed_within_lease("", "$subject spin 99");
}

TEST_F(RunDeadline, GuardProcessTakesHighestPriorityThatRlimitAllows) {
    const std::string limited = "exec prlimit --rtprio=0:60 " + without_capabilities;
    if (!succeeds(limited + "true")) GTEST_SKIP() << "needs CAP_SYS_RESOURCE";
    Process run(shell(limited + "$quorate run $alone -- sleep 60"));
    sched_param guard{};
    ASSERT_EQ(sched_getparam(getsid(program_event(run, "active")["pid"]), &guard), 0);
    EXPECT_EQ(guard.sched_priority, 60);
}

TEST_F(RunDeadline, RunAndDoctorWarnIfTheLeaseDeadlineCannotBeEnforced) {
    if (!succeeds("unshare --net ip link set lo up")) GTEST_SKIP() << "needs network namespaces";
    const auto without_localhost = [](const std::string& command) {
        return shell(
            "exec unshare --net sh -c 'ip link set lo up; ip address add 10.99.0.1/32 dev lo; "
            "ip address del 127.0.0.1/8 dev lo; exec prlimit --rtprio=0 " +
            without_capabilities + "$quorate " + command + "'");
    };
    Process run(
        without_localhost("run $alone --trust-network --listen tcp://10.99.0.1:0 -- sleep 60"));
    EXPECT_FALSE(program_event(run, "active").is_null());
    EXPECT_TRUE(run.await_error("can outlive its lease"));
    Process doctor(without_localhost("doctor $alone --listen tcp://10.99.0.1:0"));
    EXPECT_EQ(doctor.await([](const Json& json) { return json["check"] == "guard"; })["verdict"],
              "warning");
}

}  // namespace
}  // namespace quorate::blackbox
