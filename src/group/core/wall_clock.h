// Reads a host's wall clock and computes its error bound from the kernel's estimate,
// MemberOptions::clock_error and the majority time (the median of the voters' wall clocks). Both
// the worker and the thread that runs timed actions use WallClock. No call blocks.
//
//   const WallClock wall{host, ActionClock::realtime, options.clock_error, majority_time};
//   if (const auto error = wall.error(false); error && *error <= tolerance) act();
#pragma once

#include <algorithm>
#include <optional>

#include "base/majority_time.h"
#include "io/clock.h"
#include "quorate/events.h"
#include "quorate/spec.h"

namespace quorate::group {

/// A wall clock and the steady clocks, read at about one instant.
struct WallReading {
    base::Moment now;
    base::Nanos offset{};  ///< the wall clock minus Moment::raw
    base::Nanos error{};   ///< the error bound of `offset`; large if read() was preempted
};

/// A comparison of a wall clock with the majority time.
struct Deviation {
    base::Nanos majority_time{};
    base::Nanos offset{};  ///< the wall clock minus `majority_time`
    base::Nanos error{};   ///< the error bound of `majority_time` and of `offset`
    base::Nanos proven{};  ///< the wall clock is off by at least this much

    base::Nanos bound() const { return std::chrono::abs(offset) + error; }
};

struct WallClock {
    io::Clock& host;
    ActionClock clock;
    std::optional<base::Nanos> stated_error;
    base::MajorityTime majority;

    WallReading read() const;
    /// Compares the wall clock with the majority time (the median of the voters' wall clocks).
    /// Returns nullopt if the majority time is unknown. Makes no system call.
    std::optional<Deviation> deviation() const;
    /// Returns the current time for deciding whether a timed action is due. Normally that is the
    /// wall clock's reading. While the wall clock is provably off by more than `tolerance`, it is
    /// the majority time instead. So if the wall clock jumps and is corrected before the action is
    /// due, the action is not affected.
    base::Nanos time_for(base::Nanos tolerance) const;
    /// Returns `stated_error` (MemberOptions::clock_error) if set, or else the kernel's error
    /// bound. Returns nullopt if neither is available.
    std::optional<base::Nanos> reported_error() const;
    /// Returns whether error() may treat closeness to the majority time as proof that the clock is
    /// accurate, and so use Deviation::bound() as the error bound.
    /// - If the user has set `stated_error`, returns false.
    /// - For an action scheduled as a delay from now (`is_relative`), returns true, because the
    ///   members' clocks only need to agree with each other.
    /// - For an action at an absolute time, returns true only if this clock is synchronised (by
    ///   NTP, for example), because the voters' clocks can agree and all be wrong.
    bool may_use_agreement(bool is_relative) const;
    /// Returns an upper bound on how far off the wall clock is, or nullopt if none is known. Uses
    /// reported_error(), or Deviation::bound() if that is smaller and may_use_agreement() allows
    /// it. The result is never below Deviation::proven.
    std::optional<base::Nanos> error(bool is_relative) const;
};

/// The worker's knowledge of the voters' wall clocks. WallClockMonitor maintains it.
struct WallClocks {
    io::Clock& host;
    const MemberOptions& member;
    base::MajorityTime majority_time = {};
    /// Requests and votes that need the majority time wait for its first measurement until this
    /// deadline. It is `never` while no leader is known, and long_ago if there is nothing to await.
    base::Nanos pending_until = base::never;
    /// When this member first requested or saw a timed action. Under a seccomp filter, which might
    /// kill the process for calling adjtimex(), the worker makes no such call before this time.
    base::Nanos first_action_at = base::never;

    void note_action(base::Nanos now) { first_action_at = std::min(first_action_at, now); }
    bool are_used() const {
        return member.clock == ActionClock::realtime || member.clock == ActionClock::tai;
    }
    WallClock own() const { return {host, member.clock, member.clock_error, majority_time}; }
    /// Sets GroupStatus::clock_offset and its error.
    void write_offset(GroupStatus& status) const;
};

}  // namespace quorate::group
