// Tests the doctor's check of CPU quotas, on fake /proc and cgroup file systems.
#include "apps/member/cpu_quota.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/integration/group/temporary_folder.h"

namespace quorate::apps {
namespace {

class CpuQuotaCheck : public ::testing::Test {
protected:
    void put(const std::filesystem::path& file, const std::string& text) const {
        create_directories((root_.path() / file).parent_path());
        std::ofstream(root_.path() / file) << text << '\n';
    }
    void use_cgroup_v2(const std::string& own) const {
        put("proc/self/cgroup", "0::" + own);
        put("proc/self/mountinfo",
            "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
            "30 22 0:26 / /sys/fs/cgroup rw shared:4 - cgroup2 cgroup2 rw,nsdelegate");
    }
    Finding check(const GroupSpec& spec = {.timing = Timing::rt()}, int cpus = 1,
                  int tick_ms = 1) const {
        return examine_cpu_quota(spec, cpus, std::chrono::milliseconds(tick_ms), root_.path());
    }

    const quorate::testing::TemporaryFolder root_;
};

TEST_F(CpuQuotaCheck, IsOkWithoutAReadableQuota) {
    EXPECT_EQ(check().what, "no CPU quota is visible");
    use_cgroup_v2("/");
    for (const char* text : {"max 100000", "", "25000", "25000 0"}) {
        put("sys/fs/cgroup/cpu.max", text);
        EXPECT_EQ(check().verdict, Verdict::ok);
        EXPECT_EQ(check().what, "no CPU quota is visible") << text;
    }
}

TEST_F(CpuQuotaCheck, WarnsOnlyIfThePauseExceedsTheTiming) {
    use_cgroup_v2("/");
    put("sys/fs/cgroup/cpu.max", "25000 100000");
    EXPECT_EQ(check().verdict, Verdict::warning);
    EXPECT_TRUE(check().what.ends_with("for 75 ms; its timing allows 10 ms")) << check().what;
    EXPECT_EQ(check({.timing = Timing::lan()}).verdict, Verdict::ok);
    EXPECT_EQ(check({.kind = Kind::membership, .timing = Timing::rt()}).verdict, Verdict::ok);
    put("sys/fs/cgroup/cpu.max", "2500 10000");
    EXPECT_EQ(check().verdict, Verdict::ok);
}

TEST_F(CpuQuotaCheck, AllowsForSeveralCpusUsingUpTheQuotaSooner) {
    use_cgroup_v2("/");
    put("sys/fs/cgroup/cpu.max", "200000 100000");
    EXPECT_EQ(check({.timing = Timing::rt()}, 2).verdict, Verdict::ok);
    EXPECT_EQ(check({.timing = Timing::rt()}, 4).verdict, Verdict::warning);
}

TEST(SchedulerTick, IsWithinTheRangeThatLinuxSupports) {
    EXPECT_GE(scheduler_tick(), std::chrono::microseconds(500));
    EXPECT_LE(scheduler_tick(), std::chrono::milliseconds(50));
}

TEST_F(CpuQuotaCheck, AddsThePeriodsThatRepayAnOverrunOfOneTickPerCpu) {
    use_cgroup_v2("/");
    const GroupSpec lan{.timing = Timing::lan()};
    put("sys/fs/cgroup/cpu.max", "5000 100000");
    EXPECT_EQ(check(lan, 2, 4).verdict, Verdict::warning);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "for 197.5 ms", check(lan, 2, 4).what);
    EXPECT_EQ(check({.timing = Timing::wan()}, 2, 4).verdict, Verdict::ok);
    put("sys/fs/cgroup/cpu.max", "25000 100000");
    EXPECT_EQ(check(lan, 2, 4).verdict, Verdict::ok);
    EXPECT_EQ(check(lan, 8, 4).verdict, Verdict::warning);
}

TEST_F(CpuQuotaCheck, ReportsTheWorstAncestorAndNoSibling) {
    use_cgroup_v2("/plant.slice/relay.service");
    put("sys/fs/cgroup/plant.slice/cpu.max", "50000 100000");
    put("sys/fs/cgroup/plant.slice/relay.service/cpu.max", "95000 100000");
    put("sys/fs/cgroup/plant.slice/other.service/cpu.max", "1000 100000");
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "/plant.slice (50 ms per 100 ms)", check().what);
}

TEST_F(CpuQuotaCheck, ReadsCgroupV1WhereAContainerMountsOnlyItsSubtree) {
    put("proc/self/cgroup", "5:cpuset:/other\n4:cpu,cpuacct:/box\\x2d1/app\n0::/");
    put("proc/self/mountinfo",
        "33 32 0:30 /box\\134x2d1 /sys/fs/cgroup/cpu,cpuacct ro - cgroup cgroup rw,cpu,cpuacct");
    put("sys/fs/cgroup/cpu,cpuacct/app/cpu.cfs_period_us", "100000");
    put("sys/fs/cgroup/cpu,cpuacct/app/cpu.cfs_quota_us", "-1");
    EXPECT_EQ(check().verdict, Verdict::ok);
    put("sys/fs/cgroup/cpu,cpuacct/app/cpu.cfs_quota_us", "25000");
    EXPECT_EQ(check().verdict, Verdict::warning);
}

}  // namespace
}  // namespace quorate::apps
