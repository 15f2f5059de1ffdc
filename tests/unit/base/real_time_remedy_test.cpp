// Tests the advice after a denied real-time priority, on fake /proc and cgroup file systems.
#include "support/real_time_remedy.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tests/integration/group/temporary_folder.h"

namespace quorate::support {
namespace {

class RealTimeRemedy : public ::testing::Test {
protected:
    void SetUp() override {
        getrlimit(RLIMIT_RTPRIO, &limit_);
        const rlimit none{0, limit_.rlim_max};
        ASSERT_EQ(setrlimit(RLIMIT_RTPRIO, &none), 0);
        put("proc/self/status", "Name:\tquorate\nCapEff:\t0000000000800000");
        put("proc/self/uid_map", "         0          0 4294967295");
        put("proc/self/cgroup", "1:cpu:/plant/relay");
        put("proc/self/mountinfo", "30 22 0:26 / /cpu rw - cgroup cgroup rw,cpu");
    }
    void TearDown() override { setrlimit(RLIMIT_RTPRIO, &limit_); }
    void put(const std::filesystem::path& file, const std::string& text) const {
        create_directories((root_.path() / file).parent_path());
        std::ofstream(root_.path() / file) << text << '\n';
    }
    bool mentions(const char* text) const {
        return real_time_remedy(10, root_.path()).find(text) != std::string::npos;
    }

private:
    const quorate::testing::TemporaryFolder root_;
    rlimit limit_{};
};

TEST_F(RealTimeRemedy, NamesTheFirstCgroupWithoutABudget) {
    put("cpu/cpu.rt_runtime_us", "950000");
    put("cpu/plant/cpu.rt_runtime_us", "0");
    put("cpu/plant/relay/cpu.rt_runtime_us", "0");
    EXPECT_TRUE(mentions("/cpu/plant has no real-time budget"));
    EXPECT_FALSE(mentions("CAP_SYS_NICE"));
    put("proc/self/status", "CapEff:\t0000000000000000");
    EXPECT_TRUE(mentions("/cpu/plant has no real-time budget"));
    EXPECT_TRUE(mentions("CAP_SYS_NICE"));
}

TEST_F(RealTimeRemedy, SuspectsAHiddenBudgetIfTheProcessHasTheCapability) {
    EXPECT_TRUE(mentions("CONFIG_RT_GROUP_SCHED"));
    EXPECT_FALSE(mentions("CAP_SYS_NICE"));
}

TEST_F(RealTimeRemedy, IgnoresTheCapabilityInAUserNamespace) {
    put("proc/self/uid_map", "         0     100000      65536");
    EXPECT_TRUE(mentions("RLIMIT_RTPRIO"));
    EXPECT_FALSE(mentions("cgroup"));
}

}  // namespace
}  // namespace quorate::support
