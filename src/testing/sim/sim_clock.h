// One machine's clocks. They run at a rate of their own, within the stated drift; suspend stops the
// monotonic ones and not the others; the wall clock can be stepped. A time service can slew
// CLOCK_MONOTONIC, on which threads sleep, beyond any drift.
//
// Simulated time is the measure that the checkers judge by; no member ever sees it.
#pragma once

#include "io/clock.h"
#include "testing/sim/scheduler.h"

namespace quorate::sim {

class SimClock final : public io::Clock {
public:
    struct Settings {
        Nanos monotonic{};  ///< readings at simulated time 0
        Nanos elapsed{};
        Nanos raw{};
        Nanos realtime{};
        double rate_error = 0;  ///< 0.01: runs one per cent fast
    };

    SimClock(const Scheduler& scheduler, const Settings& settings);

    base::Moment now() override;
    Nanos realtime() override;
    Nanos action_time(ActionClock) override { return realtime(); }
    /// How far the wall clock really is from the truth; of one that is far off nobody can say.
    std::optional<Nanos> error_bound(ActionClock) override;
    bool is_filtered() override { return has_seccomp_filter; }
    bool has_seccomp_filter = false;
    bool is_synchronised(ActionClock clock) override {
        return reported_bound ? has_time_service_ : error_bound(clock).has_value();
    }

    /// CLOCK_REALTIME of a clock without an error.
    static Nanos true_realtime(Nanos simulated) { return epoch + simulated; }
    static constexpr Nanos epoch = std::chrono::hours(24 * 365 * 55);
    /// Simulated time at which CLOCK_REALTIME reaches `reading`, if nobody steps it.
    Nanos when_realtime(Nanos reading) const { return when_local(reading - settings_.realtime); }
    /// Simulated time at which CLOCK_MONOTONIC reaches `reading`, if the machine is not suspended.
    Nanos when_monotonic(Nanos reading) const;
    /// Simulated time at which Moment::elapsed reaches `reading`; clamped to [0, base::never].
    Nanos when_elapsed(Nanos reading) const;

    /// Changes Settings::rate_error from now on, without a jump in any reading.
    void set_rate_error(double error);
    double rate_error() const { return settings_.rate_error; }
    void suspend();
    void wake();
    bool suspended() const { return suspended_; }
    /// From now on CLOCK_MONOTONIC runs so much faster than the others: 0.05 is five per cent.
    void slew(double by);
    void step_realtime(Nanos by) { settings_.realtime += by; }
    void set_time_service(bool running) { has_time_service_ = running; }
    /// If set, error_bound() returns its result instead of the true error.
    std::function<std::optional<Nanos>()> reported_bound;

private:
    Nanos local() const;
    Nanos awake() const;
    Nanos when_local(Nanos local) const;

    const Scheduler& scheduler_;
    Settings settings_;
    std::int64_t rate_ = 0;    ///< in 2^-20
    Nanos rate_changed_at_{};  ///< in simulated time
    Nanos local_at_change_{};
    bool suspended_ = false;
    bool has_time_service_ = true;
    Nanos suspended_at_{};
    Nanos slept_{};
    std::int64_t slew_ = 0;  ///< in 2^-20
    Nanos slewed_since_{};   ///< awake() when it began
    Nanos slewed_{};         ///< what earlier ones have gained
};

}  // namespace quorate::sim
