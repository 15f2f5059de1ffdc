// Measures the wake-up latency of threads that only sleep. This is the machine's own latency, and a
// lower bound for any loop that runs at the same time.
#pragma once

#include <pthread.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <thread>
#include <vector>

namespace quorate::bench {

class BareSleeper {
public:
    /// If `comes_first` is true, starts one thread per CPU at the highest SCHED_FIFO priority;
    /// these threads are late only if the whole machine stalls. Otherwise starts one ordinary
    /// thread.
    explicit BareSleeper(bool comes_first) : comes_first_(comes_first) {
        const unsigned count = comes_first ? std::thread::hardware_concurrency() : 1;
        for (unsigned i = 0; i < count; ++i) {
            threads_.emplace_back([this, i] {
                if (comes_first_) come_first_on(i);
                run();
            });
        }
    }
    ~BareSleeper() {
        ends_ = true;
        for (std::thread& each : threads_) each.join();
    }
    BareSleeper(const BareSleeper&) = delete;
    BareSleeper& operator=(const BareSleeper&) = delete;

    const char* what() const {
        return comes_first_ ? "wake-up latency of one sleeping top-priority thread per CPU"
                            : "wake-up latency of a sleeping thread on the same busy machine";
    }
    /// Returns the maximum wake-up latency since the previous call, in nanoseconds.
    std::int64_t latest() { return latest_.exchange(0); }

private:
    static void come_first_on(unsigned processor) {
        cpu_set_t own;
        CPU_ZERO(&own);
        CPU_SET(processor, &own);
        pthread_setaffinity_np(pthread_self(), sizeof own, &own);
        const sched_param first{.sched_priority = sched_get_priority_max(SCHED_FIFO)};
        pthread_setschedparam(pthread_self(), SCHED_FIFO, &first);
    }
    void run() {
        using Clock = std::chrono::steady_clock;
        while (!ends_) {
            const auto until = Clock::now() + std::chrono::milliseconds(1);
            std::this_thread::sleep_until(until);
            const std::int64_t late = (Clock::now() - until).count();
            for (std::int64_t seen = latest_; late > seen;) {
                if (latest_.compare_exchange_weak(seen, late)) break;
            }
        }
    }

    const bool comes_first_;
    std::atomic<std::int64_t> latest_{0};
    std::atomic<bool> ends_{false};
    std::vector<std::thread> threads_;
};

}  // namespace quorate::bench
