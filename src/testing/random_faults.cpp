#include "testing/random_faults.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "testing/faults.h"
#include "testing/leaders.h"
#include "testing/worker.h"

namespace quorate::kit {

using namespace std::chrono_literals;

namespace {

/// One random schedule of faults. Scheduled actions refer to it weakly, so it ends with its owner.
class RandomFaults : public std::enable_shared_from_this<RandomFaults> {
public:
    RandomFaults(Simulation& simulation, const testing::FaultOptions& options)
        : simulation_(simulation), options_(options), random_(simulation.random().next()) {
        // Partitions count twice, because they have three shapes.
        const std::pair<bool, Inject> kinds[] = {
            {options.partitions, &RandomFaults::partition},
            {options.partitions, &RandomFaults::partition},
            {options.network, &RandomFaults::degrade_network},
            {options.pauses, &RandomFaults::pause},
            {options.hangs, &RandomFaults::hang},
            {options.crashes, &RandomFaults::crash},
            {options.clock_drift, &RandomFaults::drift},
            {options.leader_transfers, &RandomFaults::transfer}};
        for (const auto& [enabled, inject] : kinds) {
            if (enabled) kinds_.push_back(inject);
        }
    }

    void schedule_next() {
        if (kinds_.empty() || simulation_.hosts().empty()) return;
        after(random_.between(1ns, 2 * options_.interval), [](RandomFaults& self) {
            self.schedule_next();
            if (self.active_.size() < self.options_.at_once) self.inject();
        });
    }
    void end_all() {
        while (!active_.empty()) end(active_.begin()->first);
    }

private:
    using Undo = std::function<void()>;
    struct Fault {
        Undo undo = {};              ///< empty if the fault needs no ending, or is not possible now
        Process* process = nullptr;  ///< set if the fault begins only when this process is idle
    };
    using Inject = Fault (RandomFaults::*)();

    void after(Nanos delay, std::function<void(RandomFaults&)> action) {
        simulation_.scheduler().after(delay, [weak = weak_from_this(), action = std::move(action)] {
            if (const auto self = weak.lock()) action(*self);
        });
    }
    void inject() {
        auto [undo, process] = (this->*kinds_[random_.below(kinds_.size())])();
        if (!undo) return;
        active_[++injected_] = std::move(undo);
        // Half of the faults are short, because races happen around the timeouts.
        const Nanos longest = random_.one_in(2) ? options_.longest : options_.longest / 8;
        const Nanos duration = random_.between(0ns, longest);
        const auto schedule_end = [weak = weak_from_this(), duration, fault = injected_] {
            if (const auto faults = weak.lock()) {
                faults->after(duration, [fault](RandomFaults& self) { self.end(fault); });
            }
        };
        process != nullptr ? process->when_idle(schedule_end) : schedule_end();
    }
    void end(std::uint64_t fault) {
        if (const auto active = active_.extract(fault)) active.mapped()();
    }

    /// Returns the lease holder of a random group, or null.
    Worker* pick_leader() {
        const std::vector<std::string>& groups = simulation_.groups();
        if (groups.empty()) return nullptr;
        return find_lease_holder(simulation_, groups[random_.below(groups.size())]);
    }
    /// Prefers leaders, whose faults matter most.
    Host& pick_host() {
        const Worker* const leader = random_.one_in(2) ? pick_leader() : nullptr;
        if (leader != nullptr) return leader->process().host();
        return simulation_.hosts()[random_.below(simulation_.hosts().size())];
    }
    /// Returns null if the chosen process has a fault already.
    Process* pick_process() {
        Process& process = *pick_host().process;
        const bool unavailable = process.has_ended() || process.is_paused() || process.is_hung();
        return unavailable ? nullptr : &process;
    }

