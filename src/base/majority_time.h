// The *majority time* is the median of the voters' wall clocks (docs/internals/polls.md, Wall
// clocks). MajorityTime is one member's estimate of it, as a plain value that any thread can use.
#pragma once

#include "base/time.h"

namespace quorate::base {

/// The result of comparing the voters' wall clocks.
struct ClockMedian {
    /// The median of the voters' wall clocks minus a reference clock. In a message from the leader
    /// (wire::Tick), the reference is the group's shared clock. In a MajorityTime, it is the local
    /// CLOCK_MONOTONIC_RAW.
    Nanos offset{};
    Nanos error = never;  ///< bounds the measurement error; `never` if nothing was measured
    /// If the number of voters is even, or some voters' clocks were not sampled, the median is only
    /// known to lie in a range. That range is `offset` ± `spread`.
    Nanos spread{};
    /// How much the voters' clocks disagree: the median distance between a sampled clock and the
    /// majority time. Each distance is first reduced by its measurement error.
    Nanos scatter{};
    bool operator==(const ClockMedian&) const = default;
};

struct MajorityTime {
    ClockMedian median;  ///< majority time = CLOCK_MONOTONIC_RAW (Moment::raw) + `median.offset`
    /// The time (Moment::raw) at which the error bound was `median.error`. Because clocks drift,
    /// the bound grows by `drift_ppm` millionths of the time that has passed since.
    Nanos since{};
    std::int64_t drift_ppm = 0;
    /// The host's total time in suspend when the estimate was made. Moment::raw stops during a
    /// suspend, so the estimate is invalid once the host has been suspended again.
    Nanos slept{};
    /// This member's wall clock minus CLOCK_MONOTONIC_RAW, measured at the time `since`.
    Nanos own_offset{};
    /// A lower bound on how far this member's wall clock was from the majority time, at `since`.
    Nanos own_distance{};

    bool is_valid_at(const Moment& now) const {
        return median.error != never && now.elapsed - now.raw == slept;
    }
};

}  // namespace quorate::base
