// The *majority time* is the median of the voters' wall clocks (docs/internals/polls.md, Wall
// clocks). MajorityTime is one member's estimate of it, as a plain value that any thread can use.
#pragma once

#include "base/time.h"

namespace quorate::base {

/// The result of comparing the voters' wall clocks.
struct ClockMedian {
    /// The majority time minus a reference clock: the group clock in a wire::Tick, and Moment::raw
    /// in a MajorityTime.
    Nanos offset{};
    Nanos error = never;  ///< bounds the measurement error; `never` if nothing was measured
    /// The median is a range if the number of voters is even or some are absent. That range extends
    /// this far on either side of `offset`.
    Nanos spread{};
    /// How much the clocks disagree: the smallest distance from `offset` within which a majority of
    /// the sampled clocks may lie.
    Nanos scatter{};
    bool operator==(const ClockMedian&) const = default;
};

struct MajorityTime {
    ClockMedian median;  ///< relative to Moment::raw
    /// The Moment::raw from which `median.error` grows at the rate `drift_ppm`.
    Nanos since{};
    std::int64_t drift_ppm = 0;
    Nanos slept{};       ///< the host's total time in suspend; a change invalidates the estimate
    Nanos own_offset{};  ///< this member's wall clock minus Moment::raw, at `since`
    /// A lower bound on how far this member's wall clock was from the majority time, at `since`.
    Nanos own_distance{};

    bool is_valid_at(const Moment& now) const {
        return median.error != never && now.elapsed - now.raw == slept;
    }
};

}  // namespace quorate::base
