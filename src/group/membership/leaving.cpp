#include "group/membership/leaving.h"

#include <algorithm>

#include "raft/quorum.h"

namespace quorate::group {

namespace {
constexpr auto longest_leave = std::chrono::seconds(2);
}

void Leaving::begin(RequestId request, bool stays_member) {
    context_.life.apply(LifeEvent::leave);
    under_way_ = UnderWay{.request = request,
                          .stays_member = stays_member,
                          .deadline = context_.now() + longest_leave,
                          .ask_at = context_.now(),
                          .gives_up_vote = context_.options.spec.pair &&
                                           context_.options.member.role == Role::member};
    context_.log_info(stays_member ? "stopping without giving up membership" : "leaving the group");
}

/// Broadcasts the commit index on the first call. Returns true once every follower has acknowledged
/// it or been declared dead, or after two heartbeats. The leadership transfer must wait for this.
/// Otherwise, if the next leader also leaves, the remaining members may never learn which entries
/// were committed.
bool Leaving::all_know() {
    Moment& told_at = under_way_->told_at;
    if (told_at.monotonic == base::never) {
        told_at = context_.time;
        group_.raft->tell_all();
    }
    const Nanos until = told_at.monotonic + 2 * context_.timing().heartbeat;
    if (context_.now() >= until || group_.raft->all_have_answered(told_at.elapsed)) return true;
    context_.wake_at(until);
    return false;
}

/// Returns whether this member of a pair must still wait for the other one to become the sole
/// voter (docs/internals/pairs.md). A leader first transfers leadership, because only the other
/// member begins the removal.
bool Leaving::is_giving_up_vote() {
    if (!watch_.is_possible() || context_.now() >= under_way_->deadline) return false;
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

/// Returns whether this leader must wait for a learner to catch up and take its seat, because the
/// other live voters are no quorum. A voter that has just failed still looks alive, so only those
/// that have acknowledged the Leave count.
bool Leaving::awaits_learner() {
    if (under_way_->left_at == 0) under_way_->left_at = group_.raft->commit_index();
    const raft::Configuration& configuration = group_.raft->configuration();
    const auto remains = [this](MemberId id) {
        return id != context_.self && watch_.is_alive(id) &&
               group_.raft->match_index(id) >= under_way_->left_at;
    };
    return !configuration.joint() && !raft::is_quorum(configuration, remains) &&
           std::ranges::any_of(group_.roster(), [&](const MemberRecord& member) {
               return member.role == Role::member && !configuration.is_voter(member.id);
           });
}

bool Leaving::on_turn() {
    const bool needs_no_entry = stays_member() && !needs_entry_;
    if (under_way_->gives_up_vote && group_.raft) {
        if (group_.raft->is_voter() || group_.leads()) {
            under_way_->gives_up_vote = is_giving_up_vote();
            if (under_way_->gives_up_vote) return false;
        } else if (needs_no_entry && watch_.is_led()) {
            // The leader may promote this learner until an AppendReply reports the stop. A learner
            // that proposes a Leave waits for that long anyway.
            const Nanos began = under_way_->deadline - longest_leave;
            if (context_.now() < began + 2 * context_.timing().heartbeat) return false;
        }
    }
    const bool out_of_roster = needs_no_entry || !group_.raft || !group_.has(context_.self);
    const bool vacates_seat = out_of_roster && !stays_member() && group_.leads() &&
                              watch_.is_possible() && context_.now() < under_way_->deadline;
    if (vacates_seat && awaits_learner()) return false;
    if (out_of_roster && group_.leads() && under_way_->hand_on_deadline == base::never &&
        all_know()) {
        // This leader is no longer in the roster, or is stopping without leaving the roster.
        // Transfer leadership to the best successor.
        const bool started = group_.raft->transfer_leadership(context_.time).ok();
        under_way_->hand_on_deadline =
            context_.now() + (started ? context_.timing().election_max : Nanos{0});
    }
    // A configuration change in progress may need this leader's vote.
    if (vacates_seat && group_.raft->change_in_progress()) return false;
    const bool handed_on = !group_.leads() || context_.now() >= under_way_->hand_on_deadline;
    const bool hopeless = group_.raft && !watch_.is_possible();
    if ((out_of_roster && handed_on) || hopeless || context_.now() >= under_way_->deadline) {
        return true;
    }
    if (out_of_roster) {
        context_.wake_at(under_way_->hand_on_deadline);
    } else if (context_.now() >= under_way_->ask_at && group_.leader()) {
        under_way_->ask_at = context_.now() + 2 * context_.timing().heartbeat;
        // A proposal can be lost, so repeat the Leave every two heartbeats until it is applied.
        propose_(
            consensus::Leave{context_.self, stays_member() ? Departure::lost : Departure::left});
    }
    return false;
}

}  // namespace quorate::group
