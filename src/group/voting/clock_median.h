// Computes the majority time from samples of the voters' wall clocks. A minority of wrong clocks
// cannot move it outside the range of the correct ones.
#pragma once

#include <optional>
#include <span>

#include "base/majority_time.h"
#include "wire/frame.h"

namespace quorate::group {

/// Returns the median of the trusted samples, whose clocks are believed to be synchronised. Uses
/// all samples instead if none is trusted, or if a majority agrees on a clearly different time.
/// Reorders `samples`, which must not be empty.
///
/// If the number of samples is even, or `missing` voters have sent none, the median is known only
/// to lie between two of the clocks. The result is normally the midpoint of those two. But if they
/// are far apart and one of them is close to the `previous` median, the result is that clock,
/// because the other has presumably been stepped.
base::ClockMedian find_median(std::span<wire::WallSample> samples, std::size_t missing,
                              const std::optional<base::ClockMedian>& previous);

}  // namespace quorate::group
