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
/// Only trusted samples (from clocks believed to be synchronised) count. All samples count if none
/// is trusted, or if a majority agrees on a time that clearly differs from the trusted median.
///
/// With an even number of samples, or with `missing` voters that have sent none, two clocks bracket
/// the median, and the result is their midpoint. If the two are far apart and one is close to the
/// `previous` median, the other has presumably been stepped, so the result is the close one.
base::ClockMedian find_median(std::span<wire::WallSample> samples, std::size_t missing,
                              const std::optional<base::ClockMedian>& previous);

}  // namespace quorate::group
