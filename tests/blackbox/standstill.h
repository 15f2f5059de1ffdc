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
#include <thread>
#include <utility>

namespace quorate::blackbox {

/// Tells whether a thread that only sleeps was ever woken so late that a calm timing may suffer.
class Standstill {
public:
    /// Ends the watch.
    bool has_happened() {
        witness_ = {};
        return happened_;
    }

private:
    void watch(const std::stop_token& stop) {
        using namespace std::chrono_literals;
        for (auto before = std::chrono::steady_clock::now(); !stop.stop_requested();) {
            std::this_thread::sleep_for(10ms);
            const auto now = std::chrono::steady_clock::now();
            if (now - std::exchange(before, now) > 300ms) happened_ = true;
        }
    }

    std::atomic<bool> happened_ = false;
    std::jthread witness_{[this](const std::stop_token& stop) { watch(stop); }};
};

/// Tells `story` anew if it has failed while the machine stood still, three times at most. So it
/// has to hold once from start to end. Not for what must hold whatever the machine does.
inline void on_a_running_machine(const std::function<void()>& story) {
    for (int again = 0; again < 3; ++again) {
        testing::TestPartResultArray results;
        Standstill standstill;
        {
            const testing::ScopedFakeTestPartResultReporter kept_back(&results);
            try {
                story();
            } catch (const std::exception& error) {
                ADD_FAILURE() << error.what();
            }
        }
        if (results.size() == 0) return;
        if (!standstill.has_happened()) {
            for (int i = 0; i < results.size(); ++i) ADD_FAILURE() << results.GetTestPartResult(i);
            return;
        }
        std::cout << "The machine stood still, so this is told anew: "
                  << results.GetTestPartResult(0);
    }
    story();
}

}  // namespace quorate::blackbox
