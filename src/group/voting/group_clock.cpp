#include "group/voting/group_clock.h"

#include <algorithm>

#include "base/random.h"

namespace quorate::group {

namespace {

/// The cap on the accumulated error. Real elections never reach it; it keeps values from forged
/// frames from overflowing.
constexpr Nanos max_accumulated_error = base::never / 8;
/// The limit on the time in a ClockReport. Without it, a forged report could advance the clock so
/// far that followers would reject the leader's timestamps.
constexpr Nanos max_reported_time = base::never / 8;
/// The largest backward correction that a follower makes to match the leader's clock. If the leader
/// is further behind, the follower keeps its own estimate. The limit is below longest_standstill,
/// so the time that the application reads pauses instead of going back.
constexpr Nanos max_setback = GroupTime::longest_standstill / 2;

}  // namespace

void GroupClock::enter(IncarnationId incarnation, const Moment& now) {
    rest(now, Nanos{0});
    drop_bound();
    time_.term = 0;
    time_.incarnation = incarnation;
    time_.slept = now.elapsed - now.raw;
    awake_since_ = now.raw;  // ignore replies sent before now, which may predate a suspend
    is_ahead_ = false;
    offered_ = {};
    reported_error_ = {};
    answers_.clear();
}

void GroupClock::drop_bound() {
    if (time_.error != base::never) last_bounded_ = time_;
    time_.error = base::never;
}

/// Signals a jump of the group time by changing the accumulated error (`time_.strayed`) by at least
/// GroupClock::lost. When a follower sees the change, it measures the clock again. Actions
/// scheduled on the group clock before the jump are reported as missed.
///
/// The new accumulated error is random. With a fixed increment, two successive leaders that never
/// heard from each other could pick the same value, and followers would miss the second jump.
void GroupClock::break_continuity(const Moment& now) {
    base::Random random(static_cast<std::uint64_t>(now.raw.count()) ^ time_.incarnation.low ^
                        (time_.term << 40));
    const Nanos before = time_.strayed;
    while (time_.error_accumulated_since(before) < lost) {
        time_.strayed = random.between(lost, max_accumulated_error / 2);
    }
    reported_error_ = time_.strayed;
    answers_.clear();
}

std::optional<wire::ClockReport> GroupClock::report(const Moment& now) const {
    const GroupTime& best = time_.error != base::never ? time_ : last_bounded_;
    const Nanos time = best.read(now.raw);
    if (!best.has_begun() || time > max_reported_time) return std::nullopt;
    const Nanos error = best.error + GroupTime::grown(now.raw - best.since, best.drift_ppm);
    return wire::ClockReport{time, error, best.strayed, time_.error_at(now) ? time_.term : 0};
}

/// Returns true if adopting `offset` would certainly set the clock back by more than max_setback.
bool GroupClock::is_ahead_of(Nanos offset, const Moment& now) const {
    const auto own = report(now);
    return own && own->time - own->error - max_setback > now.raw + offset;
}

/// Handles a system suspend since the last call. The raw clock stops during a suspend, and the
/// length of the suspend is known only roughly.
void GroupClock::notice_sleep(const Moment& now) {
    const Nanos slept = now.elapsed - now.raw;
    if (slept == time_.slept) return;
    const Nanos longer = slept - time_.slept;
    time_.slept = slept;
    awake_since_ = now.raw;
    if (leads_) {
        time_.offset += longer;
        break_continuity(now);
    } else {
        drop_bound();
    }
}

// ---- candidate ----

void GroupClock::consider(const wire::ClockReport& report, Nanos asked_at, raft::Term last_term,
                          const Moment& now) {
    notice_sleep(now);
    if (leads_ || report.time > max_reported_time) return;
    if (report.strayed <= Nanos{0} || report.strayed > max_accumulated_error) return;
    GroupTime offer{.incarnation = time_.incarnation,
                    .offset = report.time - now.raw,
                    .since = now.raw,
                    .slept = time_.slept,
                    .drift_ppm = drift_ppm_,
                    .strayed = report.strayed};
    if (is_ahead_of(offer.offset, now)) return;
    // Trust the voter's error bound only if the voter measured it in `last_term` (the term of this
    // member's last log entry) or later. If the measurement is older, a leader that the voter never
    // heard from may have shifted the clock since.
    const bool is_current = report.term > 0 && report.term >= last_term;
    if (is_current && asked_at >= awake_since_ + time_.slept && asked_at <= now.elapsed) {
        const Nanos round_trip = now.elapsed - asked_at;
        offer.error = report.error + round_trip + GroupTime::grown(round_trip, drift_ppm_);
    }
    const GroupTime& best = offered_.has_begun() ? offered_ : time_;
    const Nanos best_error = best.error_at(now).value_or(base::never);
    const bool is_later = !best.has_begun() || offer.offset > best.offset;
    if (offer.error < best_error || (best_error == base::never && is_later)) offered_ = offer;
}

// ---- leader ----

void GroupClock::lead(const Moment& now, raft::Term term) {
    notice_sleep(now);
    if (leads_ && term == time_.term) return;
    if (!time_.error_at(now) && offered_.has_begun() && offered_.slept == time_.slept)
        time_ = offered_;
    offered_ = {};
    const std::optional<Nanos> error = time_.error_at(now);
    if (!time_.has_begun()) time_.offset = -now.raw;
    time_.term = term;
    // If reported_error_ exceeds time_.strayed, this member has heard from later leaders whose
    // clocks it never measured. Other members may follow those clocks. So count the error that
    // those leaders added twice: once for their shift away from this member's clock, and once for
    // the shift back to it now.
    const Nanos not_measured = std::max(reported_error_ - time_.strayed, Nanos{0});
    const Nanos added = 2 * not_measured + error.value_or(lost) + Nanos{1};
    const bool missed_a_break =
        reported_error_ != Nanos{0} && time_.error_accumulated_since(reported_error_) >= lost;
    if (missed_a_break || added >= lost || time_.strayed + added > max_accumulated_error) {
        break_continuity(now);
    } else {
        reported_error_ = time_.strayed += added;
    }
    time_.error = {};
    time_.since = now.raw;
    time_.drift_ppm = 0;
    leads_ = true;
    is_ahead_ = false;
    answers_.clear();
}

void GroupClock::rest(const Moment& now, Nanos unheard) {
    if (!leads_) return;
    leads_ = false;
    time_.drift_ppm = drift_ppm_;
    time_.since = now.raw - unheard;
    notice_sleep(now);
}

void GroupClock::hear(MemberId follower, Nanos its_raw, const Moment& now) {
    notice_sleep(now);
    if (leads_) answers_[follower] = {its_raw, time_.read(now.raw)};
}

wire::Tick GroupClock::tick_for(MemberId follower, const Moment& now) {
    notice_sleep(now);
    wire::Tick tick{.told = time_.read(now.raw), .strayed = time_.strayed};
    const auto answer = answers_.find(follower);
    if (answer != answers_.end()) {
        tick.asked = answer->second.asked;
        tick.heard = answer->second.heard;
    }
    return tick;
}

void GroupClock::catch_up(const wire::ClockReport& report, const Moment& now) {
    notice_sleep(now);
    if (!leads_ || report.time > max_reported_time) return;
    // A follower ignores a leader's clock that lags by more than max_setback, so such a leader must
    // jump forward to the follower's time. The follower's clock kept running while the report was
    // in transit, so the lag looks smaller here than on the follower. To allow for that, jump as
    // soon as the lag exceeds half of max_setback.
    if (report.time - report.error - max_setback / 2 <= time_.read(now.raw)) return;
    time_.offset = report.time - now.raw;
    break_continuity(now);
}

// ---- follower ----

void GroupClock::learn(raft::Term term, const wire::Tick& tick, const Moment& now) {
    notice_sleep(now);
    if (leads_ || tick.strayed <= Nanos{0} || tick.strayed > max_accumulated_error) return;
    reported_error_ = tick.strayed;
    offered_ = {};
    // A reply sent before this host was suspended gives no bound on the current offset.
    const bool answered =
        tick.heard != Nanos{0} && tick.asked >= awake_since_ && tick.asked <= now.raw;
    Interval measured{tick.told - now.raw, base::never};
    if (answered) {
        measured.high =
            tick.heard - tick.asked + GroupTime::grown(now.raw - tick.asked, drift_ppm_);
    }
    is_ahead_ = answered && is_ahead_of(measured.high, now);
    if (is_ahead_) return;
    const std::optional<Nanos> error = time_.error_at(now);
    if (error && term == time_.term && tick.strayed == time_.strayed) {
        const Interval both{std::max(measured.low, time_.offset - *error),
                            std::min(measured.high, time_.offset + *error)};
        if (both.is_possible()) return take(both, now);
        // The intervals do not overlap, so a clock has jumped undetected. Use the new measurement.
    } else if (error && !answered) {
        return;  // keep following the previous leader's clock until the new leader's is measured
    }
    drop_bound();
    time_.offset = time_.has_begun() ? std::max(time_.offset, measured.low) : measured.low;
    time_.term = term;
    time_.strayed = tick.strayed;
    if (answered && measured.is_possible()) take(measured, now);
}

void GroupClock::take(const Interval& offsets, const Moment& now) {
    // A delayed frame yields a wide interval, whose midpoint would make the clock jump. In that
    // case, move the offset only as far as needed to lie within the interval.
    const Nanos width = offsets.high - offsets.low;
    time_.offset = width > max_setback ? std::clamp(time_.offset, offsets.low, offsets.high)
                                       : offsets.low + width / 2;
    time_.error = std::max(offsets.high - time_.offset, time_.offset - offsets.low);
    time_.since = now.raw;
    time_.drift_ppm = drift_ppm_;
}

}  // namespace quorate::group
