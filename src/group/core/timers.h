// The named timers of one member. The loop sleeps until the earliest one expires, and then runs the
// subsystem that owns it.
//
//   context.timers.arm(Timer::probes, at);
//
// A subsystem's timers are stopped before it runs, so its parts must arm those that they still
// need.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

#include "base/time.h"

namespace quorate::group {

/// The timers, grouped by their owner. A *deferrable* timer does not wake the loop: its subsystem
/// runs in the next iteration that has another cause, which is the next heartbeat at the latest.
enum class Timer : std::uint8_t {
    // the loop
    heartbeat,  ///< The periodic work of all subsystems.
    raft,       ///< Raft's own timeouts, or output that an iteration has left unprocessed.
    backlog,    ///< Requests, events or inputs that an iteration has left for a later one.
    // membership
    hellos,
    beacon,
    probes,
    join_request,
    leave,             ///< The limit on the steps of a stop.
    pair,              ///< The other member of a pair has been silent for too long.
    membership_watch,  ///< Deferrable: a procedure is under way that any frame may advance.
    // messages
    questions,
    // voting
    polls,
    actions,  ///< An action is almost due, and must be stored as settled.
    // machines
    checkpoints,
    // log
    syncs,
    lag,  ///< Deferrable: this member lags, and any applied entry may end that.
    // sessions
    session_lease,
    orphaned_locks,
    client_sessions,
    client_requests,
    node_expiry,
    session_watch,  ///< Deferrable: a retry, a wait for the leader's lease, or a slewed timer.
    // lease
    lease_end,  ///< The lease or component_timeout expires on the leader.
    program,
    component,  ///< Deferrable: the component's progress is sampled.
    // status
    inspections,
};

class TimerTable {
public:
    /// The timers from `first` to `last`, inclusive.
    struct Range {
        Timer first;
        Timer last;
    };

    TimerTable() { times_.fill(base::never); }

    /// Makes `timer` expire at `time` (CLOCK_MONOTONIC), unless it expires earlier anyway.
    void arm(Timer timer, base::Nanos time) { set(timer, std::min(at(timer), time)); }
    void set(Timer timer, base::Nanos time) { times_[index(timer)] = time; }
    void stop(Range range) {
        std::fill(times_.begin() + index(range.first), times_.begin() + index(range.last) + 1,
                  base::never);
    }
    /// Returns when `timer` expires, or base::never if it is stopped.
    base::Nanos at(Timer timer) const { return times_[index(timer)]; }
    base::Nanos earliest(Range range) const {
        return *std::min_element(times_.begin() + index(range.first),
                                 times_.begin() + index(range.last) + 1);
    }
    /// Returns when the earliest timer expires that is not deferrable.
    base::Nanos next_wake_up() const {
        base::Nanos next = base::never;
        for (std::size_t i = 0; i < times_.size(); ++i) {
            if (!is_deferrable(static_cast<Timer>(i))) next = std::min(next, times_[i]);
        }
        return next;
    }

private:
    static constexpr std::size_t index(Timer timer) { return static_cast<std::size_t>(timer); }
    static constexpr bool is_deferrable(Timer timer) {
        return timer == Timer::membership_watch || timer == Timer::lag ||
               timer == Timer::session_watch || timer == Timer::component;
    }

    std::array<base::Nanos, static_cast<std::size_t>(Timer::inspections) + 1> times_{};
};

}  // namespace quorate::group
