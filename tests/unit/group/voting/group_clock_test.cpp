// A member's estimate of group time, tested without sockets or real clocks.
#include "group/voting/group_clock.h"

#include <gtest/gtest.h>

#include <thread>

#include "base/drift.h"
#include "base/random.h"
#include "group/thread/action_time.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

constexpr IncarnationId of_clock{9, 9};

/// A member whose raw clock has its own origin and rate.
struct Machine {
    explicit Machine(Nanos began, std::int64_t fast_ppm = 0)
        : id{1, static_cast<std::uint64_t>(began.count())}, start(began), ppm(fast_ppm) {
        clock.enter(of_clock, at(0s));
    }
    Moment at(Nanos true_time) const {
        const Nanos raw = start + true_time + Nanos(true_time.count() / 1'000'000 * ppm);
        return {.monotonic = raw, .elapsed = raw + slept, .raw = raw};
    }
    /// Returns this member's estimate of group time.
    Nanos reads(Nanos true_time) const { return clock.known().read(at(true_time).raw); }
    std::optional<Nanos> error(Nanos true_time) const {
        return clock.known().error_at(at(true_time));
    }

    MemberId id;
    Nanos start;
    std::int64_t ppm;
    Nanos slept{};
    GroupClock clock{base::raw_drift_ppm};
};

/// Simulates a heartbeat at time `when`. `there` is the request's delay and `back` the response's.
void beat(Machine& leader, Machine& follower, raft::Term term, Nanos when, Nanos there,
          Nanos back) {
    const wire::Tick tick = leader.clock.tick_for(follower.id, leader.at(when));
    follower.clock.learn(term, tick, follower.at(when + there));
    const Nanos its_raw = follower.at(when + there).raw;
    leader.clock.hear(follower.id, its_raw, leader.at(when + there + back));
}

TEST(GroupClock, StartsAtZeroWhenTheGroupIsFounded) {
    Machine leader(5000s);
    EXPECT_EQ(leader.reads(1s), 0s);
    EXPECT_EQ(leader.error(1s), std::nullopt);
    leader.clock.lead(leader.at(1s), 1);
    EXPECT_EQ(leader.reads(1s), 0s);
    EXPECT_EQ(leader.reads(3s), 2s);
    EXPECT_EQ(leader.error(3s), 0s);
}

