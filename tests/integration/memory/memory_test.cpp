// How much memory a member's process locks, and how it behaves under memory limits. The bounds
// exclude the program's code and libraries, whose size depends on the build.
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <deque>
#include <filesystem>
#include <fstream>
#include <iostream>

#include "process.h"
#include "support/cgroups.h"
#include "support/kernel_file.h"
#include "tests/integration/group/temporary_folder.h"

namespace quorate::blackbox {
namespace {

/// Shell commands that make the measurements independent of inherited resource limits. Only a
/// privileged process can then lock memory.
constexpr const char* fixed_limits = "ulimit -S -s 8192; ulimit -S -l 0; ";

struct Measured {
    /// `launch` is the shell code that precedes the program's path.
    explicit Measured(const std::string& arguments, const std::string& launch = "exec")
        : process(Process::Program{
              "/bin/sh", {"-c", fixed_limits + launch + " '" MEASURED_MEMBER "' " + arguments}}),
          report(process.await_event("report")) {}

    ::testing::AssertionResult run(const std::string& command) {
        if (report.contains("mapped")) {
            process.write_line(command);
            report = process.await_event("report", std::chrono::minutes(2));
        }
        return ::testing::AssertionResult(report.contains("mapped")) << command << ": " << report;
    }
    double mib(const char* field) const { return report.at(field).get<double>() / 1024; }
    /// Prints the peak of locked memory, and returns the member's share of it in MiB.
    double locked() const {
        std::cout << "locked " << mib("peak_locked") << " MiB, program " << mib("program") << '\n';
        return mib("peak_locked") - mib("program");
    }
    std::string error() const { return report.value("error", ""); }
    int needed_mib() const { return std::stoi(error().substr(error().find("needs ") + 6)); }

