// Lets the component and the action thread read the clock for timed actions without involving the
// group's worker.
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

/// Shares the group's clock between threads. The worker writes it, and any thread reads it without
/// a lock. Within an incarnation, readings never decrease, unless the clock is set back by more
/// than `longest_standstill`.
class SharedGroupTime {
public:
    /// Publishes a new estimate of group time. Only one thread at a time may call it.
    void set(const base::GroupTime& time) {
        if (time.incarnation != incarnation_) {
            // Switch to the next slot of shown_, which records the highest reading so far. If both
            // incarnations shared a slot, a reader that still uses the old incarnation's time could
            // record a high value and stall the new clock.
            ++timeline_;
            shown_[timeline_ % kept].store(0, std::memory_order_release);
            incarnation_ = time.incarnation;
        }
        newest_.store({time, timeline_});
    }

    /// Returns the group time at the raw clock reading `raw`. If the estimate is behind an earlier
    /// result by at most `longest_standstill`, returns that result, so the clock stands still
    /// instead of running backwards. A larger step back is not hidden. It can occur when a new
    /// leader does not know the group time and restarts the clock.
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

    /// Returns the error bound of read(), or nullopt if it is unknown. For an agreed action, set
    /// `then` to the clock's accumulated error (GroupTime::strayed) at the time of the agreement.
    /// The bound then includes the error that leader changes have added since that time.
    std::optional<base::Nanos> error(const base::Moment& now,
                                     std::optional<base::Nanos> then = {}) const {
        const Seen seen = newest_.load();
        const std::optional<base::Nanos> error = seen.time.error_at(now);
        if (!error) return std::nullopt;
        const base::Nanos stood_still = read(now.raw) - seen.time.read(now.raw);
        const base::Nanos strayed =
            then ? seen.time.error_accumulated_since(*then) : base::Nanos{0};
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
    IncarnationId incarnation_;  ///< the current incarnation; used only by the writer
    std::int64_t timeline_ = 0;  ///< counts incarnations; used only by the writer
};

/// The inputs of ActionTime.
struct ClockSources {
    /// The configured error bound of the machine's clock, which overrides the bound that the kernel
    /// reports. It does not apply to the group clock.
    std::optional<base::Nanos> stated_error;
    const SharedGroupTime& group_time;  ///< must outlive all readers
    io::Clock& host = machine_clock();  ///< must outlive all readers
};

/// Reads the clock that timed actions use. Any thread may use it, and it never blocks.
///
///   ActionTime clock(ActionClock::group, {options.clock_error, published.group_time()});
///   clock.read();
///   clock.error();
class ActionTime {
public:
    ActionTime(ActionClock clock, const ClockSources& sources) : clock_(clock), sources_(sources) {}

    base::Nanos read() const {
        if (clock_ == ActionClock::group) return sources_.group_time.read(sources_.host.raw());
        return sources_.host.action_time(clock_);
    }
    /// Returns the clock's error bound, or nullopt if it is unknown. For an agreed action on the
    /// group clock, `strayed` is the clock's accumulated error (GroupTime::strayed) at the time of
    /// the agreement.
    std::optional<base::Nanos> error(std::optional<base::Nanos> strayed = {}) const {
        if (clock_ == ActionClock::group) {
            return sources_.group_time.error(sources_.host.now(), strayed);
        }
        return sources_.stated_error ? sources_.stated_error : sources_.host.error_bound(clock_);
    }

private:
    ActionClock clock_;
    ClockSources sources_;
};

}  // namespace quorate::group
