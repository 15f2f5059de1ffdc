#include "group/membership/leaving.h"

#include <algorithm>

#include "support/hand_over_text.h"

namespace quorate::group {

namespace {
/// The time for all steps, apart from a hand-over.
constexpr auto longest_leave = std::chrono::seconds(2);
/// The part of leave_timeout that the worker needs to flush its links.
constexpr Nanos time_to_close = std::chrono::milliseconds(200);
/// A hand-over that ends sooner is not worth reporting.
constexpr auto noticeable_hand_over = std::chrono::milliseconds(500);
}  // namespace

void Leaving::begin(RequestId request, bool stays_member) {
    context_.life.apply(LifeEvent::leave);
    request_ = request;
    if (stays_member) context_.life.keep_membership();
    needs_entry_ = !stays_member;
    gives_up_vote_ = context_.options.spec.pair && context_.options.member.role == Role::member;
    const Nanos timeout = std::min(context_.options.member.leave_timeout, base::never / 4);
    began_at_ = context_.now();
    limit_ = began_at_ + timeout - std::min(timeout / 2, time_to_close);
    deadline_ = std::min(began_at_ + longest_leave, limit_);
    propose_at_ = context_.now();
    context_.log_info(stays_member ? "stopping without giving up membership" : "leaving the group");
    messages_.flush();
    drain_.begin(messages_, std::min(context_.options.drain_timeout, (limit_ - began_at_) / 2));
    // The replies show which voters remain.
    if (group_.raft) group_.raft->tell_all();
}

Leaving::Step Leaving::advance() {
    follow_hand_over();
    if (drain_messages()) return Step::drain_messages;
    if (give_up_vote()) return Step::give_up_vote;
    const Step step = commit_leave()     ? Step::commit_leave
                      : seat_successor() ? Step::seat_successor
                                         : pass_leadership();
    return is_futile() ? Step::done : step;
}

bool Leaving::is_slow(Step step) const {
    if (step == Step::drain_messages) return now() >= began_at_ + context_.timing().heartbeat;
    return step == Step::seat_successor &&
           context_.now() >= began_at_ + context_.timing().election_max;
}

raft::HandOver Leaving::hand_over_state() const {
    if (!group_.raft || !group_.raft->is_voter()) return raft::HandOver::unneeded;
    if (group_.raft->hears_leader(context_.time)) return group_.raft->hand_over();
    // A leader sends nothing to a voter that it has removed, and the last heartbeat may be lost.
    const raft::Configuration& configuration = group_.raft->configuration();
    if (!raft::is_among(context_.self, configuration.voters) && !peers_.is_dead(last_leader_))
        return raft::HandOver::unneeded;
    // If the leader or the successor was stopped too, the whole group is stopping.
    const bool was_stopped = peers_.has_left_cleanly(last_leader_) ||
                             (successor_ && peers_.has_left_cleanly(successor_->id));
    return was_stopped && !watch_.is_possible() ? raft::HandOver::unneeded
                                                : raft::HandOver::unknown;
}

/// Postpones the deadline while a hand-over makes progress.
void Leaving::follow_hand_over() {
    const Nanos now = context_.now();
    if (group_.leader()) last_leader_ = group_.leader();
    switch (hand_over_state()) {
        case raft::HandOver::progressing:
            if (const MemberRecord* successor = successors_.find_successor())
                successor_ = {successor->id, successor->name};
            progressed_at_ = now;
            if (successor_) deadline_ = std::min(now + longest_leave, limit_);
            break;
        case raft::HandOver::unknown:  // as during a change of leader
            if (successor_)
                deadline_ = std::min(progressed_at_ + hand_over_timeout(context_.timing()), limit_);
            break;
        case raft::HandOver::unneeded:
            if (successor_) deadline_ = std::min(now + longest_leave, limit_);
            successor_.reset();
            break;
        case raft::HandOver::stalled:
            if (successor_) deadline_ = now;
            break;
    }
    const bool is_noticeable = successor_ && now >= began_at_ + noticeable_hand_over;
    if (is_noticeable == !waiting_for_.empty()) return;
    waiting_for_.clear();
    context_.status_changed();
    if (!is_noticeable) return;
    waiting_for_ = "for " + successor_->name + support::awaits_successor;
    context_.log_info("waiting " + waiting_for_);
}

void Leaving::complete_request() {
    if (!successor_) return context_.done(request_);
    const std::string message = "abandoned the hand-over to " + successor_->name +
                                (now() >= limit_ ? ", because leave_timeout has passed"
                                                 : ", which has failed or made no progress") +
                                ": the group may have no quorum until this member is started again";
    context_.log_warning(message);
    context_.failed(request_, ErrorCode::timeout, message);
}

/// Takes the steps of a leader that is out of the roster, or stops without leaving it.
Leaving::Step Leaving::pass_leadership() {
    if (!group_.leads()) return Step::done;
    const bool vacates_seat = !context_.life.stays_member() && !is_futile();
    if (announce_commit()) return Step::announce_commit;
    if (vacates_seat && group_.raft->change_in_progress()) return Step::finish_seat_change;
    context_.wake_at(transfer_deadline_);
    return now() < transfer_deadline_ ? Step::transfer_leadership : Step::done;
}

/// Returns whether the steps that need a quorum must be skipped.
bool Leaving::is_futile() const {
    return context_.now() >= deadline_ || (group_.raft && !watch_.is_possible());
}

bool Leaving::drain_messages() {
    messages_.flush();
    if (!drain_.on_turn()) return true;
    // Peers that may have missed messages need the counts in a Leave to detect the loss, even if
    // this member only stops.
    const bool all_read = drain_.is_complete() && messages_.evicted_receivers().empty();
    needs_entry_ |= group_.raft && !all_read && watch_.has_quorum();
    return false;
}

bool Leaving::give_up_vote() {
    if (!gives_up_vote_ || !group_.raft) return false;
    if (group_.raft->is_voter() || group_.leads()) return gives_up_vote_ = is_needed_as_voter();
    // The leader may promote this learner until an AppendReply reports the stop. A learner that
    // proposes a Leave waits for that long anyway.
    return !needs_entry_ && watch_.is_led() &&
           context_.now() < std::min(began_at_ + 2 * context_.timing().heartbeat, limit_);
}

/// Returns whether this member of a pair must still wait for the other one to become the sole
/// voter (docs/internals/pairs.md). A leader first transfers leadership, because only the other
/// member begins the removal.
bool Leaving::is_needed_as_voter() {
    if (is_futile()) return false;
    Raft& raft = *group_.raft;
    const raft::Configuration& configuration = raft.configuration();
    const bool is_sole_voter = !configuration.joint() && configuration.voters.size() == 1;
    if (!group_.leads()) return !is_sole_voter && (watch_.is_led() || successor_);
    if (raft.change_in_progress()) return true;
    if (is_sole_voter) return successor_.has_value();
    const auto is_stopping = [&raft](MemberId id) { return raft.is_stopping(id); };
    if (std::ranges::any_of(configuration.voters, is_stopping)) return false;
    return raft.handing_on() || raft.transfer_leadership(context_.time).ok();
}

bool Leaving::commit_leave() {
    if (!needs_entry_ || !group_.raft || !group_.has(context_.self)) return false;
    if (is_futile() || context_.now() < propose_at_ || !group_.leader()) return true;
    // A proposal can be lost, so repeat the Leave every two heartbeats until it is applied.
    propose_at_ = context_.now() + 2 * context_.timing().heartbeat;
    consensus::Leave leave{context_.self,
                           context_.life.stays_member() ? Departure::lost : Departure::left};
    leave.run = context_.run;
    leave.sent = messages_.sent_counts();
    propose_(leave);
    return true;
}

bool Leaving::seat_successor() {
    if (successor_ || is_futile()) return !is_futile();
    // Only the leader knows whether the quorum needs this member. Its answer may be lost.
    const Timing& timing = context_.timing();
    return hand_over_state() == raft::HandOver::unknown && group_.leader() &&
           context_.now() < began_at_ + timing.heartbeat + timing.election_min &&
           successors_.find_successor() != nullptr;
}

/// Broadcasts the commit index, waits at most two heartbeats for the live followers, and then
/// begins the transfer. If the next leader also left, the others might otherwise never learn which
/// entries were committed.
bool Leaving::announce_commit() {
    if (transfer_deadline_ != base::never) return false;
    if (announced_at_.monotonic == base::never) {
        announced_at_ = context_.time;
        group_.raft->tell_all();
    }
    const Nanos until = announced_at_.monotonic + 2 * context_.timing().heartbeat;
    if (context_.now() < until && !group_.raft->all_have_answered(announced_at_.elapsed)) {
        context_.wake_at(until);
        return true;
    }
    const bool began = group_.raft->transfer_leadership(context_.time).ok();
    transfer_deadline_ = context_.now() + (began ? context_.timing().election_max : Nanos{0});
    return false;
}

}  // namespace quorate::group
