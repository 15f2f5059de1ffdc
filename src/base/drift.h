// Clock drift bounds, and conversion of a duration between two machines' clocks. `drift` is the
// maximum relative difference between their rates (0.01 means 1%).
#pragma once

#include "base/time.h"

namespace quorate::base {

/// The maximum rate error of an unslewed clock (Moment::raw), in ppm. The kernel assumes the same
/// bound.
inline constexpr std::int64_t own_drift_ppm = 500;
/// The maximum rate difference between two unslewed clocks, in ppm: one may run fast while the
/// other runs slow.
inline constexpr std::int64_t raw_drift_ppm = 2 * own_drift_ppm + 1;

/// Returns a local duration that ends no later than `time` ends on the other machine's clock.
inline Nanos shorter_than(Nanos time, double drift) {
    return Nanos(static_cast<Nanos::rep>(static_cast<double>(time.count()) * (1.0 - drift)));
}
/// Returns a local duration that ends only after `time` has ended on the other machine's clock.
inline Nanos longer_than(Nanos time, double drift) {
    return Nanos(static_cast<Nanos::rep>(static_cast<double>(time.count()) / (1.0 - drift)) + 1);
}

}  // namespace quorate::base
