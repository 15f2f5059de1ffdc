// GroupTime is one member's estimate of the group clock, the time base that all members share. It
// is a plain value, so any thread can use a copy to read that clock. group/voting/group_clock.h
// computes the estimate.
#pragma once

#include <cstdint>
#include <optional>

#include "base/time.h"
#include "quorate/id.h"

namespace quorate::base {

/// One reading of the clock that all members share, and the local time at which it was taken.
struct GroupTimeReading {
    Nanos time{};
    Nanos taken_at{};  ///< the local clock (Moment::elapsed) when `time` was read
};

struct GroupTime {
    /// If the group clock is corrected backwards by at most this much, readers see it pause. After
    /// a larger correction, they see it step back.
    static constexpr Nanos longest_standstill = std::chrono::seconds(1);

    /// The incarnation that the clock belongs to; empty if not yet known.
    IncarnationId incarnation;
    std::uint64_t term = 0;  ///< the term of the leader whose clock is followed
    Nanos offset{};          ///< best estimate of group time minus Moment::raw
    /// Bound on the error (±) of `offset` at `since`; `never` if there is no bound.
    Nanos error = never;
    Nanos since{};  ///< the Moment::raw at which `error` was valid
    /// The value of Moment::elapsed minus Moment::raw for which `error` is valid. A system suspend
    /// changes that difference, and error_at() then returns nullopt.
    Nanos slept{};
    std::int64_t drift_ppm = 0;  ///< growth rate of `error` after `since`, in ppm
    /// The accumulated clock error: the sum of the errors that new leaders may have introduced when
    /// they took over the group clock. The difference between two readings of this field bounds how
    /// far the group clock has shifted between them. 0 means that the clock has not started.
    Nanos strayed{};

    bool operator==(const GroupTime&) const = default;

    bool has_begun() const { return strayed != Nanos{0}; }
    /// Returns the group time at the local Moment::raw `raw`, or 0 if the clock has not started.
    Nanos read(Nanos raw) const { return has_begun() ? raw + offset : Nanos{0}; }
    std::optional<Nanos> error_at(const Moment& now) const {
        if (error == never || now.elapsed - now.raw != slept) return std::nullopt;
        return error + grown(now.raw - since, drift_ppm);
    }
    /// Returns the clock error accumulated since `strayed` had the value `then`. A group time that
    /// the members agreed on back then may now be off by this much.
    Nanos error_accumulated_since(Nanos then) const {
        return strayed > then ? strayed - then : then - strayed;
    }

    /// Returns an upper bound on how far two clocks drift apart during `time` if their rates differ
    /// by `ppm` parts per million. The computation rounds up and avoids overflow.
    static Nanos grown(Nanos time, std::int64_t ppm) {
        if (time <= Nanos{0} || ppm == 0) return Nanos{0};
        return Nanos(time.count() / 1000 * ppm / 1000 + ppm / 1000 + 1);
    }
};

}  // namespace quorate::base
