// Deriving a bound on the clock error from the kernel's clock status.
#include "group/thread/system_clock.h"

#include <gtest/gtest.h>

#include "group/component/doctor.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

/// Returns the kernel clock status as chrony sets it when its rtcsync option is on.
KernelClock kept_clock() {
    KernelClock clock;
    clock.state = TIME_OK;
    clock.told.maxerror = 1234;
    clock.told.esterror = 56;
    return clock;
}

/// Returns a kernel clock status with `maxerror`, read `second` seconds into the test.
KernelClock reading(long second, long maxerror) {
    KernelClock clock = kept_clock();
    clock.read_at = 5000s + std::chrono::seconds(second);
    clock.told.maxerror = maxerror;
    return clock;
}

TEST(KernelClock, UsesAMeasuredMaxerrorAsTheClockErrorBound) {
    EXPECT_EQ(KeptBound().of(kept_clock()), 1234us);
}

TEST(KernelClock, HasNoErrorBoundWhileUnsynchronised) {
    KeptBound kept;
    KernelClock clock = kept_clock();
    clock.told.status = STA_UNSYNC;
    EXPECT_EQ(kept.of(clock), std::nullopt);
    clock = kept_clock();
    clock.state = TIME_ERROR;
    EXPECT_EQ(kept.of(clock), std::nullopt);
}

TEST(KernelClock, AddsThePendingSlewToTheErrorBound) {
    KeptBound kept;
    KernelClock clock = kept_clock();
    clock.told.offset = -300'000;
    EXPECT_EQ(kept.of(clock), 1234us + 300ms);
    clock.told.status = STA_NANO;
    EXPECT_EQ(kept.of(clock), 1234us + 300us);
    clock.slewing = -400ms;
    EXPECT_EQ(kept.of(clock), 1234us + 300us + 400ms);
}

TEST(KernelClock, HasNoErrorBoundIfTheTimeServiceResetsMaxerrorToZero) {
    // systemd-timesyncd zeroes maxerror every 34 s. esterror may be left over from another service.
    for (const long estimate : {0, 56, 16'000'000}) {
        KeptBound kept;
        for (long second = 0; second < 100; ++second) {
            KernelClock clock = reading(second, second % 34 * 500);
            clock.told.esterror = estimate;
            EXPECT_EQ(kept.of(clock), std::nullopt);
        }
    }
}

TEST(KernelClock, ExtrapolatesTheLastErrorBoundIfMaxerrorMayHaveBeenResetToZero) {
    // Simulates chrony on a quiet network, where it updates maxerror every 64 s.
    KeptBound kept;
    EXPECT_EQ(kept.of(reading(0, 812)), 812us);
    EXPECT_EQ(kept.of(reading(63, 812 + 63 * 500)), 812us + 31'500us);
    for (const long second : {64, 65, 80, 127}) {
        const auto bound = kept.of(reading(second, 1000 + (second - 64) * 500));
        EXPECT_EQ(bound, 812us + second * 500us) << "at " << second;
    }
    EXPECT_EQ(kept.of(reading(128, 799)), 799us);
    // This maxerror is trusted: it is too large to have grown from 0 since the last reading.
    EXPECT_EQ(kept.of(reading(192, 40'000)), 40ms);
}

TEST(KernelClock, DiscardsTheErrorBoundWhenTheTimeServiceStops) {
    // phc2sys takes over from chrony, and resets maxerror to 0 each second.
    KeptBound kept;
    EXPECT_EQ(kept.of(reading(0, 812)), 812us);
    EXPECT_EQ(kept.of(reading(10, 500)), 812us + 5ms);
    for (const long second : {15, 16, 30, 5000}) {
        EXPECT_EQ(kept.of(reading(second, second % 2 * 500)), std::nullopt) << "at " << second;
    }
    EXPECT_EQ(kept.of(reading(6000, 1234)), 1234us) << "chrony again";
    KernelClock lost = reading(6001, 16'000'000);
    lost.told.status = STA_UNSYNC;
    EXPECT_EQ(kept.of(lost), std::nullopt);
    EXPECT_EQ(kept.of(reading(6002, 0)), std::nullopt);
}

bool names(const Finding& finding, const char* what) {
    return finding.advice.find(what) != std::string::npos;
}

TEST(Doctor, AdvisesHowToGetAClockForTimedActions) {
    KernelClock clock = kept_clock();
    EXPECT_EQ(examine_clock({}, clock).verdict, Verdict::ok);
    clock.told.status = STA_UNSYNC;  // chrony without rtcsync
    Finding finding = examine_clock({}, clock);
    EXPECT_EQ(finding.verdict, Verdict::warning);
    EXPECT_TRUE(names(finding, "\"rtcsync\""));
    EXPECT_TRUE(names(finding, "ActionClock::group"));
    EXPECT_TRUE(names(finding, "ActionClock::monotonic"));
    clock = kept_clock();
    clock.told.maxerror = 0;
    EXPECT_EQ(examine_clock({}, clock).verdict, Verdict::ok);
    clock.told.status = STA_UNSYNC;
    EXPECT_EQ(examine_clock({.clock_error = 1ms}, clock).verdict, Verdict::ok);
}

TEST(Doctor, RequiresNoTimeServiceForTheMonotonicAndGroupClocks) {
    const KernelClock unsynchronised;
    for (const ActionClock clock : {ActionClock::monotonic, ActionClock::group}) {
        EXPECT_EQ(examine_clock({.clock = clock}, unsynchronised).verdict, Verdict::ok);
    }
}

}  // namespace
}  // namespace quorate::group
