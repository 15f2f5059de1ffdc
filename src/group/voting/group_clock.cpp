#include "group/voting/group_clock.h"

#include <algorithm>

namespace quorate::group {

namespace {

/// The cap on the accumulated error. Real elections never reach it; it keeps values from forged
/// frames from overflowing.
constexpr Nanos max_accumulated_error = base::never / 8;

}  // namespace

void GroupClock::enter(IncarnationId incarnation, const Moment& now) {
    time_ = {};
    time_.incarnation = incarnation;
    time_.slept = now.elapsed - now.raw;
    awake_since_ = now.raw;  // ignore replies sent before now, which may predate a suspend
    leads_ = false;
    reported_error_ = {};
    answers_.clear();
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
        // After the leader's suspend, the group time has an unknown error. Add `lost` to the
        // accumulated error to invalidate earlier actions, and make the followers measure again.
        time_.offset += longer;
        time_.strayed = reported_error_ = time_.strayed + lost;
        answers_.clear();
    } else {
        time_.error = base::never;
    }
}

// ---- leader ----

void GroupClock::lead(const Moment& now, raft::Term term) {
    notice_sleep(now);
    if (leads_ && term == time_.term) return;
    const std::optional<Nanos> error = time_.error_at(now);
    if (!time_.has_begun()) {
        time_.offset = -now.raw;
        // This member leads without ever having learned the group time, so it starts the clock at
        // zero. After term 1, an earlier leader may have run the clock already, so choose an
        // accumulated error far from any earlier leader's.
        if (term > 1) time_.strayed = std::min<Nanos>(term * 3 * lost, max_accumulated_error / 2);
    }
    // If reported_error_ exceeds time_.strayed, this member has heard from later leaders whose
    // clocks it never measured. Other members may follow those clocks. So count the error that
    // those leaders added twice: once for their shift away from this member's clock, and once for
    // the shift back to it now.
    const Nanos not_measured = std::max(reported_error_ - time_.strayed, Nanos{0});
    time_.strayed += 2 * not_measured + error.value_or(lost) + Nanos{1};
    if (time_.strayed > max_accumulated_error) time_.strayed = lost;
    reported_error_ = time_.strayed;
    time_.error = {};
    time_.since = now.raw;
    time_.drift_ppm = 0;
    time_.term = term;
    leads_ = true;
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

// ---- follower ----

void GroupClock::learn(raft::Term term, const wire::Tick& tick, const Moment& now) {
    notice_sleep(now);
    if (leads_ || tick.strayed <= Nanos{0} || tick.strayed > max_accumulated_error) return;
    reported_error_ = tick.strayed;
    // A reply sent before this host was suspended gives no bound on the current offset.
    const bool answered =
        tick.heard != Nanos{0} && tick.asked >= awake_since_ && tick.asked <= now.raw;
    Interval measured{tick.told - now.raw, base::never};
    if (answered) {
        measured.high =
            tick.heard - tick.asked + GroupTime::grown(now.raw - tick.asked, drift_ppm_);
    }
    const std::optional<Nanos> error = time_.error_at(now);
    if (error && term == time_.term && tick.strayed == time_.strayed) {
        const Interval both{std::max(measured.low, time_.offset - *error),
                            std::min(measured.high, time_.offset + *error)};
        if (both.is_possible()) return take(both, now);
        // The intervals do not overlap, so a clock has jumped undetected. Use the new measurement.
        time_.error = base::never;
    } else if (error && !answered) {
        return;  // keep following the previous leader's clock until the new leader's is measured
    }
    time_.term = term;
    time_.strayed = tick.strayed;
    if (answered && measured.is_possible()) return take(measured, now);
    time_.offset = measured.low;
    time_.error = base::never;
}

void GroupClock::take(const Interval& offsets, const Moment& now) {
    const Nanos width = offsets.high - offsets.low;
    time_.offset = offsets.low + width / 2;
    time_.error = width - width / 2;
    time_.since = now.raw;
    time_.drift_ppm = drift_ppm_;
}

// ---- Timekeeper ----

void Timekeeper::on_raft_step() {
    if (!keeps() || !group_.raft) return;
    if (group_.leads()) {
        clock_.lead(context_.time, group_.term());
    } else {
        // A leader that has lost its majority may take 2 * election_max to step down, so a
        // successor may have been setting the group time for that long.
        clock_.rest(context_.time, 2 * context_.timing().election_max);
    }
    show();
}

void Timekeeper::show() {
    const base::GroupTime& known = clock_.known();
    if (known == shown_) return;
    const bool news = known.strayed != shown_.strayed ||
                      (shown_.error == base::never && known.error != base::never);
    mailbox_.publish_group_time(shown_ = known);
    if (news) news_();
}

/// Call as late as possible, because any delay before the frame is sent increases the error bound
/// of the follower's estimate.
std::optional<wire::Tick> Timekeeper::tick_for(MemberId follower) {
    if (!keeps()) return std::nullopt;
    return clock_.tick_for(follower, context_.clock.now());
}

wire::RaftFrame Timekeeper::frame_for(const raft::Outgoing& outgoing) {
    wire::RaftFrame frame{outgoing.message};
    if (std::holds_alternative<raft::Append>(frame.message)) {
        frame.tick = tick_for(outgoing.to);
    } else if (keeps() && std::holds_alternative<raft::AppendReply>(frame.message)) {
        frame.raw = context_.clock.now().raw;
    }
    return frame;
}

void Timekeeper::hear(MemberId from, const wire::RaftFrame& frame) {
    if (!keeps() || !group_.raft) return;
    const auto* append = std::get_if<raft::Append>(&frame.message);
    const bool answer = frame.raw > Nanos{0};
    if (!answer && (append == nullptr || !frame.tick)) return;
    // Update the role first: a deposed leader must stop leading before it can learn the time from
    // its successor.
    on_raft_step();
    // The sender's id may be forged. Record replies only from members of the Raft configuration, so
    // that the clock's table of replies stays bounded.
    const bool follows = group_.leads() && group_.raft->configuration().contains(from);
    if (answer && follows) clock_.hear(from, frame.raw, context_.time);
    if (append == nullptr || !frame.tick) return;
    if (append->term != group_.term() || group_.leader() != from) return;
    clock_.learn(append->term, *frame.tick, context_.time);
    show();
}

}  // namespace quorate::group
