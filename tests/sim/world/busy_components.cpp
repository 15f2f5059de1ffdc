#include "tests/sim/world/busy_components.h"

#include <algorithm>

#include "group/lease/component_watch.h"

namespace quorate::sim {

using namespace std::chrono_literals;

BusyComponents::BusyComponents(World& world, std::uint64_t seed)
    : world_(world), random_(seed ^ 0xb5e7c0392ULL) {}

void BusyComponents::begin() {
    if (is_on()) hang_later();
}

void BusyComponents::begin(Process& process) {
    if (!is_on()) return;
    Component& component = components_[process.life];
    component.reads_registry = !random_.one_in(4);
    if (component.reads_registry) process.mailbox.lease_signals().registry_seen = 0;
}

void BusyComponents::hang_later() {
    world_.scheduler().after(random_.between(1s, 20s), [this] {
        if (calm_) return;
        const Nanos time = random_.one_in(2) ? random_.between(1ms, 3s) : random_.between(9s, 16s);
        const bool hits_all = random_.one_in(4);
        for (Process* process : world_.processes()) {
            if (hits_all || random_.one_in(process->leads() ? 1 : 4)) hang(*process, time);
        }
        hang_later();
    });
}

void BusyComponents::hang(Process& process, Nanos time) {
    if (!process.reading) return;
    world_.trace("the component of " + process.label() + " is busy for " + seconds(time) + " s");
    world_.set_reading(process, false);
    world_.scheduler().after(time, [this, life = process.life] {
        Process* busy = world_.find(life);
        // After the faults, Faults::end() resumes the component.
        if (!calm_ && busy != nullptr && !busy->reading) world_.set_reading(*busy, true);
    });
}

void BusyComponents::turned(Process& process) {
    if (!is_on()) return;
    Component& component = components_.at(process.life);
    const Nanos now = world_.scheduler().now();
    if (!process.reading) {
        component.silent_since = std::min(component.silent_since, now);
    } else if (std::exchange(component.silent_since, base::never) < now - 12s) {
        component.long_silence_ended = now;
    }
    if (world_.referee().is_dismissed()) return;
    check_successor(process);
    check_registry(process, component);
    if (component.reads_registry) dispatch_later(process);
}

void BusyComponents::dispatch_later(Process& process) {
    const io::LeaseSignals& signals = process.mailbox.lease_signals();
    if (signals.registry_seen == signals.registry_published ||
        std::exchange(components_.at(process.life).will_dispatch, true)) {
        return;
    }
    const Nanos longest = !calm_ && random_.one_in(5) ? Nanos(1s) : 1ms;
    world_.scheduler().after(random_.between(1us, longest), [this, life = process.life] {
        components_.at(life).will_dispatch = false;
        Process* due = world_.find(life);
        if (is_on() && due != nullptr && due->reading && !world_.stopped(due->node)) dispatch(*due);
    });
}

void BusyComponents::dispatch(Process& process) {
    Component& component = components_.at(process.life);
    component.tree = process.mailbox.registry();
    io::LeaseSignals& signals = process.mailbox.lease_signals();
    signals.registry_seen = signals.registry_published.load();
    check_registry(process, component);
    if (signals.awaits_component) world_.wake_worker(process);
}

void BusyComponents::check_registry(Process& process, Component& component) {
    const consensus::StateMachine* machine = process.loop->machine();
    // Once the faults have ended, the operator may restore data directories from backups.
    if (machine == nullptr || calm_) return;
    const IncarnationId in = process.incarnation();
    const std::uint64_t term = process.loop->raft()->term();
    data_.reached(in, term, "the registry", machine->registry().changed_at());
    if (component.tree == machine->registry().tree()) {
        component.in = in;
        component.position = machine->registry().changed_at();
    }
    if (!component.reads_registry || !process.am_leader()) return;
    data_.check(process.label(), in, term, "the registry",
                component.in == in ? component.position : 0);
}

/// The bounds leave a margin for clock drift and for the age of the successor's last reply.
void BusyComponents::check_successor(Process& process) {
    if (!process.leads() || !process.loop->raft()->is_relieved(process.clock.now())) return;
    const Nanos now = world_.scheduler().now();
    const Component& own = components_.at(process.life);
    if (!process.reading && own.silent_since > now - 7s &&
        own.long_silence_ended < own.silent_since - 1s)
        broken("only a hung component loses its lease", process.label() + " was alive recently");
    const MemberId successor = process.loop->raft()->preferred(process.clock.now());
    for (const Process* other : world_.processes()) {
        if (other->loop->id() != successor) continue;
        const Component& next = components_.at(other->life);
        if (next.silent_since < now - 9s || next.long_silence_ended > now - 7s) {
            broken("a hung leader hands over only to a component that was alive throughout",
                   process.label() + " chose " + other->label());
        }
    }
}

bool BusyComponents::hang_the_holder() {
    const Profile& profile = world_.profile();
    // The drill lasts for many heartbeats, each of which costs the simulator a turn per machine.
    if (!is_on() || profile.spec.timing.heartbeat < 4ms * world_.machines()) return false;
    // A stalled reader's timer would resume the holder.
    world_.run_for(std::max<Nanos>(profile.chaos + 5s - world_.scheduler().now(), 0s));
    const std::vector<Process*> all = world_.processes();
    const auto holder = std::ranges::find_if(all, &Process::am_leader);
    if (holder == all.end()) return false;
    const Life hung = (*holder)->life;
    const raft::Configuration& seats = (*holder)->loop->raft()->configuration();
    const bool has_successor = std::ranges::any_of(all, [&](const Process* other) {
        return other->life != hung && seats.is_voter(other->loop->id()) &&
               !seats.is_witness(other->loop->id()) && !other->is_tie_breaker;
    });
    if (!has_successor) return false;
    world_.trace("the component of " + (*holder)->label() + " hangs");
    world_.set_reading(**holder, false);
    const auto is_replaced = [&] {
        return std::ranges::any_of(world_.processes(), [&](Process* process) {
            return process->life != hung && process->am_leader();
        });
    };
    if (!world_.run_until(15s + 20 * profile.slowest_timing().election_max, is_replaced))
        broken("a hung leader hands over", "no other member holds the lease:" + world_.describe());
    if (Process* process = world_.find(hung)) world_.set_reading(*process, true);
    // If the former holder has a higher priority, leadership returns to it, possibly only once its
    // component has been responsive for hung_after. The leader refuses requests during that
    // transfer, so the next phase must wait until the transfer ends.
    world_.run_until(group::hung_after + 4 * profile.slowest_timing().election_max, [&] {
        Process* process = world_.find(hung);
        return process != nullptr && process->am_leader();
    });
    return true;
}

void BusyComponents::stop_reading() {
    if (!is_on()) return;
    has_stopped_ = true;
    for (Process* process : world_.processes())
        process->mailbox.lease_signals().registry_seen = io::LeaseSignals::registry_unread;
}

}  // namespace quorate::sim
