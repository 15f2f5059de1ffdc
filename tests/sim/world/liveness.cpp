#include "tests/sim/world/liveness.h"

#include "raft/quorum.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {

/// Orders the logs of members that are in an incarnation.
std::tuple<std::uint64_t, raft::Term, raft::Index> log_recency(const Process& process) {
    const raft::Log& log = process.loop->raft()->log();
    return {process.loop->machine()->founding().epoch, log.last_term(), log.last_index()};
}

}  // namespace

Nanos liveness_bound(const Profile& profile, bool is_cold_start) {
    const Timing& timing = profile.slowest_timing();
    const Weather& weather = profile.weather;
    const Nanos round = 2 * weather.delay_max + 2 * profile.sync_time;
    // Connections are redialled within 3 s, and a simulated disk stalls for up to 3 s.
    Nanos bound = (profile.spec.durable ? 9s : 3s) + 8 * timing.election_max + 20 * round +
                  4 * profile.machines * timing.heartbeat;
    if (!is_cold_start) bound += 2 * *profile.spec.refound_after + 12 * timing.peer_timeout;
    // Lost or late frames can spoil several elections in a row.
    const bool is_lossy = weather.loss_one_in > 0 || profile.links.first_lan_loss_one_in > 0;
    return is_lossy || weather.spike_one_in > 0 ? 4 * bound : bound;
}

bool Liveness::is_healthy(Node node) const {
    const Process* process = world_.process(node);
    return world_.runs(node) && !lost_.contains(node) && process->reading && !process->leaving &&
           (!process->disk || process->disk->works());
}

bool Liveness::are_connected(Node one, Node other) const {
    return !world_.network().is_cut(one, other) && !world_.network().is_cut(other, one);
}

void Liveness::connect(Node node, const Nodes& others) {
    for (const Node other : others) {
        while (!are_connected(node, other)) {
            world_.network().mend(node, other);
            world_.network().mend(other, node);
        }
    }
}

/// Returns true if a volatile core may be waiting for a survivor that only some of its members
/// reach, and connects all such survivors to it.
bool Liveness::connect_survivors(const Nodes& core) {
    const auto is_outside = [&](Node node) { return !world_.process(node)->incarnation(); };
    if (world_.profile().spec.durable || std::ranges::none_of(core, is_outside)) return false;
    bool found = false;
    for (const Process* process : world_.processes()) {
        const auto reaches = std::bind_front(&Liveness::are_connected, this, process->node);
        const bool has_state =
            process->incarnation() || !(process->mailbox.registry() == registry::Tree{});
        if (!has_state || std::ranges::none_of(core, reaches) || std::ranges::all_of(core, reaches))
            continue;
        connect(process->node, core);
        world_.counters().exempt_survivor = 1;
        found = true;
    }
    return found;
}

/// Returns whether a witness's log is newer than that of every voter that could lead. A standby
/// with that log does not help, because it cannot be elected.
bool Liveness::has_witness_ahead_of_voters(const Nodes& nodes,
                                           const raft::Configuration& seats) const {
    const auto rank = [&](Node node) {
        const Process& process = *world_.process(node);
        const bool votes = process.incarnation() && seats.is_voter(process.loop->id());
        return std::pair(votes ? std::optional(log_recency(process)) : std::nullopt,
                         world_.profile().role_of(node) != Role::witness);
    };
    return world_.profile().role_of(std::ranges::max(nodes, {}, rank)) == Role::witness;
}

bool Liveness::is_core(const Nodes& nodes) const {
    const Profile& profile = world_.profile();
    if (!std::ranges::all_of(nodes, [&](Node node) { return is_healthy(node); })) return false;
    const auto is_sole_voter = [&](Node node) { return world_.process(node)->is_sole_voter(); };
    if (profile.spec.pair && std::ranges::any_of(nodes, is_sole_voter)) return true;
    // Without the beacon, members need a seed. One that has moved is of use only if the others know
    // its new endpoint.
    const auto is_seed = [&](Node node) {
        const auto knows_endpoint = [&](Node other) {
            const Process& seed = *world_.process(node);
            const auto& members = world_.process(other)->mailbox.status().members;
            const auto known = std::ranges::find(members, seed.loop->id(), &MemberInfo::id);
            return other == node || (known != members.end() && known->endpoint == seed.endpoint);
        };
        return node < profile.anchors &&
               (world_.host(node) == node + 1 || std::ranges::all_of(nodes, knows_endpoint));
    };
    if ((!profile.beacon || profile.weather.beacon_loss_one_in == 1) &&
        std::ranges::none_of(nodes, is_seed))
        return false;

    const Process* newest = nullptr;
    std::size_t witnesses = 0;
    for (const Node node : nodes) {
        const Process& process = *world_.process(node);
        if (profile.role_of(node) == Role::witness) {
            ++witnesses;
        } else if (process.incarnation() &&
                   (newest == nullptr || log_recency(*newest) < log_recency(process))) {
            newest = &process;
        }
    }
    if (nodes.size() < profile.spec.founders() || 2 * witnesses > nodes.size()) return false;

    std::vector<MemberId> ids;
    for (const Node node : nodes) {
        const Process& process = *world_.process(node);
        if (!process.incarnation()) continue;
        // A witness that is ahead proves that the only copy of an entry is outside the core.
        if (newest == nullptr || log_recency(*newest) < log_recency(process)) return false;
        ids.push_back(process.loop->id());
    }
    if (newest == nullptr || (!profile.spec.durable && !profile.limits_voters())) return true;

    // Only voters can vouch for a durable group's data. With default options, a member that the
    // group has left without a seat counts all the same.
    const raft::Configuration& seats = newest->loop->raft()->configuration();
    if (has_witness_ahead_of_voters(nodes, seats)) return false;
    const bool lacks_seats = !profile.limits_voters() && seats.seats < profile.spec.size &&
                             seats.voters.size() >= seats.seats;
    if (lacks_seats && ids.size() >= profile.spec.founders()) return true;
    return raft::is_quorum(seats, [&](MemberId id) { return base::is_among(id, ids); });
}

