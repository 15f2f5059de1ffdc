#include "group/core/wall_clock.h"

#include <algorithm>

#include "base/group_time.h"

namespace quorate::group {

WallReading WallClock::read() const {
    const base::Nanos before = host.raw();
    const base::Nanos wall = host.action_time(clock);
    const base::Moment now = host.now();
    return {now, wall - now.raw, now.raw - before};
}

std::optional<Deviation> WallClock::deviation() const {
    using std::chrono::abs;
    const WallReading own = read();
    if (!majority.is_valid_at(own.now)) return std::nullopt;
    const base::ClockMedian& median = majority.median;
    const base::Nanos offset = own.offset - median.offset;
    const base::Nanos error =
        median.error + own.error +
        base::GroupTime::grown(own.now.raw - majority.since, majority.drift_ppm);
    // Deviation::proven is the greater of two lower bounds on how wrong the wall clock is:
    // - The current `offset` minus its uncertainty, `error`. Without new measurements, as in a
    //   partition, `error` keeps growing, so this bound falls to zero.
    // - `uncorrected`: the deviation at the last measurement, minus any adjustment of the clock
    //   since then. This bound does not depend on the growing `error`.
    const base::Nanos uncorrected =
        majority.own_distance - abs(own.offset - majority.own_offset) - own.error;
    return Deviation{own.now.raw + median.offset, offset, error + median.spread,
                     std::max({abs(offset) + median.spread - error, uncorrected, base::Nanos{}})};
}

base::Nanos WallClock::time_for(base::Nanos tolerance) const {
    const std::optional<Deviation> measured = deviation();
    if (!measured) return host.action_time(clock);
    return measured->majority_time +
           (measured->proven > tolerance ? base::Nanos{} : measured->offset);
}

std::optional<base::Nanos> WallClock::reported_error() const {
    return stated_error ? stated_error : host.error_bound(clock);
}

bool WallClock::may_use_agreement(bool is_relative) const {
    return !stated_error && (is_relative || host.is_synchronised(clock));
}

std::optional<base::Nanos> WallClock::error(bool is_relative) const {
    std::optional<base::Nanos> bound = reported_error();
    const std::optional<Deviation> measured = deviation();
    if (!measured) return bound;
    if (measured->bound() < bound.value_or(base::never) && may_use_agreement(is_relative))
        bound = measured->bound();
    return bound ? std::optional(std::max(*bound, measured->proven)) : std::nullopt;
}

void WallClocks::write_offset(GroupStatus& status) const {
    const std::optional<Deviation> deviation = own().deviation();
    status.clock_offset.reset();
    status.clock_offset_error = {};
    if (!deviation) return;
    // Report the worst-case offset, because it decides whether this member may perform timed
    // actions. With absent voters or an even number of voters, the median of their clocks is a
    // range. If this clock is between 3 and 5 ms ahead of the median, report 5 ms.
    const base::Nanos spread = majority_time.median.spread;
    status.clock_offset = deviation->offset + (deviation->offset.count() < 0 ? -spread : spread);
    status.clock_offset_error = deviation->error - spread;
}

}  // namespace quorate::group
