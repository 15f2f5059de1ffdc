#include "quorate/metrics.h"

#include <algorithm>
#include <numeric>

namespace quorate {

void DurationHistogram::add(Duration duration) {
    const std::int64_t ns = std::max<std::int64_t>(duration.count(), 0);
    const auto range = std::lower_bound(bounds_ns.begin(), bounds_ns.end(), ns);
    ++counts_[static_cast<std::size_t>(range - bounds_ns.begin())];
    sum_ += Duration(ns);
}

std::uint64_t DurationHistogram::count() const {
    return std::accumulate(counts_.begin(), counts_.end(), std::uint64_t{0});
}

}  // namespace quorate
