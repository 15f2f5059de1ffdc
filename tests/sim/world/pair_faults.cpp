#include "tests/sim/world/pair_faults.h"

namespace quorate::sim {

using namespace std::chrono_literals;

io::Command tracked_write(const std::string& name) {
    io::SendTransaction change;
    change.parts.emplace_back(
        registry::Create{.path = std::string(PairWrites::prefix) + name, .make_parents = true});
    return change;
}

PairFaults::PairFaults(World& world, std::uint64_t seed)
    : world_(world),
      random_(seed ^ 0xfe2cedULL),
      has_fences_(!random_.one_in(3) && world.profile().spec.pair && !world.profile().outages),
      standby_delay_(draw_extreme(random_, 0s, 4 * world.profile().spec.timing.election_max)) {}

void PairFaults::begin() {
    if (world_.profile().spec.pair && !world_.profile().outages) strike_later();
}

void PairFaults::begin(Process& process) {
    if (!world_.profile().spec.pair || calm_) return;
    // Only a restarted sole voter may accept this call, which then changes nothing.
    if (random_.one_in(3)) continue_alone(process.life);
    if (world_.profile().role_of(process.node) == Role::member) write_later(process.life);
}

void PairFaults::write_later(Life life) {
    const Nanos longest = std::max<Nanos>(1s, world_.profile().request_gap);
    world_.scheduler().after(random_.between(1ms, longest), [this, life] {
        Process* process = world_.find(life);
        if (process == nullptr || process->leaving || calm_) return;
        if (world_.runs(process->node))
            world_.submit(*process, tracked_write(std::to_string(++written_)));
        write_later(life);
    });
}

void PairFaults::strike_later() {
    const Nanos longest = std::max<Nanos>(4 * world_.profile().fault_gap, 5s);
    world_.scheduler().after(random_.between(1ms, longest), [this] {
        if (calm_) return;
        strike();
        strike_later();
    });
}

void PairFaults::strike() {
    const auto node = static_cast<Node>(random_.below(2));
    const Timing& timing = world_.profile().spec.timing;
    const Nanos offset =
        draw_extreme(random_, 0s, random_.one_in(2) ? timing.heartbeat : timing.election_max);
    switch (random_.below(6)) {
        case 0:
        case 1:
            return stop(node);
        case 2:
            stop(node);
            return world_.scheduler().after(offset, [this, node] { stop(1 - node); });
        case 3:
            // The operator does not check whether the other member is running or stopping.
            if (random_.one_in(2)) stop(static_cast<Node>(random_.below(2)));
            return world_.scheduler().after(offset, [this, node] {
                if (!calm_ && world_.runs(node)) fence(*world_.process(node));
            });
        default:
            break;
    }
    // Observers and members without a vote must refuse, so their calls need no fence.
    for (const Process* process : world_.processes()) {
        const raft::Raft* raft = process->loop->raft();
        const bool votes = raft != nullptr && raft->configuration().is_voter(process->loop->id());
        if (!votes && !process->loop->has_backlog()) continue_alone(process->life);
    }
}

void PairFaults::stop(Node node) {
    Process* process = world_.process(node);
    if (process == nullptr || process->leaving || calm_) return;
    ++world_.counters().leaves;
    world_.trace(process->label() + " is stopped");
    process->leaving = true;
    world_.submit(*process, io::LeaveGroup{0, !random_.one_in(4)});
}

void PairFaults::turned(const Process& process) {
    if (!has_fences_ || calm_) return;
    if (process.holds_lease()) active_ = process.life;
    if (process.mailbox.status().silent_peer.empty() || !fencing_.insert(process.life).second)
        return;
    const Nanos delay = active_ == process.life ? 0s : standby_delay_;
    world_.scheduler().after(delay, [this, life = process.life] {
        const Process* self = world_.find(life);
        if (self == nullptr || calm_) return;
        if (!self->mailbox.status().silent_peer.empty()) return fence(*self);
        fencing_.erase(life);
    });
}

void PairFaults::fence(const Process& process) {
    const Nanos election_max = world_.profile().spec.timing.election_max;
    world_.trace(process.label() + " fences the other machine");
    if (random_.one_in(4)) {
        // The device refuses, and turned() tries again if the peer is still silent.
        return world_.scheduler().after(draw_extreme(random_, 1ms, 4 * election_max),
                                        [this, life = process.life] { fencing_.erase(life); });
    }
    // The fence device acts even if its caller has died meanwhile.
    const auto cut_power = [this, life = process.life, other = 1 - process.node, election_max] {
        if (calm_) return;
        ++world_.counters().fences;
        world_.power_off(other);
        world_.keep_off(other, true);
        fenced_.insert(other);
        world_.scheduler().after(draw_extreme(random_, 0s, election_max), [this, life, other] {
            if (calm_) return;
            continue_alone(life);
            lift_fence_once_handled(life, other);
        });
    };
    world_.scheduler().after(draw_extreme(random_, 1ms, 4 * election_max), cut_power);
}

void PairFaults::lift_fence_once_handled(Life caller, Node fenced) {
    const Timing& timing = world_.profile().slowest_timing();
    const Process* process = world_.find(caller);
    if (calm_) return;
    if (process != nullptr && (!process->inputs.commands.empty() || process->loop->has_backlog())) {
        return world_.scheduler().after(
            timing.heartbeat, [this, caller, fenced] { lift_fence_once_handled(caller, fenced); });
    }
    // The caller tolerates frames for election_min, because they may have been in transit.
    const Nanos boot_time =
        draw_extreme(random_, 2 * timing.election_min, 10 * timing.election_max);
    world_.scheduler().after(boot_time, [this, caller, fenced] {
        if (calm_) return;
        fencing_.erase(caller);
        fenced_.erase(fenced_.find(fenced));
        world_.keep_off(fenced, false);
        world_.start(fenced);
    });
}

void PairFaults::calm_down() {
    calm_ = true;
    for (const Node node : std::exchange(fenced_, {})) world_.keep_off(node, false);
}

void PairFaults::continue_alone(Life life) {
    Process* process = world_.find(life);
    if (process == nullptr || process->loop->finished()) return;
    world_.trace(process->label() + " calls continue_alone()");
    world_.submit(*process, io::ContinueAlone{});
}

}  // namespace quorate::sim
