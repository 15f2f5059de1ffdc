#include "standby/fence_schedule.h"

#include <algorithm>
#include <utility>

namespace quorate::standby {

void FenceSchedule::update(Duration now, const GroupStatus& status) {
    notice_pause(now, status.timing.value_or(Timing{}));
    if (status.leader) known_ = {status.incarnation, status.term, status.leader};
    if (status.silent_peer.empty()) {
        if (std::exchange(first_turn_, std::nullopt)) doubtful_until_ = now + delay_;
        stayed_silent_ = false;
    } else if (!first_turn_) {
        first_turn_ = now + rank(now, status) * delay_;
    }
}

/// A silence that only the peer has noticed ends with an unplanned election.
void FenceSchedule::on_leader_elected(Duration now, ElectionTrigger trigger) {
    const bool is_planned =
        trigger == ElectionTrigger::transfer || trigger == ElectionTrigger::founding;
    if (std::exchange(has_seen_election_, true) && !is_planned) doubtful_until_ = now + delay_;
}

void FenceSchedule::notice_pause(Duration now, const Timing& timing) {
    const Duration pause = now - std::exchange(updated_at_, now).value_or(now);
    // A frame from the peer clears `silent_peer` for election_max, which a longer pause can hide.
    if (pause >= timing.election_max) stayed_silent_ = false;
    if (pause < timing.heartbeat + delay_ / 2) return;
    // The peer has kept counting, so its turn may be now. The group reports a continued silence
    // election_max after the pause.
    paused_rank_until_ = now + 2 * timing.election_max;
    first_turn_.reset();
}

/// Both members cannot have rank 0, or both rank 1: the leader of the later term needed the other's
/// vote, so the other has left the earlier term.
int FenceSchedule::rank(Duration now, const GroupStatus& status) const {
    const bool is_second = std::ranges::any_of(status.members, [&](const MemberInfo& member) {
        return member.voter && member.id < status.id;
    });
    if (now < paused_rank_until_) return is_second ? 5 : 4;
    if (known_.incarnation != status.incarnation || known_.term != status.term ||
        now < doubtful_until_)
        return is_second ? 3 : 2;
    return known_.leader == status.id ? 0 : 1;
}

bool FenceSchedule::fits_kept_turn(Duration start) const {
    return start + expected_ <= kept_until_;
}

Duration FenceSchedule::next_attempt_at(Duration now, bool is_fit) const {
    if (!first_turn_) return Duration::max();
    Duration earliest = std::max(now, retry_at_);
    if (!is_fit) earliest = std::max(earliest, *first_turn_ + round());
    if (fits_kept_turn(earliest)) return earliest;
    // The command may take half a delay, so an attempt begins in the first half of a turn.
    const Duration late = earliest - *first_turn_ - delay_ / 2;
    const auto rounds = late > Duration::zero() ? (late - Duration(1)) / round() + 1 : 0;
    return std::max(earliest, *first_turn_ + rounds * round());
}

Duration FenceSchedule::begin_attempt(Duration now) {
    if (!fits_kept_turn(now)) {
        kept_until_ = now - (now - first_turn_.value_or(now)) % round() + delay_;
        expected_ = delay_ / 2;
    }
    attempt_at_ = now;
    stayed_silent_ = true;
    return kept_until_;
}

bool FenceSchedule::confirm(Duration now) {
    expected_ = std::clamp(now - attempt_at_, delay_ / 4, delay_ / 2);
    return stayed_silent_;
}

void FenceSchedule::on_failure(Duration now) {
    retry_at_ = now + std::min<Duration>(delay_ / 8, std::chrono::seconds(1));
}

}  // namespace quorate::standby