    Process process;
    Json report;
};

std::string with_limit(const std::string& flag, int mib) {
    const bool drops_privilege = flag == "-l" && geteuid() == 0;
    return "ulimit " + flag + " " + std::to_string(mib * 1024) + " && exec" +
           (drops_privilege ? " setpriv --bounding-set -ipc_lock" : "");
}

/// Saturates a group of three, first with all members and then with a stopped follower.
void load_three(std::deque<Measured>& members, const std::string& arguments,
                const std::string& launch) {
    const std::string seed =
        members.emplace_back("size=3 " + arguments, launch).report.at("endpoint");
    while (members.size() < 3)
        members.emplace_back("size=3 seed=" + seed + " " + arguments, launch);
    for (Measured& member : members) ASSERT_TRUE(member.run("send 10000 1024"));
    ASSERT_TRUE(members[0].run("report"));
    Measured& stopped = members[members[0].report["leads"].get<bool>() ? 1 : 0];
    stopped.process.send_signal(SIGSTOP);
    for (Measured& member : members) {
        if (&member == &stopped) continue;
        ASSERT_TRUE(member.run("send 30000 1024"));
        ASSERT_TRUE(member.run("send 30000 16"));
    }
    stopped.process.send_signal(SIGCONT);
    ASSERT_TRUE(stopped.run("send 100 16"));
    for (Measured& member : members) ASSERT_TRUE(member.run("report"));
}

class LockedMemory : public ::testing::Test {
protected:
    void SetUp() override {
        const std::string error = Measured("lock small").error();
        if (error.find("RLIMIT_MEMLOCK") != std::string::npos) GTEST_SKIP() << error;
    }
};

TEST_F(LockedMemory, DefaultGroupsLockLittleMoreThanTheirPreallocatedRequestBuffers) {
    EXPECT_LT(Measured("lock").locked(), 27);
    EXPECT_LT(Measured("lock groups=4").locked(), 4 * 26);
}

TEST_F(LockedMemory, GroupsWithSmallDeviceOptionsLockOnlyAFewMebibytes) {
    EXPECT_LT(Measured("lock small").locked(), 2);
    EXPECT_LT(Measured("lock small groups=4").locked(), 5);
}

TEST_F(LockedMemory, OptionalThreadsLockLittleMemoryAndCallbacksStillHaveLargeStacks) {
    for (const auto& [options, bound] : {std::pair("", 30), {" small", 6}}) {
        const testing::TemporaryFolder keys;
        const testing::TemporaryFolder data;
        Measured member("lock observe keys=" + keys.path().string() +
                        " data=" + data.path().string() + options);
        ASSERT_TRUE(member.run("act"));
        EXPECT_LT(member.locked(), bound);
        EXPECT_EQ(member.report["same_default_stack"], true);
    }
}

TEST_F(LockedMemory, SmallDeviceOptionsBoundMemoryUnderFullLoadWithAStoppedFollower) {
    std::deque<Measured> members;
    ASSERT_NO_FATAL_FAILURE(load_three(members, "lock small", "exec"));
    for (const Measured& member : members) EXPECT_LT(member.locked(), 5.5);
}

TEST_F(LockedMemory, RealTimeWorkerHasItsOwnMallocArenaUnlessAddressSpaceIsLimited) {
    const Measured unlimited("lock small fifo");
    if (sizeof(void*) < 8 || !unlimited.error().empty()) GTEST_SKIP() << unlimited.error();
    EXPECT_GT(unlimited.mib("locked"), 64);
    EXPECT_LT(Measured("lock small fifo", with_limit("-v", 500)).locked(), 2);
}

TEST(MemoryLimits, JoinUnderALowMemlockLimitReportsTheRequiredAmountAndLocksNothing) {
    const Measured member("lock", with_limit("-l", 0));
    ASSERT_NE(member.error().find("RLIMIT_MEMLOCK"), std::string::npos) << member.report;
    EXPECT_GT(member.needed_mib(), 23);
    EXPECT_EQ(member.report["locked"], 0);
}

void expect_named_amount_to_suffice(const std::string& flag, int too_low, const char* arguments) {
    const Measured refused(arguments, with_limit(flag, too_low));
    ASSERT_NE(refused.error().find("ulimit " + flag), std::string::npos) << refused.report;
    const int needed = refused.needed_mib();
    EXPECT_NE(Measured(arguments, with_limit(flag, needed - 2)).error(), "");
    std::deque<Measured> members;
    ASSERT_NO_FATAL_FAILURE(load_three(members, arguments, with_limit(flag, needed)));
    EXPECT_TRUE(members[2].run("act"));
    EXPECT_TRUE(members[2].run("rejoin"));
}

TEST(MemoryLimits, AddressSpaceLimitSuggestedByTheErrorSufficesForLoadAndRejoining) {
    expect_named_amount_to_suffice("-v", static_cast<int>(Measured("").mib("program")) + 2, "");
}

TEST(MemoryLimits, DataLimitSuggestedByTheErrorSufficesForLoadAndRejoining) {
    expect_named_amount_to_suffice("-d", 8, "");
}

TEST(MemoryLimits, MemlockLimitSuggestedByTheErrorSufficesForLoadAndRejoining) {
    rlimit limit{};
    getrlimit(RLIMIT_MEMLOCK, &limit);
    if (limit.rlim_max < (100 << 20)) GTEST_SKIP() << "the hard RLIMIT_MEMLOCK is below 100 MiB";
    expect_named_amount_to_suffice("-l", 8, "lock");
}

TEST(MemoryLimits, LogsOptionsThatWereLoweredToFitTheAddressSpaceLimit) {
    EXPECT_TRUE(Measured("observe", with_limit("-v", 200)).process.await_error("kept_bytes to "));
}

/// A cgroup of 48 MiB below the test's own. It needs root, and a delegated memory controller.
class SmallCgroup : public ::testing::Test {
protected:
    void SetUp() override {
        for (const auto& [directory, is_v2] : support::find_cgroups("memory", "/")) {
            if (!exists(directory / "memory.stat")) continue;
            directory_ = directory / ("quorate-test-" + std::to_string(getpid()));
            limit_file_ = is_v2 ? "memory.max" : "memory.limit_in_bytes";
        }
        if (mkdir(directory_.c_str(), 0700) != 0 ||
            !(std::ofstream(directory_ / limit_file_) << "48M" << std::flush))
            GTEST_SKIP() << "cannot create a cgroup with a memory limit";
        const bool limits_swap =
            (std::ofstream(directory_ / "memory.swap.max") << "0" << std::flush) ||
            (std::ofstream(directory_ / "memory.memsw.limit_in_bytes") << "48M" << std::flush);
        if (!limits_swap && std::ranges::count(support::read_kernel_file("/proc/swaps"), '\n') > 1)
            GTEST_SKIP() << "cannot keep the cgroup from swapping";
    }
    void TearDown() override { rmdir(directory_.c_str()); }
    std::string launch() const {
        return "echo $$ >'" + (directory_ / "cgroup.procs").string() + "' && exec";
    }
    /// Returns the doctor's finding about memory.
    Json examine(const std::string& options) const {
        Process doctor(Process::Program{
            "/bin/sh",
            {"-c", launch() + " '" QUORATE_EXECUTABLE "' doctor --json --beacon off " + options +
                       R"( | sed -n 's/"check":"memory"/"event":"memory"/p')"}});
        return doctor.await_event("memory");
    }

private:
    std::filesystem::path directory_;
    std::string limit_file_;
};

TEST_F(SmallCgroup, AMemberWithDefaultOptionsSurvivesALogOfTwiceTheLimit) {
    Measured member("", launch());
    EXPECT_TRUE(member.run("send 100000 1024"));
}

TEST_F(SmallCgroup, TheDoctorReportsLoweredDefaultsAndWarnsOfStatedBoundsThatDoNotFit) {
    const Json defaults = examine("");
    EXPECT_EQ(defaults["verdict"], "ok");
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "(48 MiB) leaves", defaults.value("what", ""));
    EXPECT_EQ(examine("--kept-bytes 100M")["verdict"], "warning");
}

TEST_F(SmallCgroup, TheDoctorIgnoresTheMemoryOfARunningProcess) {
    // dd keeps its buffer while the pipe is full.
    Process neighbour(Process::Program{
        "/bin/sh",
        {"-c", launch() + R"( sh -c 'dd if=/dev/zero bs=30M count=1 | { head -c1 >/dev/null; )"
                          R"(echo full >&2; cat <&4; }' 4<&0)"}});
    ASSERT_TRUE(neighbour.await_error("full"));
    EXPECT_EQ(examine("--kept-bytes 20M")["verdict"], "ok");
    neighbour.close_input();
    neighbour.await_exit();
}

TEST(MemoryLimits, AHostWithManyThreadsGetsAWorkingMemberOrARefusal) {
    for (const int spare : {50, 90, 100, 130, 160, 170, 230, 400}) {
        Measured member("threads=12 spare=" + std::to_string(spare));
        if (member.error().empty()) {
            EXPECT_TRUE(member.run("send 20000 100")) << spare;
        } else {
            EXPECT_PRED_FORMAT2(::testing::IsSubstring, "RLIMIT_AS", member.error());
            EXPECT_LT(spare, 400);
        }
    }
}

TEST(MemoryLimits, JoinFailsIfTheEnvironmentAllowsAnArenaThatDoesNotFit) {
    const Measured member("threads=0 spare=55", "export MALLOC_ARENA_MAX=4; exec");
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "MALLOC_ARENA_MAX=1", member.error());
}

TEST(MemoryLimits, ThreadsStartDespiteLargeThreadLocalData) {
    Measured member("observe",
                    "export LD_PRELOAD='" LARGE_THREAD_LOCAL "'; " + with_limit("-v", 500));
    EXPECT_TRUE(member.run("act"));
}

TEST(MemoryLimits, JoiningAndLeavingAThousandGroupsExhaustsNeitherMemoryNorDescriptors) {
    // malloc's caches of small blocks pin a random 1.5 to 2.5 MiB of the heap, and would hide a
    // leak.
    const std::string uncached =
        "export GLIBC_TUNABLES=glibc.malloc.tcache_count=0:glibc.malloc.mxfast=0; ";
    Measured member("small", uncached + "ulimit -n 256; " + with_limit("-v", 200));
    ASSERT_TRUE(member.run("cycle 10"));
    const double before = member.mib("mapped");
    ASSERT_TRUE(member.run("cycle 1000"));  // also rejoins the ten groups of the first cycle
    EXPECT_LT(member.mib("mapped") - before, 12);
}

}  // namespace
}  // namespace quorate::blackbox
