// Tests how `quorate doctor` checks whether the host's clock counts time spent in suspend.
#include <gtest/gtest.h>

#include <fstream>

#include "group/component/doctor.h"
#include "tests/integration/group/temporary_folder.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

/// A fake /sys.
struct SysFolder {
    void has(const std::filesystem::path& file, const std::string& text) {
        create_directories((sys.path() / file).parent_path());
        std::ofstream(sys.path() / file) << text << '\n';
    }
    Verdict verdict(base::Nanos slept = 80ns) const {
        return examine_suspension(sys.path(), slept).verdict;
    }

    testing::TemporaryFolder sys;
};

TEST(Suspension, IsOkIfTheMachineCannotSuspend) {
    SysFolder machine;
    EXPECT_EQ(machine.verdict(), Verdict::ok);
    machine.has("power/state", "");
    EXPECT_EQ(machine.verdict(), Verdict::ok);
}

TEST(Suspension, WarnsWithoutAUsableRealTimeClock) {
    SysFolder board;
    board.has("power/state", "freeze mem");
    EXPECT_EQ(board.verdict(), Verdict::warning);
    board.has("class/rtc/rtc0/hctosys", "0");  // the kernel did not set its time from this RTC
    EXPECT_EQ(board.verdict(), Verdict::warning);
    board.has("class/rtc/rtc1/hctosys", "1");
    EXPECT_EQ(board.verdict(), Verdict::ok);
}

TEST(Suspension, EvidenceFromAnEarlierSuspendOverridesTheRtcCheck) {
    SysFolder machine;
    machine.has("power/state", "freeze mem");
    machine.has("power/suspend_stats/success", "0");
    EXPECT_EQ(machine.verdict(7s), Verdict::ok);
    machine.has("class/rtc/rtc0/hctosys", "1");
    EXPECT_EQ(machine.verdict(), Verdict::ok);
    machine.has("power/suspend_stats/success", "2");
    EXPECT_EQ(machine.verdict(), Verdict::warning) << "whatever its clock promises";
}

}  // namespace
}  // namespace quorate::group
