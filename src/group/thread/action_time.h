// The clocks that actions are timed by, as the component and the action thread read them: without
// the group's worker.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <optional>

#include "base/group_time.h"
#include "group/thread/shared_value.h"
#include "group/thread/system_clock.h"

namespace quorate::group {

/// Group time for any thread: written by a group's worker, read without a lock. Within an
/// incarnation it is never seen to go back, unless it would have to stand still for long.
class SharedGroupTime {
public:
    /// One thread at a time.
    void set(const base::GroupTime& time) {
        if (time.incarnation != incarnation_) {
            // Whoever still reads the former one's time must not hold this one's up.
            ++timeline_;
            shown_[timeline_ % kept].store(0, std::memory_order_release);
            incarnation_ = time.incarnation;
        }
        newest_.store({time, timeline_});
    }

    /// Where what is known now is behind what somebody has read already, time stands still. It is
    /// far behind where a leader had to begin anew, because it didn't know the time.
    base::Nanos read(base::Nanos raw) const {
        const Seen seen = newest_.load();
        const std::int64_t now = seen.time.read(raw).count();
        std::atomic<std::int64_t>& shown = shown_[static_cast<std::size_t>(seen.timeline) % kept];
        std::int64_t latest = shown.load(std::memory_order_relaxed);
        while (latest < now || latest - now > longest_standstill.count()) {
            if (shown.compare_exchange_weak(latest, now)) return base::Nanos(now);
        }
        return base::Nanos(latest);
    }

    /// The bound on what read() is off by, for moments agreed on when the timeline had strayed by
    /// `then`.
    std::optional<base::Nanos> error(const base::Moment& now,
                                     std::optional<base::Nanos> then = {}) const {
        const Seen seen = newest_.load();
        const std::optional<base::Nanos> error = seen.time.error_at(now);
        if (!error) return std::nullopt;
        const base::Nanos stood_still = read(now.raw) - seen.time.read(now.raw);
        const base::Nanos strayed = then ? seen.time.strayed_since(*then) : base::Nanos{0};
        return *error + std::max(stood_still, base::Nanos{0}) + strayed;
    }

private:
    static constexpr std::size_t kept = 4;
    static constexpr base::Nanos longest_standstill = std::chrono::seconds(1);
    static_assert(std::atomic<std::int64_t>::is_always_lock_free);
    struct Seen {
        base::GroupTime time;
        std::int64_t timeline = 0;
    };

    SharedValue<Seen> newest_;
    mutable std::array<std::atomic<std::int64_t>, kept> shown_{};
    IncarnationId incarnation_;  ///< the writer's
    std::int64_t timeline_ = 0;  ///< the writer's: counts incarnations
};

/// What a member goes by, besides the machine's clocks.
struct ClockSources {
    std::optional<base::Nanos> stated_error;  ///< instead of the kernel's word
    const SharedGroupTime& group_time;        ///< outlives all that reads it
};

/// The clock that actions are timed by. Any thread; never blocks.
///
///   ActionTime clock(ActionClock::group, {options.clock_error, published.group_time()});
///   clock.read();
///   clock.error();
class ActionTime {
public:
    ActionTime(ActionClock clock, const ClockSources& sources) : clock_(clock), sources_(sources) {}

    base::Nanos read() const {
        if (clock_ == ActionClock::group) return sources_.group_time.read(read_raw());
        return read_action_clock(clock_);
    }
    /// The bound on it; nothing where nobody can tell. `strayed`: of the terms that were agreed on,
    /// if it is for such.
    std::optional<base::Nanos> error(std::optional<base::Nanos> strayed = {}) const {
        if (clock_ == ActionClock::group) {
            return sources_.group_time.error(SystemClock().now(), strayed);
        }
        return sources_.stated_error ? sources_.stated_error : action_clock_error(clock_);
    }

private:
    ActionClock clock_;
    ClockSources sources_;
};

}  // namespace quorate::group
