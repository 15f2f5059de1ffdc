// What the referee looks at when a leader changes who holds the seats, or how many there are, and
// when the group changes its size.
#include <algorithm>

#include "base/ids.h"
#include "tests/sim/rules/referee.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {

/// Returns whether `leader` has appended the eviction of `id` after a whole peer_timeout of
/// silence. That entry precedes the new configuration, which cannot commit without it.
bool evicts_for_silence(const Process& leader, MemberId id) {
    const raft::Raft& raft = *leader.loop->raft();
    if (raft.heard_at(id) + leader.loop->timing().peer_timeout > leader.clock.now().monotonic)
        return false;
    for (raft::Index index = raft.handed_out() + 1; index < raft.configuration_index(); ++index) {
        const auto command = consensus::decode(raft.log().at(index).data);
        const auto* leave = command ? std::get_if<consensus::Leave>(&*command) : nullptr;
        if (leave != nullptr && leave->member == id) return true;
    }
    return false;
}

}  // namespace

/// Returns how long a learner whose writes take `write_time` may take for a round of catching up.
Nanos Referee::longest_round(Nanos write_time) const {
    return profile_.slowest_timing().election_min + 2 * std::min(write_time, raft::max_write_time);
}

/// A new voter that lags would hold up every decision (section 4.2.1). Its last round took less
/// than an election timeout, and the one under way as well: what was committed two ago it holds.
void Referee::look_at_newly_seated(const Watch& seen, const raft::Raft& raft) const {
    const raft::Configuration& configuration = raft.configuration();
    if (!configuration.joint()) return;
    for (const MemberId& id : configuration.voters) {
        if (base::is_among(id, configuration.outgoing)) continue;
        Nanos write_time{};
        for (const auto& each : watches_) {
            if (each && each->id == id) write_time = std::max(write_time, each->longest_write);
        }
        const Nanos past = seen.clock->now().monotonic - 2 * longest_round(write_time);
        raft::Index due = 0;
        for (const auto& [time, index] : seen.commits) {
            if (time <= past) due = index;
        }
        if (raft.match_index(id) >= due) continue;
        broken("a learner is seated once it has caught up",
               brief(id) + " holds " + std::to_string(raft.match_index(id)) + " of " +
                   std::to_string(due) + " entries that were committed before its rounds");
    }
}

/// The process that has or had that id; null where it has ended.
const Process* Referee::find_running(MemberId id) const {
    const auto life = lives_.find(id);
    return life == lives_.end() ? nullptr : watches_[life->second]->process;
}

/// Whose seat is given away, or dropped, is out of the roster or gone (rule 3), or was taken for
/// dead because its host refused connections.
void Referee::look_at_unseated(const Process& process) const {
    const raft::Configuration& configuration = process.loop->raft()->configuration();
    for (const MemberId& id : configuration.outgoing) {
        if (base::is_among(id, configuration.voters)) continue;
        if (process.loop->machine()->find_member(id) == nullptr || really_gone(id)) continue;
        const Process* holder = find_running(id);
        if (holder == nullptr || holder->loop->finished()) continue;
        if (profile_.spec.pair && holder->leaving) continue;  // it gives its vote away
        const Nanos remembered = profile_.slowest_timing().peer_timeout + 1s;
        if (evicts_for_silence(process, id)) continue;
        if (holder->refused_until + remembered > scheduler_.now()) continue;
        // One that has just come back was dead before, and the leader may not have heard of it yet.
        const Nanos back_since = watches_[holder->life]->started_at;
        if (profile_.spec.durable && back_since + remembered > scheduler_.now()) continue;
        broken("a seat is taken from the lost alone",
               process.label() + " takes the seat of " + holder->label() + ", which is there");
    }
}

