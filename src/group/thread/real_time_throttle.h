// When a worker with real-time priority that is always busy rests for others: a millisecond for
// each four of work. Otherwise Linux takes its processor away, for 50 ms at once
// (docs/concepts/real_time.md).
//
//   RealTimeThrottle throttle(now);
//   if (const auto end = throttle.end(now, slept)) wait_until({}, *end);      // once a turn
//
// What it sleeps by itself counts, as others get the processor then. (Where that is another such
// worker, ordinary threads get nothing.) All workers of a machine rest up to the same moments of
// CLOCK_MONOTONIC, unless a long turn makes them miss those: otherwise one of them would work on
// the processor that another one has left to ordinary threads. Pure value.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "base/time.h"

namespace quorate::group {

class RealTimeThrottle {
public:
    explicit RealTimeThrottle(base::Nanos now) : counted_(now) {}

    /// Of the rest that is due; nothing: none is. `slept`: since the last call, but for that rest.
    std::optional<base::Nanos> end(base::Nanos now, base::Nanos slept) {
        awake_ += std::max(now - counted_ - slept, base::Nanos(0));
        ++sleeps_;
        slept = std::max(slept - switch_cost_, base::Nanos(0));
        const base::Nanos worked = std::max(now - counted_ - slept, base::Nanos(0));
        owed_ = std::clamp(owed_ + worked / work_for_each_rest - slept, base::Nanos(0), longest);
        counted_ = now;
        const base::Nanos next = now - now % period + period;
        const bool others_rest = now >= next - owed_;
        const bool missed_that = owed_ == longest;
        if (!others_rest && !missed_that) return std::nullopt;
        counted_ = std::min(next, now + owed_);
        owed_ -= counted_ - now;
        return counted_;
    }

    /// Measures, once per period, the processor time that a sleep takes for its system call and its
    /// context switches. If that counted as rest, a worker that an ordinary thread wakes for each
    /// request would starve that thread. `read_cpu_time` returns the worker's processor time.
    template <class Read>
    void calibrate(base::Nanos now, Read read_cpu_time) {
        if (now < calibrated_ + period || sleeps_ == 0) return;
        calibrated_ = now;
        const base::Nanos cpu_time = read_cpu_time();
        const base::Nanos in_sleeps =
            cpu_time - std::exchange(cpu_time_, cpu_time) - std::exchange(awake_, {});
        switch_cost_ = std::max(in_sleeps, base::Nanos(0)) / std::exchange(sleeps_, 0);
    }

private:
    static constexpr base::Nanos period = std::chrono::milliseconds(10);
    /// Ordinary threads need 5%. The margin is for other real-time threads, which may take half of
    /// the processor, and with it half of each rest.
    static constexpr int work_for_each_rest = 4;
    static constexpr base::Nanos longest = std::chrono::microseconds(2500);

    base::Nanos counted_;  ///< up to then
    base::Nanos owed_{};   ///< of rest
    base::Nanos switch_cost_{};
    // At the last calibration, and since then:
    base::Nanos calibrated_ = counted_;
    base::Nanos cpu_time_{};
    base::Nanos awake_{};
    int sleeps_ = 0;
};

}  // namespace quorate::group