TEST(GroupClock, FollowerErrorIsHalfARoundTripAfterTheSecondAppend) {
    Machine leader(5000s);
    Machine follower(80'000s);  // the two raw clocks differ by hours
    leader.clock.lead(leader.at(0s), 1);
    beat(leader, follower, 1, 1s, 100us, 100us);
    EXPECT_EQ(follower.error(1s + 100us), std::nullopt);
    beat(leader, follower, 1, 1s + 50ms, 100us, 100us);
    const Nanos now = 1s + 51ms;
    ASSERT_TRUE(follower.error(now));
    EXPECT_GE(*follower.error(now), 100us);
    EXPECT_LE(*follower.error(now), 155us);  // includes the drift over 50 ms
    EXPECT_LE(std::chrono::abs(follower.reads(now) - leader.reads(now)), 30us);
}

TEST(GroupClock, ErrorBoundHoldsUnderAsymmetricDelaysAndDrift) {
    base::Random random(7);
    for (int run = 0; run < 200; ++run) {
        const auto rate = [&] { return static_cast<std::int64_t>(random.below(240)) - 120; };
        Machine leader(random.between(1s, 90'000s), rate());
        Machine follower(random.between(1s, 90'000s), rate());
        leader.clock.lead(leader.at(0s), 1);
        const Nanos slowest_there = random.between(1us, 30ms);
        const Nanos slowest_back = random.between(1us, 30ms);
        Nanos when = 1s;
        for (int i = 0; i < 50; ++i) {
            beat(leader, follower, 1, when, random.between(1us, slowest_there),
                 random.between(1us, slowest_back));
            when += random.between(61ms, 500ms);
            const auto error = follower.error(when);
            if (i == 0) continue;
            ASSERT_TRUE(error);
            EXPECT_LE(std::chrono::abs(follower.reads(when) - leader.reads(when)), *error);
        }
    }
}

TEST(GroupClock, ErrorBoundHoldsUnderMaximalOppositeDrift) {
    for (const std::int64_t fast : {base::own_drift_ppm, -base::own_drift_ppm}) {
        Machine leader(5000s, fast);
        Machine follower(80'000s, -fast);
        leader.clock.lead(leader.at(0s), 1);
        for (int i = 0; i < 2; ++i) beat(leader, follower, 1, 1s + i * 5ms, 10us, 10us);
        for (const Nanos when : {2s, 60s, 3600s}) {
            ASSERT_TRUE(follower.error(when));
            EXPECT_LE(std::chrono::abs(follower.reads(when) - leader.reads(when)),
                      *follower.error(when));
        }
    }
}

TEST(GroupClock, UsesTheMostPreciseRecentRoundTrip) {
    Machine leader(5000s);
    Machine follower(80'000s);
    leader.clock.lead(leader.at(0s), 1);
    for (int i = 0; i < 3; ++i) beat(leader, follower, 1, 1s + i * 5ms, 50us, 50us);
    beat(leader, follower, 1, 1s + 15ms, 4ms, 4ms);
    beat(leader, follower, 1, 1s + 25ms, 4ms, 4ms);
    EXPECT_LE(*follower.error(1s + 30ms), 80us);
}

TEST(GroupClock, ErrorGrowsWithDriftWithoutHeartbeats) {
    Machine leader(5000s);
    Machine follower(80'000s);
    leader.clock.lead(leader.at(0s), 1);
    for (int i = 0; i < 2; ++i) beat(leader, follower, 1, 1s + i * 5ms, 50us, 50us);
    const Nanos then = *follower.error(2s);
    EXPECT_GE(*follower.error(12s) - then, 10ms);
    EXPECT_LE(*follower.error(12s) - then, 10ms + 11us);
}

TEST(GroupClock, NewLeaderContinuesFromItsEstimateAndReportsItsError) {
    Machine former(5000s);
    Machine next(80'000s);
    Machine third(300s);
    former.clock.lead(former.at(0s), 1);
    for (int i = 0; i < 3; ++i) {
        beat(former, next, 1, 1s + i * 10ms, 300us, 10us);
        beat(former, third, 1, 1s + i * 10ms, 20us, 400us);
    }
    const Nanos agreed = former.clock.known().strayed;
    const Nanos took_over = 1s + 200ms;
    const Nanos error = *next.error(took_over);
    next.clock.lead(next.at(took_over), 2);
    EXPECT_EQ(next.error(took_over), 0s);
    EXPECT_LE(std::chrono::abs(next.reads(took_over) - former.reads(took_over)), error);
    EXPECT_GE(next.clock.known().error_accumulated_since(agreed), error);
    EXPECT_LE(next.clock.known().error_accumulated_since(agreed), error + 1us);

    // A follower keeps using the former leader's time until it has measured the new leader's clock.
    beat(next, third, 2, took_over + 1ms, 50us, 50us);
    EXPECT_EQ(third.clock.known().strayed, agreed);
    EXPECT_TRUE(third.error(took_over + 2ms));
    beat(next, third, 2, took_over + 10ms, 50us, 50us);
    EXPECT_EQ(third.clock.known().strayed, next.clock.known().strayed);
    const Nanos now = took_over + 11ms;
    EXPECT_LE(std::chrono::abs(third.reads(now) - next.reads(now)), *third.error(now));
}

TEST(GroupClock, AccumulatedErrorCoversAPreviousLeaderThatWasNeverMeasured) {
    Machine first(5000s);
    Machine second(80'000s);
    Machine third(300s);
    first.clock.lead(first.at(0s), 1);
    for (int i = 0; i < 2; ++i) {
        beat(first, second, 1, 1s + i * 10ms, 1ms, 10us);
        beat(first, third, 1, 1s + i * 10ms, 10us, 10us);
    }
    second.clock.lead(second.at(2s), 2);
    beat(second, third, 2, 2s + 1ms, 10us, 10us);  // measuring a clock takes two heartbeats
    third.clock.lead(third.at(3s), 3);
    const Nanos off = third.reads(3s) - second.reads(3s);
    EXPECT_GE(third.clock.known().error_accumulated_since(second.clock.known().strayed),
              std::chrono::abs(off));
}

TEST(GroupClock, SystemSuspendInvalidatesTheErrorBoundUntilTheNextRoundTrip) {
    Machine leader(5000s);
    Machine follower(80'000s);
    leader.clock.lead(leader.at(0s), 1);
    for (int i = 0; i < 2; ++i) beat(leader, follower, 1, 1s + i * 10ms, 50us, 50us);
    ASSERT_TRUE(follower.error(1s + 20ms));
    follower.slept = 10s;
    follower.start -= 10s;  // the raw clock stops during a suspend
    EXPECT_EQ(follower.error(12s), std::nullopt);
    // The leader's latest response from this follower predates the suspension.
    beat(leader, follower, 1, 12s, 50us, 50us);
    EXPECT_EQ(follower.error(12s + 1ms), std::nullopt);
    beat(leader, follower, 1, 12s + 10ms, 50us, 50us);
    ASSERT_TRUE(follower.error(12s + 11ms));
    EXPECT_LE(std::chrono::abs(follower.reads(12s + 11ms) - leader.reads(12s + 11ms)), 60us);
}

TEST(GroupClock, IgnoresARoundTripThatBeganBeforeASuspensionAndRestart) {
    Machine leader(5000s);
    Machine follower(80'000s);
    leader.clock.lead(leader.at(0s), 1);
    for (int i = 0; i < 2; ++i) beat(leader, follower, 1, 1s + i * 10ms, 50us, 50us);
    const wire::Tick held_up = leader.clock.tick_for(follower.id, leader.at(1s + 20ms));
    Machine again(80'000s - 10s);  // the restarted follower, whose raw clock missed 10 s
    again.id = follower.id;
    again.slept = 10s;
    again.clock.enter(of_clock, again.at(12s));
    again.clock.learn(1, held_up, again.at(12s + 1ms));
    EXPECT_EQ(again.error(12s + 2ms), std::nullopt);
    for (int i = 0; i < 2; ++i) beat(leader, again, 1, 12s + i * 10ms, 50us, 50us);
    ASSERT_TRUE(again.error(12s + 11ms));
    EXPECT_LE(std::chrono::abs(again.reads(12s + 11ms) - leader.reads(12s + 11ms)), 60us);
}

TEST(GroupClock, IsMarkedAsResetIfTheNewLeaderHasNoValidTimeEstimate) {
    Machine leader(5000s);
    Machine follower(80'000s);
    leader.clock.lead(leader.at(0s), 1);
    for (int i = 0; i < 2; ++i) beat(leader, follower, 1, 1s + i * 10ms, 50us, 50us);
    const Nanos agreed = follower.clock.known().strayed;
    follower.slept = 10s;
    follower.start -= 10s;
    follower.clock.lead(follower.at(12s), 2);
    EXPECT_GE(follower.clock.known().error_accumulated_since(agreed), GroupClock::lost);
    EXPECT_EQ(follower.error(12s), 0s);  // the reset clock is valid for newly agreed actions
}

TEST(GroupClock, IgnoresATickWithAnInvalidAccumulatedError) {
    Machine follower(80'000s);
    follower.clock.learn(1, {.told = 5s, .strayed = -1s}, follower.at(1s));
    follower.clock.learn(1, {.told = 5s, .strayed = base::never / 4}, follower.at(1s));
    EXPECT_FALSE(follower.clock.known().has_begun());
}

GroupTime time_of(IncarnationId whose, Nanos offset) {
    return {.incarnation = whose, .offset = offset, .error = 10us, .strayed = 1ns};
}

TEST(SharedGroupTime, NeverGoesBackWithinAnIncarnation) {
    SharedGroupTime shared;
    EXPECT_EQ(shared.read(5s), 0s);
    shared.set(time_of(of_clock, 100us));
    EXPECT_EQ(shared.read(5s), 5s + 100us);
    shared.set(time_of(of_clock, 40us));
    EXPECT_EQ(shared.read(5s + 1us), 5s + 100us);
    // The clock stands still instead of going back. It is now 59 us ahead of the estimate, which
    // adds to the error bound.
    const Moment now{.monotonic = 5s, .elapsed = 5s + 1us, .raw = 5s + 1us};
    EXPECT_EQ(shared.error(now), 10us + 59us);
    EXPECT_EQ(shared.read(5s + 70us), 5s + 110us);
    // Time may go back in a new incarnation, whose clock starts at zero.
    shared.set(time_of({8, 8}, -4s));
    EXPECT_EQ(shared.read(5s + 70us), 1s + 70us);
}

TEST(SharedGroupTime, JumpsBackInsteadOfStallingForHours) {
    SharedGroupTime shared;
    shared.set(time_of(of_clock, 0s));
    EXPECT_EQ(shared.read(100'000s), 100'000s);
    shared.set(time_of(of_clock, -99'999s));
    EXPECT_EQ(shared.read(100'000s), 1s);
    const Moment now{.monotonic = 100'001s, .elapsed = 100'001s, .raw = 100'001s};
    EXPECT_EQ(shared.error(now), 10us);
    EXPECT_EQ(shared.read(100'001s), 2s);
}

TEST(SharedGroupTime, ReadsAreConsistentDuringConcurrentWrites) {
    SharedGroupTime shared;
    shared.set(time_of(of_clock, 0s));
    std::atomic<bool> over{false};
    std::thread writer([&] {
        for (int i = 1; i <= 200'000; ++i) {
            GroupTime time = time_of(of_clock, Nanos(i));
            time.error = Nanos(i);
            shared.set(time);
        }
        over = true;
    });
    Nanos last{0};
    while (!over) {
        const Nanos read = shared.read(1s);
        ASSERT_GE(read, last);
        last = read;
        const auto error = shared.error({.monotonic = 1s, .elapsed = 1s, .raw = 1s});
        ASSERT_TRUE(error);
        ASSERT_GE(*error, last - 1s);
    }
    writer.join();
    EXPECT_EQ(shared.read(1s), 1s + 200us);
}

}  // namespace
}  // namespace quorate::group
