#include "group/membership/successor_watch.h"

#include <algorithm>
#include <utility>

#include "group/membership/pair.h"
#include "raft/quorum.h"

namespace quorate::group {

Nanos hand_over_timeout(const Timing& timing) {
    return std::max<Nanos>(timing.peer_timeout, std::chrono::seconds(2));
}

void SuccessorWatch::on_turn() {
    if (!group_.leads()) return;
    Raft& raft = *group_.raft;
    const Stops stops{group_.incarnation(), raft.term(), raft.stops_reported(),
                      context_.life.is_leaving()};
    if (std::exchange(stops_, stops) != stops) {
        is_active_ = true;
        since_ = context_.time.elapsed;
        progress_at_ = context_.now();
        successor_ = {};
    }
    if (!is_active_) return;
    context_.timers.arm(Timer::membership_watch, now());
    const auto waits = [this](MemberId id) { return is_stopping(id) && !peers_.is_dead(id); };
    // A learner that is stopping may be promoted before it has exited, and then needs an answer.
    is_active_ = stops.includes_self || std::ranges::any_of(raft.configuration().everyone(), waits);
    if (is_active_) raft.set_hand_over(judge());
}

raft::HandOver SuccessorWatch::judge() {
    using raft::HandOver;
    if (raft::is_quorum(group_.raft->configuration(),
                        [this](MemberId id) { return surely_stays(id); })) {
        successor_ = {};
        return HandOver::unneeded;
    }
    const MemberRecord* successor = find_successor();
    if (successor == nullptr || !can_complete_quorum())
        return successor_ && has_failed(successor_) ? HandOver::stalled : HandOver::unneeded;
    successor_ = successor->id;
    const std::uint64_t progress = measure_progress();
    if (std::exchange(progress_, progress) != progress) progress_at_ = context_.now();
    return context_.now() < progress_at_ + hand_over_timeout(context_.timing())
               ? HandOver::progressing
               : HandOver::stalled;
}

bool SuccessorWatch::is_stopping(MemberId id) const {
    return id == context_.self ? context_.life.is_leaving() : group_.raft->is_stopping(id);
}

bool SuccessorWatch::seems_to_stay(MemberId id) const {
    return !is_stopping(id) && watch_.is_alive(id) && !group_.raft->is_disk_stalled(id);
}

/// A voter that has just failed still seems alive, so it must have replied since the stop began.
bool SuccessorWatch::surely_stays(MemberId id) const {
    return seems_to_stay(id) &&
           (id == context_.self || !group_.leads() || group_.raft->has_answered(id, since_));
}

bool SuccessorWatch::is_successor(const MemberRecord& member) const {
    const MemberId id = member.id;
    if (member.role == Role::observer || is_stopping(id) || peers_.is_dead(id) ||
        group_.raft->is_disk_stalled(id))
        return false;
    const raft::Configuration& configuration = group_.raft->configuration();
    if (context_.options.spec.pair) {
        return configuration.is_voter(id) ? surely_stays(id)
                                          : may_take_second_vote(context_, group_, member);
    }
    if (configuration.is_voter(id))
        return configuration.joint() && !raft::is_among(id, configuration.outgoing);
    const auto is_listed = [this](MemberId witness) { return group_.has(witness); };
    return member.role == Role::member ||
           std::cmp_less(std::ranges::count_if(configuration.witnesses, is_listed),
                         configuration.voters.size() / 2);
}

const MemberRecord* SuccessorWatch::find_successor() const {
    const auto found = std::ranges::find_if(
        group_.roster(), [this](const MemberRecord& member) { return is_successor(member); });
    return found == group_.roster().end() ? nullptr : &*found;
}

/// Returns whether the voters that stay and the successors that can get a seat form a quorum. A
/// durable member that only stops keeps its seat.
bool SuccessorWatch::can_complete_quorum() const {
    if (context_.options.spec.pair) return true;
    const raft::Configuration& configuration = group_.raft->configuration();
    std::vector<MemberId> departing;
    group_.for_each_unapplied([&](const consensus::Command& command) {
        if (const auto* leave = std::get_if<consensus::Leave>(&command))
            departing.push_back(leave->member);
    });
    const std::size_t seats =
        std::max<std::size_t>(configuration.seats, configuration.voters.size());
    std::size_t staying = 0;
    std::size_t vacant = seats - configuration.voters.size();
    for (const MemberId id : configuration.voters) {
        if (seems_to_stay(id)) {
            ++staying;
        } else if (!group_.has(id) || !watch_.is_alive(id) || raft::is_among(id, departing)) {
            ++vacant;
        }
    }
    const auto learners = std::ranges::count_if(group_.roster(), [&](const MemberRecord& member) {
        return !configuration.is_voter(member.id) && is_successor(member);
    });
    return staying + std::min(vacant, static_cast<std::size_t>(learners)) > seats / 2;
}

/// Returns whether `id` has ceased to be a successor without having been stopped.
bool SuccessorWatch::has_failed(MemberId id) const {
    if (is_stopping(id) || peers_.has_left_cleanly(id)) return false;
    return !group_.has(id) || !seems_to_stay(id);
}

/// Returns a number that changes whenever a successor acknowledges something new. The stopping
/// voters count too, because the change of the configuration needs their acknowledgements.
std::uint64_t SuccessorWatch::measure_progress() const {
    const Raft& raft = *group_.raft;
    std::uint64_t sum = raft.configuration_index();
    for (const MemberRecord& member : group_.roster()) {
        if (!is_successor(member) && !(raft.change_in_progress() && is_stopping(member.id)))
            continue;
        sum += raft.match_index(member.id);
        if (const auto transfer = raft.transfer_to(context_.time, member.id))
            sum += transfer->done_bytes;
    }
    return sum;
}

}  // namespace quorate::group
