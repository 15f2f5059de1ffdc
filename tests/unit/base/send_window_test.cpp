#include "base/send_window.h"

#include <gtest/gtest.h>

#include <deque>

namespace quorate::base {
namespace {

using namespace std::chrono_literals;

/// Sends without pause over a link with an unlimited queue.
struct WindowedLink {
    void run_for(Nanos time) {
        longest = {};
        const std::uint64_t before = window.delivered_bytes();
        for (const Nanos end = now + time; now < end;) {
            while (const std::size_t bytes = window.next_piece(now, limits)) {
                busy_until = std::max(busy_until, now) + Nanos(1s) * bytes / rate;
                longest = std::max(longest, busy_until - now);
                window.sent(now, offset += bytes, bytes);
                acknowledgements.emplace_back(busy_until + round_trip, offset);
            }
            now = std::max(now, acknowledgements.front().first);
            window.acknowledge(now, acknowledgements.front().second, limits);
            acknowledgements.pop_front();
        }
        utilization = static_cast<double>(window.delivered_bytes() - before) /
                      (static_cast<double>(rate) * std::chrono::duration<double>(time).count());
    }

    std::uint64_t rate = 250'000;  ///< bytes per second
    Nanos round_trip = 1ms;
    SendWindow::Limits limits{40ms, 64 << 10, 512 << 10};
    SendWindow window = {};
    Nanos now = 100s;
    Nanos busy_until{};
    std::uint64_t offset = 0;
    std::deque<std::pair<Nanos, std::uint64_t>> acknowledgements = {};
    Nanos longest{};  ///< the longest wait for the link
    double utilization = 0;
};

TEST(SendWindow, FillsALinkOfAnyRateWithinTheAllowedDelay) {
    for (const std::uint64_t rate : {125'000U, 1'250'000U, 12'500'000U}) {
        for (const Nanos round_trip : {1ms, 20ms}) {
            WindowedLink link{.rate = rate, .round_trip = round_trip};
            link.run_for(10s);
            EXPECT_GT(link.utilization, 0.93) << rate;
            const Nanos fastest_piece = round_trip + Nanos(2048s) / rate;
            EXPECT_LT(link.longest, fastest_piece + link.limits.delay * 9 / 8) << rate;
        }
    }
}

TEST(SendWindow, ShrinksWhenTheLinkSlowsDown) {
    WindowedLink link{.rate = 1'000'000};
    link.run_for(2s);
    link.rate /= 5;
    link.run_for(2s);
    link.run_for(2s);
    EXPECT_LT(link.longest, 55ms);
    EXPECT_GT(link.utilization, 0.9);
}

TEST(SendWindow, IsSmallerIfEachPieceCrossesTheLinkSeveralTimes) {
    for (const std::size_t copies : {2U, 4U}) {
        WindowedLink link{.rate = 60'000 / copies};
        link.limits.copies = copies;
        link.limits.round_trip = link.round_trip;
        link.run_for(4s);
        EXPECT_LT(link.longest, 60ms) << copies;
        EXPECT_GT(link.utilization, 0.9) << copies;
    }
}

TEST(SendWindow, GrowsOnlyAfterTwoFastSamples) {
    WindowedLink link;
    link.run_for(2s);
    link.window.clear();
    // Sends a whole window, acknowledges it after `time`, and returns the next piece's size.
    const auto deliver_in = [&](Nanos time) {
        while (const std::size_t bytes = link.window.next_piece(link.now, link.limits))
            link.window.sent(link.now, link.offset += bytes, bytes);
        link.window.acknowledge(link.now += time, link.offset, link.limits);
        return link.window.next_piece(link.now, link.limits);
    };
    const std::size_t usual = deliver_in(link.window.delivery_time());
    EXPECT_LT(deliver_in(25ms), usual * 21 / 20);
    EXPECT_GT(deliver_in(25ms), usual * 5 / 4);
}

TEST(SendWindow, IsNotStarvedByADelayWithAnotherCause) {
    WindowedLink link{.rate = 100'000'000};
    link.run_for(1s);
    link.round_trip = 100ms;
    link.run_for(2s);
    const std::uint64_t before = link.window.delivered_bytes();
    link.run_for(1s);
    EXPECT_GT(link.window.delivered_bytes() - before, 500'000U);
}

TEST(SendWindow, BeginsSmallAgainAfterAPause) {
    WindowedLink link{.rate = 100'000'000};
    link.run_for(1s);
    link.window.acknowledge(link.now, link.offset, link.limits);
    EXPECT_EQ(link.window.next_piece(link.now + 900ms, link.limits), 64U << 10);
    EXPECT_EQ(link.window.next_piece(link.now + 1100ms, link.limits), 2048U);
}

}  // namespace
}  // namespace quorate::base
