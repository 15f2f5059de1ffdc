// The clocks, as a seam: the real ones in src/group, the simulator's in src/testing.
#pragma once

#include <cstdint>
#include <optional>

#include "base/time.h"
#include "quorate/spec.h"

namespace quorate::io {

/// Returns CLOCK_BOOTTIME at `moment`: CLOCK_MONOTONIC plus the time in suspend.
inline base::Nanos boottime_at(const base::Moment& moment) {
    return moment.monotonic + (moment.elapsed - moment.raw);
}

class Clock {
public:
    virtual ~Clock() = default;
    /// What timeouts, promises and leases count by, read together.
    virtual base::Moment now() = 0;
    /// These three return one field of now(), and may be cheaper.
    virtual base::Nanos monotonic() { return now().monotonic; }
    virtual base::Nanos elapsed() { return now().elapsed; }
    virtual base::Nanos raw() { return now().raw; }
    /// Returns boottime_at(now()), for a third of the cost of elapsed().
    virtual base::Nanos boottime() { return boottime_at(now()); }
    /// Returns the processor's cycle counter, which is cheaper than any clock, or 0 if it has none.
    virtual std::uint64_t cycles() { return 0; }
    /// CLOCK_REALTIME, nanoseconds since 1970. For stamps and founding epochs alone (rule 10).
    virtual base::Nanos realtime() = 0;
    /// What moments of actions are read on.
    virtual base::Nanos action_time(ActionClock clock) = 0;
    /// How far that clock may be from the truth; nothing where nobody can tell.
    virtual std::optional<base::Nanos> error_bound(ActionClock clock) = 0;
    /// Returns true if a seccomp filter might kill the process for error_bound() or
    /// is_synchronised().
    virtual bool is_filtered() { return false; }
    /// Returns whether a time service keeps that clock, even if it reports no error bound.
    virtual bool is_synchronised(ActionClock clock) { return error_bound(clock).has_value(); }
};

}  // namespace quorate::io