Liveness::Nodes Liveness::make_core() {
    Nodes candidates = shuffled_nodes(random_, world_.profile().deployed());
    std::erase_if(candidates, [&](Node node) {
        return lost_.contains(node) || node == world_.profile().links.mtu_hole ||
               !world_.is_deployed(node);
    });
    Nodes core;
    Nodes faulty;
    for (const Node node : candidates) {
        const bool fits = is_healthy(node) && std::ranges::all_of(core, [&](Node other) {
                              return are_connected(node, other);
                          });
        (fits ? core : faulty).push_back(node);
    }
    for (const Node node : faulty) {
        if (is_core(core)) break;
        faults_.revive(node);
        world_.run_for(1ms);  // a durable member reads its log in its first iteration
        if (!is_healthy(node)) continue;
        connect(node, core);
        core.push_back(node);
    }
    return is_core(core) ? core : Nodes{};
}

void Liveness::expect_commit(const std::string& rule, bool is_cold_start, bool may_retry) {
    const Nodes core = make_core();
    if (core.empty()) {
        ++world_.counters().liveness_skips;
        return;
    }
    std::string names;
    for (const Node node : core) names += " n" + std::to_string(node);
    world_.trace("the core is" + names);

    // The leader may be outside the core, so every member submits in turn. An earlier request
    // proves nothing, because it may have been committed before.
    std::set<std::pair<Life, RequestId>> submitted;
    bool has_committed = false;
    const auto on_event = world_.on_event;
    world_.on_event = [&](Process& process, const Event& event) {
        const auto* done = std::get_if<RequestDone>(&event);
        has_committed |=
            done != nullptr && done->ok() && submitted.contains({process.life, done->request});
        if (on_event) on_event(process, event);
    };
    const Nanos bound = liveness_bound(world_.profile(), is_cold_start);
    Node next = 0;
    world_.run_until(bound, [&] {
        const Node node = next++ % world_.machines();
        if (is_healthy(node)) {
            Process& process = *world_.process(node);
            world_.submit(process, workload_.ordered_message(process));
            submitted.emplace(process.life, process.last_request);
        }
        return has_committed ||
               !std::ranges::all_of(core, [&](Node each) { return is_healthy(each); });
    });
    world_.on_event = on_event;
    if (has_committed) {
        ++world_.counters().liveness_checks;
    } else if (may_retry && (!is_core(core) || connect_survivors(core))) {
        // A fault from before the freeze, or a full group, may still end a member.
        expect_commit(rule, is_cold_start, false);
    } else if (!is_core(core)) {
        ++world_.counters().liveness_skips;
    } else {
        broken(rule, "the core" + names + " committed nothing in " + seconds(bound) +
                         " s:" + world_.describe());
    }
}

/// Cuts the power or the links of the leader. In a fleet, its whole failure domain shares that
/// fault, and any other machine may reboot.
void Liveness::lose_minority(Node leader) {
    const Profile& profile = world_.profile();
    const bool is_fleet = profile.dimensions.size || profile.dimensions.fleet;
    const bool loses_power = random_.one_in(2);
    const std::size_t count = is_fleet && !random_.one_in(4) ? (profile.spec.size - 1) / 2 : 1;
    lost_ = {leader};
    for (const Node node : shuffled_nodes(random_, profile.deployed())) {
        if (lost_.size() < count) lost_.insert(node);
    }
    for (const Node node : lost_) {
        world_.trace("n" + std::to_string(node) +
                     (loses_power ? " loses power" : " is partitioned"));
        if (loses_power) world_.power_off(node);
        for (Node other = 0; !loses_power && other < world_.machines(); ++other) {
            if (lost_.contains(other)) continue;
            world_.network().cut(node, other);
            world_.network().cut(other, node);
        }
    }
    const auto rebooted = static_cast<Node>(random_.below(world_.machines()));
    if (!is_fleet || !is_healthy(rebooted)) return;
    world_.power_off(rebooted);
    world_.start(rebooted);
}

void Liveness::run() {
    faults_.freeze();
    const bool is_cold_start = world_.profile().chaos == 0s;
    const bool is_founded = world_.counters().foundings > 0;
    expect_commit(
        is_founded ? "a connected majority commits" : "a connected majority forms a group",
        is_cold_start);
    world_.run_for(draw_extreme(random_, 0s, world_.profile().spec.timing.peer_timeout));
    const std::optional<Node> leader = world_.leader();
    if (!leader || world_.profile().outages) return;
    lose_minority(*leader);
    expect_commit("a connected majority replaces its leader", false);
}

}  // namespace quorate::sim
