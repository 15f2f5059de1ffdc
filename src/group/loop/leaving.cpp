#include "group/loop/leaving.h"

#include <algorithm>

#include "raft/quorum.h"

namespace quorate::group {

namespace {
constexpr auto longest_leave = std::chrono::seconds(2);
}  // namespace

void Leaving::begin(RequestId request, bool stays_member) {
    context_.life.apply(LifeEvent::leave);
    request_ = request;
    stays_member_ = stays_member;
    needs_entry_ = !stays_member;
    gives_up_vote_ = context_.options.spec.pair && context_.options.member.role == Role::member;
    deadline_ = context_.now() + longest_leave;
    propose_at_ = context_.now();
    context_.log_info(stays_member ? "stopping without giving up membership" : "leaving the group");
    messages_.flush();
    drain_.begin(messages_, context_.options.drain_timeout);
}

Leaving::Step Leaving::advance() {
    if (drain_messages()) return Step::drain_messages;
    if (give_up_vote()) return Step::give_up_vote;
    const Step step = commit_leave() ? Step::commit_leave : hand_over();
    return is_futile() ? Step::done : step;
}

/// Takes the steps of a leader that is out of the roster, or stops without leaving it.
Leaving::Step Leaving::hand_over() {
    if (!group_.leads()) return Step::done;
    const bool vacates_seat = !stays_member_ && !is_futile();
    if (vacates_seat && seat_learner()) return Step::seat_learner;
    if (announce_commit()) return Step::announce_commit;
    if (vacates_seat && group_.raft->change_in_progress()) return Step::finish_seat_change;
    return transfer_leadership() ? Step::transfer_leadership : Step::done;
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
           context_.now() < deadline_ - longest_leave + 2 * context_.timing().heartbeat;
}

/// Returns whether this member of a pair must still wait for the other one to become the sole
/// voter (docs/internals/pairs.md). A leader first transfers leadership, because only the other
/// member begins the removal.
bool Leaving::is_needed_as_voter() {
    if (is_futile()) return false;
    Raft& raft = *group_.raft;
    const raft::Configuration& configuration = raft.configuration();
    const bool is_sole_voter = !configuration.joint() && configuration.voters.size() == 1;
    if (!group_.leads()) return !is_sole_voter && watch_.is_led();
    if (raft.change_in_progress()) return true;
    if (is_sole_voter) {
        // Admission is about to give such a learner the second vote.
        return std::ranges::any_of(group_.roster(), [&](const MemberRecord& member) {
            return member.role == Role::member && raft.caught_up(context_.time, member.id) &&
                   !raft.is_stopping(member.id) && watch_.is_alive(member.id);
        });
    }
    const auto is_stopping = [&raft](MemberId id) { return raft.is_stopping(id); };
    if (std::ranges::any_of(configuration.voters, is_stopping)) return false;
    return raft.handing_on() || raft.transfer_leadership(context_.time).ok();
}

bool Leaving::commit_leave() {
    if (!needs_entry_ || !group_.raft || !group_.has(context_.self)) return false;
    if (is_futile() || context_.now() < propose_at_ || !group_.leader()) return true;
    // A proposal can be lost, so repeat the Leave every two heartbeats until it is applied.
    propose_at_ = context_.now() + 2 * context_.timing().heartbeat;
    consensus::Leave leave{context_.self, stays_member_ ? Departure::lost : Departure::left};
    leave.run = context_.run;
    leave.sent = messages_.sent_counts();
    propose_(std::move(leave));
    return true;
}

/// A voter that has just failed still looks alive, so only those that have acknowledged the Leave
/// count for the remaining quorum.
bool Leaving::seat_learner() {
    if (left_at_ == 0) left_at_ = group_.raft->commit_index();
    const raft::Configuration& configuration = group_.raft->configuration();
    const auto remains = [this](MemberId id) {
        return id != context_.self && watch_.is_alive(id) &&
               group_.raft->match_index(id) >= left_at_;
    };
    return !configuration.joint() && !raft::is_quorum(configuration, remains) &&
           std::ranges::any_of(group_.roster(), [&](const MemberRecord& member) {
               return member.role == Role::member && !configuration.is_voter(member.id);
           });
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

bool Leaving::transfer_leadership() {
    context_.wake_at(transfer_deadline_);
    return context_.now() < transfer_deadline_;
}

}  // namespace quorate::group
