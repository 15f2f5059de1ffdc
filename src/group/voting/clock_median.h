// Computes the majority time from samples of the voters' wall clocks. A minority of wrong clocks
// cannot move it outside the range of the correct ones.
#pragma once

#include <optional>
#include <span>

#include "base/majority_time.h"
#include "wire/frame.h"

namespace quorate::group {

/// Returns the median of `samples`, or of the trusted ones unless a majority agrees against them.
/// The clocks of the `missing` voters could have any value, so like an even count they leave a
/// range of possible medians. If that range is wide and one end continues `previous`, returns that
/// end, because the other clock has been stepped. Reorders `samples`, which must not be empty.
base::ClockMedian find_median(std::span<wire::WallSample> samples, std::size_t missing,
                              const std::optional<base::ClockMedian>& previous);

}  // namespace quorate::group