/// More seats want more voters for every decision: a group that hasn't got them would stand still.
void Referee::look_at_more_seats(const Process& process, std::uint32_t before) const {
    const raft::Configuration& configuration = process.loop->raft()->configuration();
    if (configuration.seats <= std::max(before, configuration.outgoing_seats)) return;
    // The dead may be heard of at any time.
    if (profile_.weather.hold_when_cut || profile_.forged_gap > Nanos(0)) return;
    // The last word of one that died may have been on its way for that long.
    const Nanos long_since = scheduler_.now() - profile_.slowest_timing().election_max - 3s;
    // A pair adds its second seat together with that seat's voter.
    const auto& voters = configuration.joint() && !profile_.spec.pair ? configuration.outgoing
                                                                      : configuration.voters;
    const auto lived = std::count_if(voters.begin(), voters.end(), [&](const MemberId& id) {
        const auto gone = gone_.find(id);
        return gone == gone_.end() || gone->second > long_since;
    });
    if (static_cast<std::size_t>(lived) >= configuration.seat_floor()) return;
    broken("seats get more once enough voters live",
           process.label() + " changes to " + std::to_string(configuration.seats) +
               " seats, and of its voters only " + std::to_string(lived) + " were there lately");
}

/// What a member says holds of those who are really there. It can't know who has just died: to a
/// leader an answer counts that is no older than election-min, for election-max; it looks every
/// heartbeat, by a clock of its own. What it says counts to its followers for election-max twice:
/// until they miss it, and until they say so.
void Referee::look_at_spare_voters(const Process& process) {
    Watch& seen = watch(process);
    const raft::Raft& raft = *process.loop->raft();
    const bool leads = raft.role() == raft::Role::leader;
    if (leads)
        led_in_[{seen.id, raft.term()}].try_emplace(raft.configuration_index(),
                                                    raft.configuration());
    // Who is asked to leave has said it of a group with itself in it.
    if (seen.may_fail == 0 || process.leaving) return;
    const Timing& timing = profile_.slowest_timing();
    // What a follower was told may have been on its way for any time.
    if (!leads && (profile_.weather.hold_when_cut || profile_.forged_gap > Nanos(0))) return;
    Nanos unnoticed = timing.election_min + timing.election_max + 2 * timing.heartbeat;
    if (!leads) unnoticed += 2 * timing.election_max;
    const Nanos long_since = scheduler_.now() - unnoticed * 5 / 4;
    std::vector<VotersToSpare::Living> voters;
    // Others may have no later one yet than what is committed, and would vote by that.
    std::vector<MemberId> all = raft.log().configuration_at(raft.commit_index()).distinct_voters();
    // A follower repeats its leader's count, which may be of a configuration that it still lacks.
    std::vector<const raft::Configuration*> counted{&raft.configuration()};
    if (const auto led = led_in_.find({raft.leader(), raft.term()});
        !leads && led != led_in_.end()) {
        for (const auto& [index, configuration] : led->second) {
            if (index > raft.configuration_index()) counted.push_back(&configuration);
        }
    }
    for (const raft::Configuration* configuration : counted) {
        for (const MemberId& id : configuration->distinct_voters()) {
            if (!raft::is_among(id, all)) all.push_back(id);
        }
    }
    for (const MemberId& id : all) {
        const auto gone = gone_.find(id);
        if (gone != gone_.end() && gone->second < long_since) continue;
        const Process* voter = gone == gone_.end() ? find_running(id) : nullptr;
        const raft::Raft* replica = voter == nullptr ? nullptr : voter->loop->raft();
        // A founder that was never told that it is in votes for nobody. One that has just started
        // again reads its log in its first turn.
        const bool comes_back = voter != nullptr && voter->disk && voter->disk->run() > 1;
        if (voter != nullptr && replica == nullptr && !voter->loop->finished() && !comes_back) {
            continue;
        }
        voters.push_back({id, replica});
    }
    const std::tuple judged_by{leads, seen.may_fail, raft.configuration_index(), voters.size()};
    if (judged_by == std::exchange(seen.judged_by, judged_by)) return;
    VotersToSpare::look(process.label(), raft, leads, seen.may_fail, voters,
                        std::span(counted).subspan(1));
}

void Referee::look_at_size(const Process& process) {
    sizes_.look(*process.loop->machine(), *process.loop->raft(),
                [this](MemberId id, IncarnationId incarnation) -> std::optional<raft::Index> {
                    const Process* other = find_running(id);
                    if (other == nullptr || other->loop->id() != id) return std::nullopt;
                    if (other->loop->finished()) return std::nullopt;
                    if (other->loop->raft() == nullptr) return raft::Index(0);
                    if (watches_[other->life]->incarnation != incarnation) return std::nullopt;
                    return other->loop->raft()->log().last_index();
                });
}

}  // namespace quorate::sim
