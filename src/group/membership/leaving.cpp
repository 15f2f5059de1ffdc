#include "group/membership/leaving.h"

namespace quorate::group {

namespace {
constexpr auto longest_leave = std::chrono::seconds(2);
}

void Leaving::begin(RequestId request, bool stays_member) {
    context_.leaving = true;
    under_way_ = UnderWay{.request = request,
                          .stays_member = stays_member,
                          .deadline = context_.now() + longest_leave,
                          .ask_at = context_.now()};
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

bool Leaving::on_turn() {
    const bool out_of_roster =
        (stays_member() && !needs_entry_) || !group_.raft || !group_.has(context_.self);
    if (out_of_roster && group_.leads() && under_way_->hand_on_deadline == base::never &&
        all_know()) {
        // This leader is no longer in the roster, or is stopping without leaving the roster.
        // Transfer leadership to the best successor.
        const bool started = group_.raft->transfer_leadership(context_.time).ok();
        under_way_->hand_on_deadline =
            context_.now() + (started ? context_.timing().election_max : Nanos{0});
    }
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
