#include "group/voting/clock_median.h"

#include <algorithm>

namespace quorate::group {

namespace {

/// Returns the `rank`-th smallest value of `key(sample)`, counting from 0. Reorders `samples`.
template <class Key>
base::Nanos key_of_rank(std::span<wire::WallSample> samples, std::size_t rank, const Key& key) {
    std::nth_element(samples.begin(), samples.begin() + static_cast<std::ptrdiff_t>(rank),
                     samples.end(),
                     [&](const auto& one, const auto& other) { return key(one) < key(other); });
    return key(samples[rank]);
}

/// Returns the `rank`-th smallest clock offset, counting from 0, and its error. Each sample is an
/// interval, offset ± error. The true `rank`-th offset lies between the `rank`-th smallest lower
/// end and the `rank`-th smallest upper end of these intervals. Ranking the two ends separately
/// keeps one imprecise sample from widening the result much.
base::ClockMedian clock_of_rank(std::span<wire::WallSample> samples, std::size_t rank) {
    const base::Nanos low =
        key_of_rank(samples, rank, [](const auto& each) { return each.offset - each.error; });
    const base::Nanos high =
        key_of_rank(samples, rank, [](const auto& each) { return each.offset + each.error; });
    const base::Nanos middle = low + (high - low) / 2;
    return {middle, high - middle};
}

/// Returns the median of `counted`, a subset of `samples`. The result's `scatter` (the clocks'
/// typical distance from the median) is computed from all `samples`. See find_median() for
/// `missing` and `previous`.
base::ClockMedian median_of_part(std::span<wire::WallSample> counted,
                                 std::span<wire::WallSample> samples, std::size_t missing,
                                 const std::optional<base::ClockMedian>& previous) {
    using std::chrono::abs;
    const std::size_t last = counted.size() - 1;
    const std::size_t highest_rank = std::min((counted.size() + missing) / 2, last);
    const base::ClockMedian lower = clock_of_rank(counted, last - highest_rank);
    const base::ClockMedian upper = clock_of_rank(counted, highest_rank);
    const base::Nanos middle = lower.offset + (upper.offset - lower.offset) / 2;
    const base::Nanos spread = upper.offset - middle;
    base::ClockMedian median{middle, std::max(lower.error, upper.error), spread};
    for (const base::ClockMedian& candidate : {lower, upper}) {
        if (previous && abs(candidate.offset - previous->offset) + previous->spread +
                                previous->error + candidate.error <
                            spread / 2)
            median = candidate;
    }
    median.scatter = key_of_rank(samples, samples.size() / 2, [&](const auto& each) {
        return std::max(abs(each.offset - median.offset) - each.error - median.error,
                        base::Nanos{});
    });
    return median;
}

}  // namespace

base::ClockMedian find_median(std::span<wire::WallSample> samples, std::size_t missing,
                              const std::optional<base::ClockMedian>& previous) {
    const base::ClockMedian of_all = median_of_part(samples, samples, missing, previous);
    const auto untrusted = std::partition(samples.begin(), samples.end(),
                                          [](const auto& each) { return each.is_trusted; });
    if (untrusted == samples.begin() || untrusted == samples.end()) return of_all;
    const base::ClockMedian of_trusted =
        median_of_part({samples.begin(), untrusted}, samples, missing, previous);
    const bool majority_agrees =
        of_all.spread + of_all.scatter <=
        (std::chrono::abs(of_trusted.offset - of_all.offset) + of_trusted.spread) / 4;
    return majority_agrees ? of_all : of_trusted;
}

base::ClockMedian fit_to_bounds(const base::ClockMedian& median,
                                std::span<const ObservedClock> clocks, std::size_t counted) {
    using std::chrono::abs;
    const auto has_bound = [](const ObservedClock& clock) {
        return clock.sample.bound > base::Nanos{};
    };
    if (std::ranges::none_of(clocks, has_bound)) return median;
    const auto supports = [&](const ObservedClock& clock, base::Nanos time) {
        const wire::WallSample& sample = clock.sample;
        const base::Nanos distance = sample.offset - median.offset;
        const bool has_stepped_away = abs(distance - clock.stepped) < abs(distance) / 2;
        return sample.is_trusted && !has_stepped_away &&
               abs(sample.offset - time) <= sample.bound + sample.error;
    };
    const auto accepts_median = [&](const ObservedClock& clock) {
        const wire::WallSample& sample = clock.sample;
        return abs(sample.offset - median.offset) + median.spread <=
               sample.bound + sample.error + median.error;
    };
    const std::size_t to_exceed = std::max(
        static_cast<std::size_t>(std::ranges::count_if(clocks, accepts_median)), counted / 2);
    if (to_exceed >= clocks.size()) return median;

    // Of each intersection of bounds, the point nearest to the median is also the nearest point of
    // one of those bounds. So it suffices to try one time for each clock.
    base::ClockMedian best = median;
    std::size_t best_support = 0;
    for (const ObservedClock& clock : clocks) {
        const wire::WallSample& sample = clock.sample;
        const base::Nanos time =
            std::clamp(median.offset, sample.offset - sample.bound, sample.offset + sample.bound);
        const auto support = static_cast<std::size_t>(std::ranges::count_if(
            clocks, [&](const ObservedClock& each) { return supports(each, time); }));
        const bool is_nearer = abs(time - median.offset) < abs(best.offset - median.offset);
        if (support <= to_exceed || support < best_support ||
            (support == best_support && !is_nearer))
            continue;
        best = {time, std::max(median.error, sample.error), {}, median.scatter};
        best_support = support;
    }
    return best;
}

}  // namespace quorate::group
