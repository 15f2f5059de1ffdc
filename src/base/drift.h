// Clock drift bounds, and conversion of a duration between two machines' clocks. The `drift`
// parameter of each function is the maximum relative difference between the two clocks' rates (0.01
// means 1%).
#pragma once

#include "base/time.h"

namespace quorate::base {

/// The maximum rate error of CLOCK_MONOTONIC_RAW (Moment::raw), in ppm. The kernel assumes the same
/// bound.
inline constexpr std::int64_t own_drift_ppm = 500;
/// The maximum rate difference between the raw clocks of two machines, in ppm: one may run fast
/// while the other runs slow.
inline constexpr std::int64_t raw_drift_ppm = 2 * own_drift_ppm + 1;

/// Shortens `time` by the relative clock `drift`. The result, measured locally, ends no later than
/// `time` measured on another machine.
inline Nanos shorter_than(Nanos time, double drift) {
    return Nanos(static_cast<Nanos::rep>(static_cast<double>(time.count()) * (1.0 - drift)));
}
/// Lengthens `time` by the relative clock `drift`. The result, measured locally, ends later than
/// `time` measured on another machine.
inline Nanos longer_than(Nanos time, double drift) {
    return Nanos(static_cast<Nanos::rep>(static_cast<double>(time.count()) / (1.0 - drift)) + 1);
}

}  // namespace quorate::base
