// Computes the majority time from samples of the voters' wall clocks. A minority of wrong clocks
// cannot move it outside the range of the correct ones.
#pragma once

#include <optional>
#include <span>

#include "base/majority_time.h"
#include "wire/frame.h"

namespace quorate::group {

/// Returns the median of the clocks in `samples`. Reorders `samples`, which must not be empty.
///
/// The median normally covers only the trusted samples (from clocks believed to be synchronised).
/// It covers all samples in two cases: no sample is trusted, or a majority agrees on a time that
/// clearly differs from the median of the trusted samples.
///
/// There is no single middle clock if the number of samples is even, or if some voters have sent no
/// sample (`missing` counts them). Two clocks then bracket the median, and the result is normally
/// their midpoint. But if the two are far apart and one is close to the `previous` median, the
/// result is that clock. The other clock has presumably been stepped.
base::ClockMedian find_median(std::span<wire::WallSample> samples, std::size_t missing,
                              const std::optional<base::ClockMedian>& previous);

/// A sample, and the sum of the steps that its clock has made while this leader observed it.
struct ObservedClock {
    wire::WallSample sample;
    base::Nanos stepped{};
};

/// Keeps a clock that is within its stated bound (WallSample::bound) from making a more exact clock
/// appear wrong. Returns the time nearest to `median` that lies within the bounds of the most
/// `clocks`, if those are a majority of all `counted` clocks. Otherwise returns `median`.
///
/// A clock that has been stepped away from `median` is presumed wrong, and supports no other time.
base::ClockMedian fit_to_bounds(const base::ClockMedian& median,
                                std::span<const ObservedClock> clocks, std::size_t counted);

}  // namespace quorate::group
