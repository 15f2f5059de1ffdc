// For tests which say that nothing is disturbed. A virtual machine stands still now and then, for a
// second and more. Leases run out meanwhile, as they should, so such a run has shown nothing.
#pragma once

#include <gtest/gtest-spi.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <exception>
#include <functional>
#include <iostream>
#include <optional>
#include <string>
#include <thread>
#include <utility>

namespace quorate::blackbox {

/// Tells whether a thread that only sleeps was ever woken so late that a calm timing may suffer.
class Standstill {
public:
    bool has_happened() const { return Clock::now() - awake_at_.load() > too_late || happened_; }

private:
    using Clock = std::chrono::steady_clock;
    static constexpr std::chrono::milliseconds too_late{300};

    void watch(const std::stop_token& stop) {
        while (!stop.stop_requested()) {
            std::this_thread::sleep_for(too_late / 30);
            const auto now = Clock::now();
            if (now - awake_at_.load() > too_late) happened_ = true;
            awake_at_ = now;
        }
    }

    std::atomic<bool> happened_ = false;
    std::atomic<Clock::time_point> awake_at_ = Clock::now();
    std::jthread witness_{[this](const std::stop_token& stop) { watch(stop); }};
};

/// Keeps this thread's failures back while it lives.
class KeptFailures : public testing::ScopedFakeTestPartResultReporter {
public:
    KeptFailures() : ScopedFakeTestPartResultReporter(nullptr) {}
    void ReportTestPartResult(const testing::TestPartResult& result) override {
        if (text.empty()) follow_a_standstill = standstill_.has_happened();
        text += testing::PrintToString(result);
    }

    std::string text;
    bool follow_a_standstill = false;  ///< it came before the first of them

private:
    Standstill standstill_;
};

/// Tells `story` anew if it has failed after the machine stood still, three times at most. So it
/// has to hold once from start to end. Not for stories about faults: they hold whatever happens.
inline void on_a_running_machine(const std::function<void()>& story) {
    for (int again = 0;; ++again) {
        std::optional<KeptFailures> kept(std::in_place);
        try {
            story();
        } catch (const std::exception& error) {
            ADD_FAILURE() << error.what();
        }
        const std::string failures = kept->text;
        const bool is_void = kept->follow_a_standstill && again < 3;
        kept.reset();
        if (failures.empty()) return;
        if (!is_void) FAIL() << failures;
        std::cout << "The machine stood still, so this is told anew: " << failures;
    }
}

}  // namespace quorate::blackbox
