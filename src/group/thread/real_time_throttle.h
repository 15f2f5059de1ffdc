// Decides when a continuously busy real-time worker pauses to let ordinary threads run: 1 ms for
// every 4 ms of work. Without these pauses, Linux would throttle the worker for 50 ms at a time
// (docs/concepts/real_time.md).
//
//   RealTimeThrottle throttle(now);
//   if (const auto end = throttle.end(now, slept)) wait_until({}, *end);  // once per iteration
//
// Time that the worker sleeps anyway counts as a pause, because other threads can run then. (If
// another real-time worker uses that time, ordinary threads get none of it.) All workers on a
// machine align their pauses to end at multiples of 10 ms on CLOCK_MONOTONIC, because otherwise one
// worker would take the processor that another had just yielded. A worker that misses the common
// pause, because of a long loop iteration, pauses on its own. The class makes no system calls.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "base/time.h"

namespace quorate::group {

class RealTimeThrottle {
public:
    explicit RealTimeThrottle(base::Nanos now) : counted_(now) {}

    /// Returns the end time of the pause that is due now, or nullopt if none is due. `slept` is the
    /// time that the worker has slept since the previous call, excluding any pause that the
    /// previous call returned.
    std::optional<base::Nanos> end(base::Nanos now, base::Nanos slept) {
        awake_ += std::max(now - counted_ - slept, base::Nanos(0));
        ++sleeps_;
        slept = std::max(slept - switch_cost_, base::Nanos(0));
        const base::Nanos worked = std::max(now - counted_ - slept, base::Nanos(0));
        pause_due_ =
            std::clamp(pause_due_ + worked / work_for_each_rest - slept, base::Nanos(0), longest);
        counted_ = now;
        const base::Nanos next = now - now % period + period;
        const bool others_rest = now >= next - pause_due_;
        const bool missed_that = pause_due_ == longest;
        if (!others_rest && !missed_that) return std::nullopt;
        counted_ = std::min(next, now + pause_due_);
        pause_due_ -= counted_ - now;
        return counted_;
    }

    /// Measures, at most once per period, the average processor time that a sleep spends on its
    /// system call and context switches. end() counts that overhead as work. If the overhead
    /// counted as a pause, an ordinary thread that wakes the worker for each request would be
    /// starved by the worker. `read_cpu_time` returns the worker's processor time.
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
    /// The ratio of work time to pause time, which makes the worker pause for 20% of the time.
    /// Linux does not throttle the worker as long as ordinary threads get 5% of the processor. The
    /// margin allows for other real-time threads, which may use half of the processor, and
    /// therefore half of each pause.
    static constexpr int work_for_each_rest = 4;
    static constexpr base::Nanos longest = std::chrono::microseconds(2500);

    base::Nanos counted_;      ///< the time up to which work and pauses are accounted for
    base::Nanos pause_due_{};  ///< the pause time that the worker has accumulated but not taken
    base::Nanos switch_cost_{};
    // The time and CPU time of the last calibration, and the awake time and sleeps since then.
    base::Nanos calibrated_ = counted_;
    base::Nanos cpu_time_{};
    base::Nanos awake_{};
    int sleeps_ = 0;
};

}  // namespace quorate::group