    Fault partition() {
        Partition partition = Partition::around(simulation_, pick_host());
        if (random_.one_in(2)) {
            // Move some hosts to the chosen host's side, and leave some connected to both sides.
            for (Host* host : std::exchange(partition.receivers, {})) {
                const std::uint64_t side = random_.below(4);
                if (side == 0) partition.senders.push_back(host);
                if (side >= 2) partition.receivers.push_back(host);
            }
        }
        if (partition.receivers.empty()) return {};
        partition.both_ways = !random_.one_in(3);
        if (!partition.both_ways && random_.one_in(2)) partition.senders.swap(partition.receivers);
        partition.begin(simulation_);
        return {[this, partition] { partition.end(simulation_); }};
    }
    Fault degrade_network() {
        if (std::exchange(degraded_, true)) return {};
        const sim::Weather& weather = simulation_.network().weather;
        const testing::NetworkConditions before{weather.delay_min, weather.delay_max,
                                                static_cast<std::uint32_t>(weather.loss_one_in),
                                                weather.passes_datagrams};
        const auto loss = static_cast<std::uint32_t>(random_.one_in(2) ? 3 + random_.below(30) : 0);
        set_network(simulation_, {before.min_delay, before.max_delay + random_.between(0ms, 100ms),
                                  loss, before.datagrams});
        return {[this, before] {
            degraded_ = false;
            set_network(simulation_, before);
        }};
    }
    Fault stall(void (Process::*fault)()) {
        Process* const process = pick_process();
        if (process == nullptr) return {};
        (process->*fault)();
        return {[process] { process->resume(); }, process};
    }
    Fault pause() { return stall(&Process::pause); }
    Fault hang() { return stall(&Process::hang); }
    Fault crash() {
        Process* const process = pick_process();
        if (process == nullptr || !process->host().program) return {};
        // Not inside a blocking call, because the component's code would continue after the crash.
        process->when_idle([process, cuts_power = random_.one_in(2)] {
            if (process->has_ended()) return;
            Simulation& simulation = process->simulation();
            cuts_power ? simulation.power_off(process->host())
                       : simulation.end(process->host(), "crashed");
        });
        const auto restart = [process] {
            process->when_idle([process] {
                Host& host = process->host();
                if (!host.process->has_ended()) return;  // the test has restarted it
                process->simulation().timeline().add(host.name(), "restarted");
                process->simulation().start(host);
            });
        };
        return {restart, process};
    }
    Fault drift() {
        Host& host = pick_host();
        if (host.clock->rate_error() != 0) return {};
        // The option bounds the difference between two clocks, so each may use half of it.
        double bound = host.options.clock_drift;
        for (const Host& each : simulation_.hosts()) {
            for (const Worker* member : each.process->workers()) {
                bound = std::min(bound, member->options().clock_drift);
            }
        }
        simulation_.set_clock_drift(host, 0.99 * bound * (random_.unit() - 0.5));
        const auto offset = [this, &host] { return host.clock->realtime() - simulation_.now(); };
        return {[this, &host, offset, before = offset()] {
            simulation_.set_clock_drift(host, 0);
            host.clock->step_realtime(before - offset());  // as a time service would
        }};
    }
    Fault transfer() {
        Worker* const leader = pick_leader();
        const Host& host = simulation_.hosts()[random_.below(simulation_.hosts().size())];
        const Worker* const successor = leader ? host.process->worker_of(leader->group()) : nullptr;
        if (successor == nullptr || successor == leader) return {};
        simulation_.timeline().add({}, "transfer the leadership to " + host.name());
        leader->transfer_leadership(successor->loop().id());
        return {};
    }

    Simulation& simulation_;
    const testing::FaultOptions options_;
    base::Random random_;
    std::vector<Inject> kinds_;
    std::map<std::uint64_t, Undo> active_;  ///< by the order of injection
    std::uint64_t injected_ = 0;
    bool degraded_ = false;
};

}  // namespace

void run_with_faults(Simulation& simulation, Nanos time, Simulation::Condition invariant,
                     const testing::FaultOptions& options) {
    const auto faults = std::make_shared<RandomFaults>(simulation, options);
    faults->schedule_next();
    struct Checked {
        std::list<Simulation::Invariant>& all;
        std::list<Simulation::Invariant>::iterator own;
        ~Checked() { all.erase(own); }
    };
    auto& all = simulation.invariants();
    const Checked checked{
        all, all.insert(all.end(), {"the invariant of run_with_faults()", std::move(invariant)})};
    simulation.run([] { return false; }, simulation.now() + time);
    faults->end_all();
}

}  // namespace quorate::kit
