#include "group/status/seat_watch.h"

#include <algorithm>
#include <limits>

namespace quorate::group {

/// Applies the quorum conditions of raft/quorum.h. A joint configuration needs a majority of both
/// its old and its new voters, and one failure can affect both sets, so the smallest margin
/// decides.
Seats count_seats(const raft::Configuration& committed, const raft::Configuration& latest,
                  const std::function<bool(MemberId)>& alive) {
    std::size_t voters = std::numeric_limits<std::uint32_t>::max();
    std::size_t margin = voters;
    const auto require = [&margin](std::size_t live, std::size_t needed) {
        margin = std::min(margin, live - std::min(live, needed));
    };
    const auto require_majority = [&](const std::vector<MemberId>& half) {
        const auto live = static_cast<std::size_t>(std::ranges::count_if(half, std::cref(alive)));
        voters = std::min(voters, live);
        require(live, half.size() / 2 + 1);
        return live;
    };
    for (const raft::Configuration* each : {&committed, &latest}) {
        std::size_t distinct = require_majority(each->voters);
        if (each->joint()) require_majority(each->outgoing);
        for (const MemberId& id : each->outgoing)
            distinct += !raft::is_among(id, each->voters) && alive(id) ? 1 : 0;
        require(distinct, each->seat_floor());
    }
    return {latest.seats, static_cast<std::uint32_t>(voters), static_cast<std::uint32_t>(margin)};
}

void SeatWatch::refresh() {
    if (!group_.raft || !context_.life.is_joined()) reported_.reset();
    if (!group_.raft) return;
    const Seats seats = count();
    if (!context_.life.is_joined() || reported_ == seats) return;
    reported_ = seats;
    context_.outbox.post(seats);
}

void SeatWatch::on_configuration() {
    if (group_.leads() && group_.raft->configuration_index() != counted_by_) count();
}

/// Returns the counts that the leader reported, but only after the leader has been heard
/// continuously for election_max; until then, and on the leader itself, returns zeros. The delay is
/// needed because a member that was paused or partitioned first reads old heartbeats, and its
/// configuration may be out of date.
raft::Backing SeatWatch::reported_by_leader() {
    if (group_.leads() || !group_.raft->hears_leader(context_.time)) {
        leader_heard_since_ = base::never;
        return {};
    }
    if (leader_heard_since_ == base::never || leader_heard_since_ < context_.stall_ended_at) {
        leader_heard_since_ = context_.now();
    }
    const bool settled = leader_heard_since_ + context_.timing().election_max <= context_.now();
    return settled ? group_.raft->backing() : raft::Backing{};
}

/// Returns true if this member has led for long enough to count the live voters itself. A new
/// leader has not heard from its followers yet, and its predecessor may be dead, so at first it
/// reports that no failure can be tolerated.
bool SeatWatch::judges() const {
    return group_.leads() && group_.raft->established() &&
           watch_.led_since() + context_.timing().heartbeat <= context_.now();
}

bool SeatWatch::answers(MemberId id, bool judges) const {
    if (group_.raft->is_disk_stalled(id)) return false;
    if (id == context_.self) return !context_.life.is_leaving();
    if (!group_.has(id) || peers_.is_dead(id) || failure_detector_.suspects(id)) return false;
    if (!judges) return watch_.has_confirmed_quorum() || watch_.is_alive(id);
    // Only Raft responses to this leader prove that the voter is alive, because a Hello may be old
    // or forged. The voter must also have acknowledged an entry: otherwise it may have no state
    // yet, and so could not vote.
    const Raft& raft = *group_.raft;
    return raft.match_index(id) > 0 && !raft.lacks_acknowledged(id) &&
           raft.heard_promptly_at(id) + context_.timing().election_max > context_.now();
}

Seats SeatWatch::count() {
    Raft& raft = *group_.raft;
    const raft::Log& log = raft.log();
    const bool judges = this->judges();
    Seats seats = count_seats(log.configuration_at(raft.commit_index()), log.configuration(),
                              [&](MemberId id) { return answers(id, judges); });
    const raft::Backing reported = reported_by_leader();
    if (!judges) {
        if (reported.voters > 0 && reported.voters < UINT8_MAX)
            seats.voters = std::min<std::uint32_t>(seats.voters, reported.voters);
        seats.may_fail = std::min<std::uint32_t>(seats.may_fail, reported.may_fail);
    }
    if (group_.leads()) {
        counted_by_ = raft.configuration_index();
        const auto saturated = [](std::uint32_t count) {
            return static_cast<std::uint8_t>(std::min<std::uint32_t>(count, UINT8_MAX));
        };
        raft.tell_backing({saturated(seats.voters), saturated(seats.may_fail)});
    }
    return seats;
}

}  // namespace quorate::group
