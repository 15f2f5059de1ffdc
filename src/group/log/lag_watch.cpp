#include "group/log/lag_watch.h"

#include <algorithm>

#include "base/variants.h"

namespace quorate::group {

bool LagWatch::is_silent() const {
    // The lag must begin before an eviction can. The leader counts from this member's last reply,
    // while `leader_heard_at_` advances for up to election_max after the leader's last Append.
    const Timing& timing = context_.timing();
    const Nanos limit = timing.peer_timeout - timing.election_max - 2 * timing.heartbeat;
    return context_.time.elapsed - leader_heard_at_ >= std::max<Nanos>(limit, timing.election_min);
}

/// Returns whether this member is outside the roster, or has yet to apply its Leave.
bool LagWatch::is_evicted() const {
    return !context_.life.is_joined() || group_.machine->applied() < lag_->evicted_at;
}

bool LagWatch::has_log_to_end() const {
    return lag_->end != 0 && lag_->scanned >= lag_->end;
}

void LagWatch::scan_committed() {
    const auto note = [this](raft::Index index, const consensus::Command& command) {
        const auto* leave = std::get_if<consensus::Leave>(&command);
        if (leave != nullptr && leave->member == context_.self) lag_->evicted_at = index;
        lag_->has_polls |=
            base::is_one_of<consensus::OpenPoll, consensus::CastVote, consensus::ExpirePoll>(
                command);
    };
    const raft::Index first = std::exchange(lag_->scanned, group_.raft->commit_index()) + 1;
    group_.scan_unapplied(raft::EntryKind::command, note, first, lag_->scanned);
}

void LagWatch::update() {
    if (is_silent()) begin();
    if (!lag_) return;
    scan_committed();
    const raft::Index applied = group_.machine->applied();
    if (!context_.life.is_joined()) lag_->evicted_at = std::max(lag_->evicted_at, applied);
    if (lag_->end == 0) {
        lag_->end = group_.leads() && group_.raft->established()
                        ? group_.raft->commit_index()
                        : syncs_.commit_index_after(lag_->stale_round);
    }
    if (!is_evicted() && (lag_->evicted_at != 0 || (lag_->end != 0 && applied > lag_->end)))
        lag_.reset();
}

void LagWatch::on_turn(Nanos leader_heard_at) {
    update();
    const Nanos now = context_.now();
    leader_heard_at_ = context_.time.elapsed - (now - leader_heard_at);
    if (lag_) context_.timers.arm(Timer::lag, now);
    // A leader answers only the syncs of its roster.
    if (!lag_ || is_silent() || is_evicted()) return;
    if (lag_->end != 0) {
        if (group_.raft->handed_out() >= lag_->end) lag_.reset();
    } else if (now >= lag_->ask_at && group_.leader() && !group_.leads()) {
        lag_->ask_at = now + request_timeout;
        syncs_.ask_for_client(lag_->ask_at, [] {});
    }
}

bool LagWatch::is_lagging() {
    update();
    return lag_ || !context_.life.is_joined();
}

bool LagWatch::may_miss_results() {
    update();
    return lag_ && (is_evicted() || !has_log_to_end());
}

bool LagWatch::delays_apply() {
    update();
    if (!lag_ || is_evicted() || has_log_to_end() || group_.leads() || context_.life.is_leaving())
        return false;
    if (group_.raft->handed_out() >= group_.raft->commit_index() ||
        (!lag_->has_polls && group_.machine->open_polls().empty()))
        return false;
    lag_->delays_until =
        std::min(lag_->delays_until, context_.now() + 2 * context_.timing().election_max);
    return context_.now() < lag_->delays_until;
}

}  // namespace quorate::group
