#include "tests/sim/world/outages.h"

#include <algorithm>

namespace quorate::sim {

using namespace std::chrono_literals;

void Outages::begin() {
    if (!world_.profile().outages) return;
    world_.scheduler().after(random_.between(5s, 15s), [this] { strike(); });
}

void Outages::disturb_lans() {
    Network& network = world_.network();
    Scheduler& scheduler = world_.scheduler();
    if (network.lans() == 0 || scheduler.now() + 5s >= world_.profile().chaos) return;
    const Nanos time = random_.between(1ms, random_.one_in(2) ? 200ms : 5s);
    const auto lan = static_cast<std::size_t>(random_.below(network.lans() + 1));
    if (lan < network.lans()) {
        network.cut_lan(lan);
        scheduler.after(time, [&network, lan] { network.mend_lan(lan); });
    } else {
        network.weather.passes_datagrams = false;
        scheduler.after(time, [this, &network] {
            network.weather.passes_datagrams = world_.profile().weather.passes_datagrams;
        });
    }
    if (world_.story().on()) {
        const std::string what = lan < network.lans() ? "network " + std::to_string(lan) : "UDP";
        world_.story().tell(scheduler.now(), "*", what + " fails for " + seconds(time) + " s");
    }
    scheduler.after(random_.between(0s, 10s), [this] { disturb_lans(); });
}

/// Disconnects all hosts for longer than refound_after, and reconnects them in a random order.
void Outages::strike() {
    const Profile& profile = world_.profile();
    const Nanos shortest = *profile.spec.refound_after + 4 * profile.slowest_timing().election_max;
    if (world_.scheduler().now() + 3 * shortest >= profile.chaos) return;
    if (world_.story().on())
        world_.story().tell(world_.scheduler().now(), "*", "the network fails");
    std::vector<Nanos> down(world_.machines());
    for (Nanos& time : down) time = random_.between(shortest, 3 * shortest);
    for (Node from = 0; from < world_.machines(); ++from) {
        for (Node to = 0; to < world_.machines(); ++to) {
            if (from == to) continue;
            world_.network().cut(from, to);
            world_.scheduler().after(std::max(down[from], down[to]),
                                     [this, from, to] { world_.network().mend(from, to); });
        }
    }
    world_.scheduler().after(3 * shortest, [this] { begin(); });
}

bool Outages::is_complete(IncarnationId incarnation) const {
    const std::vector<Process*> all = world_.processes();
    return all.size() == world_.machines() && std::ranges::all_of(all, [&](const Process* each) {
               const consensus::StateMachine* machine = each->loop->machine();
               if (machine == nullptr || machine->founding().incarnation != incarnation)
                   return false;
               const raft::Raft& raft = *each->loop->raft();
               return raft.configuration().voters.size() == world_.profile().spec.seats() &&
                      !raft.configuration().joint() &&
                      raft.commit_index() >= raft.configuration_index() &&
                      std::ranges::all_of(raft.configuration().voters, [&](MemberId voter) {
                          return std::ranges::any_of(all, [&](const Process* other) {
                              return other->loop->id() == voter;
                          });
                      });
           });
}

void Outages::turned(const Process& process) {
    if (!world_.profile().outages) return;
    const consensus::StateMachine* machine = process.loop->machine();
    const IncarnationId current =
        machine != nullptr ? machine->founding().incarnation : IncarnationId{};
    if (!complete_ && is_complete(current)) complete_ = current;
    if (!complete_ || current == complete_) return;
    broken("network faults alone lose no acknowledged write",
           process.label() + " has abandoned its incarnation, although no process has ended");
}

}  // namespace quorate::sim
