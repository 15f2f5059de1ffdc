// Computes the majority time from samples of the voters' wall clocks. A minority of wrong clocks
// cannot move it outside the range of the correct ones.
#pragma once

#include <optional>
#include <span>

#include "base/majority_time.h"
#include "wire/frame.h"

namespace quorate::group {

/// Returns the median of the samples that have `is_trusted` set. Uses all samples instead if none
/// is trusted, or if a majority agrees on a clearly different time. Reorders `samples`, which must
/// not be empty.
///
/// An even count, or the unknown clocks of the `missing` voters, leave a range of possible medians.
/// If that range is wide and one end is close to `previous`, returns that end, because the clock at
/// the other end has presumably been stepped.
base::ClockMedian find_median(std::span<wire::WallSample> samples, std::size_t missing,
                              const std::optional<base::ClockMedian>& previous);

}  // namespace quorate::group
