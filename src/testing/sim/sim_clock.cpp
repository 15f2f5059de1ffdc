#include "testing/sim/sim_clock.h"

#include <chrono>

namespace quorate::sim {

namespace {
constexpr int rate_bits = 20;
constexpr Nanos vouched_for = std::chrono::minutes(1);
constexpr Nanos horizon = std::chrono::hours(24 * 365 * 4);

/// Multiplies in two parts, so that the products stay within 63 bits.
Nanos scale(Nanos time, std::int64_t rate) {
    const std::int64_t high = time.count() >> rate_bits;
    const std::int64_t low = time.count() & ((1 << rate_bits) - 1);
    return time + Nanos(high * rate + ((low * rate) >> rate_bits));
}

/// The first time that scale() makes at least `scaled` of.
Nanos unscale(Nanos scaled, std::int64_t rate) {
    Nanos guess = scaled;
    // Each step leaves the rate's share of the error, and what is rounded off.
    for (Nanos off; std::chrono::abs(off = scaled - scale(guess, rate)) > Nanos(2);) guess += off;
    while (scale(guess, rate) >= scaled) --guess;
    while (scale(guess, rate) < scaled) ++guess;
    return guess;
}
}  // namespace

SimClock::SimClock(const Scheduler& scheduler, const Settings& settings)
    : scheduler_(scheduler),
      settings_(settings),
      rate_(static_cast<std::int64_t>(settings.rate_error * (1 << rate_bits))) {}

Nanos SimClock::local() const {
    return local_at_change_ + scale(scheduler_.now() - rate_changed_at_, rate_);
}

void SimClock::set_rate_error(double error) {
    local_at_change_ = local();
    rate_changed_at_ = scheduler_.now();
    settings_.rate_error = error;
    rate_ = static_cast<std::int64_t>(error * (1 << rate_bits));
}

Nanos SimClock::awake() const {
    return (suspended_ ? suspended_at_ : local()) - slept_;
}

base::Moment SimClock::now() {
    const Nanos slewing = scale(awake() - slewed_since_, slew_);
    return {.monotonic = settings_.monotonic + slewed_since_ + slewed_ + slewing,
            .elapsed = settings_.elapsed + local(),
            .raw = settings_.raw + awake()};
}

void SimClock::slew(double by) {
    const Nanos now = awake();
    slewed_ += scale(now - slewed_since_, slew_) - (now - slewed_since_);
    slewed_since_ = now;
    slew_ = static_cast<std::int64_t>(by * (1 << rate_bits));
}

Nanos SimClock::realtime() {
    return settings_.realtime + local();
}

std::optional<Nanos> SimClock::error_bound(ActionClock clock) {
    if (reported_bound && clock != ActionClock::monotonic) return reported_bound();
    if (!has_time_service_ && clock != ActionClock::monotonic) return std::nullopt;
    const Nanos off = realtime() - true_realtime(scheduler_.now());
    const Nanos error = off < Nanos(0) ? -off : off;
    if (error > vouched_for) return std::nullopt;
    return error;
}

Nanos SimClock::when_local(Nanos local) const {
    if (local <= Nanos(0)) return Nanos(0);
    if (local >= horizon) return base::never;
    return rate_changed_at_ + unscale(local - local_at_change_, rate_);
}

Nanos SimClock::when_monotonic(Nanos reading) const {
    if (reading >= base::never / 2) return base::never;
    const Nanos slewed = reading - settings_.monotonic - slewed_since_ - slewed_;
    if (slewed >= horizon) return base::never;
    return when_local(slewed_since_ + unscale(slewed, slew_) + slept_);
}

Nanos SimClock::when_elapsed(Nanos reading) const {
    if (reading >= base::never / 2) return base::never;
    if (reading <= base::long_ago / 2) return Nanos(0);
    return when_local(reading - settings_.elapsed);
}

void SimClock::suspend() {
    if (suspended_) return;
    suspended_ = true;
    suspended_at_ = local();
}

void SimClock::wake() {
    if (!suspended_) return;
    suspended_ = false;
    slept_ += local() - suspended_at_;
}

}  // namespace quorate::sim
