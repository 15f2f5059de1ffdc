#include "tests/sim/world/replication.h"

#include <algorithm>
#include <utility>

namespace quorate::sim {

using namespace std::chrono_literals;

Replication::Replication(World& world, std::uint64_t seed)
    : world_(world), random_(seed ^ 0x7265706c69636173ULL) {
    for (std::uint32_t i = 0; i < world.profile().user_machines; ++i) {
        ReplicatedOptions options;
        options.snapshot_after_bytes = 1 + random_.below(4000);
        options.snapshot_interval = random_.between(100ms, 5s);
        options.required_for_lease = world.profile().lease_needs_data;
        machines_.push_back({i == 0 ? "a" : "second_machine", options,
                             ReplicasAgree(world.profile().spec.durable)});
    }
    request_gap_ = random_.between(200ms, 1500ms);
    publish_gap_ = random_.between(10ms, 500ms);
    injects_faults_ = random_.one_in(3) && !world.profile().mixes_versions;
    injects_shared_faults_ = injects_faults_ && seed % 2 == 0;
    retries_promptly_ = seed % 3 == 0;
}

void Replication::begin(Process& process) {
    if (machines_.empty() || is_closed_ ||
        world_.profile().role_of(process.node) == Role::witness) {
        return;
    }
    auto& host = hosts_[process.life];
    host = std::make_unique<ReplicaHost>(world_, process, random_.next());
    host->injects_faults = injects_faults_ && process.node == 0 && !calm_;
    host->injects_shared_faults = injects_shared_faults_ && !calm_;
    host->submits_as_leader = world_.profile().submits_as_leader && !calm_;
    host->retries_promptly = retries_promptly_;
    const bool mixes_versions = world_.profile().mixes_versions;
    // An exception makes the group store a snapshot that an older replica may be unable to read.
    host->submits_typos =
        world_.profile().role_of(process.node) == Role::observer && !mixes_versions && !calm_;
    host->is_calm = calm_;
    if (mixes_versions) host->version = calm_ || process.node % 3 == 0 ? 2 : 1;
    if (random_.one_in(5) && !mixes_versions)
        return;  // this process stores commands but runs no replica
    for (MachineRecord& machine : machines_) {
        if (!random_.one_in(5) || mixes_versions) host->open(machine);
    }
    mirrors_.open(process);
    repeat(process.life, request_gap_, [this](Process& self) { act(self); });
    repeat(process.life, publish_gap_, [this](Process& self) {
        const std::uint64_t largest = random_.one_in(20) ? MirrorHosts::capacity - 8 : 100;
        // Sometimes publish a burst, to reach the limit of unacknowledged blocks per subscriber.
        for (int count = random_.one_in(10) ? 3 : 1; count > 0; --count) {
            mirrors_.publish(self, random_.below(largest));
        }
    });
}

void Replication::repeat(Life life, Nanos longest, std::function<void(Process&)> action) {
    world_.scheduler().after(random_.between(1ms, longest), [=, this] {
        Process* const process = world_.find(life);
        if (process == nullptr || calm_) return;
        if (!world_.stopped(process->node)) action(*process);
        repeat(life, longest, action);
    });
}

void Replication::act(Process& process) {
    ReplicaHost& host = *hosts_.at(process.life);
    MachineRecord& machine = machines_[random_.below(machines_.size())];
    // A leader must not reopen its mirror: it would reuse sequence numbers under the same fencing
    // token.
    const bool leads = process.mailbox.status().leader == process.loop->id();
    if (random_.one_in(50) && !leads) mirrors_.open(process);
    if (random_.one_in(host.is_open(machine) ? 60 : 4)) return host.open(machine);
    if (!host.is_open(machine)) return;
    if (random_.one_in(60) && !world_.profile().mixes_versions) return host.close(machine);
    if (random_.one_in(3)) return host.sync(machine);
    if (world_.profile().dimensions.once && !random_.one_in(4))
        return random_.one_in(2) ? host.propose(machine) : host.submit_once(machine);
    for (auto count = random_.one_in(8) ? 1 + random_.below(8) : 1; count > 0; --count) {
        host.submit(machine);
    }
}

bool Replication::submit_burst(const Process& process, std::span<const std::size_t> sizes,
                               bool as_leader) {
    const auto host = hosts_.find(process.life);
    if (host == hosts_.end()) return false;
    MachineRecord& machine = machines_[random_.below(machines_.size())];
    if (!host->second->is_open(machine)) return false;
    // Each injected exception may cause a replay, so a long burst would take quadratic time.
    if (injects_faults_) sizes = sizes.first(std::min<std::size_t>(sizes.size(), 16));
    host->second->submit_burst(machine, sizes, as_leader);
    return true;
}

void Replication::applies_entry(const Process& process) {
    for (MachineRecord& machine : machines_) {
        const auto* const stored = process.loop->machine()->user_machines().find(machine.name);
        if (stored == nullptr || !stored->control->runs_on_member())
            machine.unattended_at = world_.scheduler().now();
    }
}

void Replication::turned(Process& process) {
    const auto host = hosts_.find(process.life);
    if (host == hosts_.end()) return;
    host->second->wake();
    mirrors_.check(process);
    if (!calm_ && world_.profile().lease_needs_data) check_lease(process);
    const Profile& profile = world_.profile();
    const consensus::StateMachine* const state = process.loop->machine();
    const bool is_spare = process.node >= world_.size() && process.node < profile.deployed();
    if (is_spare && state != nullptr && state->deployed() >= world_.size() &&
        std::ranges::count(state->roster(), process.loop->id(), &consensus::MemberRecord::id) > 0) {
        for (MachineRecord& machine : machines_) machine.spare_took_over = true;
    }
}

void Replication::check_lease(const Process& process) {
    if (!process.incarnation() || world_.referee().is_dismissed()) return;
    const ReplicaHost& host = *hosts_.at(process.life);
    const std::uint64_t term = process.loop->raft()->term();
    for (const MachineRecord& machine : machines_) {
        if (!host.is_open(machine)) continue;
        const std::size_t commands = machine.history.length_of(host.state(machine).chain);
        const io::LocalReplica& replica = host.replica(machine).status();
        if (replica.member == process.loop->id() && replica.ready)
            data_.reached(process.incarnation(), term, machine.name, commands);
        if (process.am_leader())
            data_.check(process.label(), process.incarnation(), term, machine.name, commands);
    }
    if (process.am_leader() && mirrors_.is_open(process) && !mirrors_.is_current(process))
        broken("the lease comes with the data", process.label() + "'s mirror is not current");
}

bool Replication::take(Process& process, const Event& event) {
    watch_proposals(process, event);
    const auto host = hosts_.find(process.life);
    if (host == hosts_.end()) return false;
    if (std::holds_alternative<Evicted>(event)) ++host->second->evictions;
    const auto* done = std::get_if<RequestDone>(&event);
    return done != nullptr && host->second->take(*done);
}

void Replication::watch_proposals(const Process& process, const Event& event) {
    const auto* request = std::get_if<VoteRequest>(&event);
    const auto* result = std::get_if<VoteResult>(&event);
    const consensus::StateMachine* const state = process.loop->machine();
    for (MachineRecord& machine : machines_) {
        if (request != nullptr && request->machine == machine.name)
            machine.proposals.asked(*request);
        // The event may have waited so long that the member is in another incarnation.
        if (result != nullptr && result->outcome != Outcome::lost && state != nullptr &&
            state->find_result(result->poll) != nullptr) {
            machine.proposals.decided(state->founding().incarnation,
                                      state->user_machines().index_base(), *result,
                                      machine.history);
        }
    }
}

void Replication::calm_down() {
    calm_ = true;
    for (const auto& [life, host] : hosts_) {
        host->injects_faults = host->injects_shared_faults = host->submits_as_leader = false;
        host->submits_typos = false;
        host->is_calm = true;
    }
}

void Replication::converge() {
    if (machines_.empty()) return;
    for (const auto& [life, host] : hosts_) {
        if (host->version != 1 || world_.find(life) == nullptr) continue;
        host->version = 2;
        for (MachineRecord& machine : machines_) host->open(machine);
    }
    Scheduler& scheduler = world_.scheduler();
    const Nanos deadline = scheduler.now() + 60s;
    while (const auto missing = what_is_missing()) {
        if (scheduler.now() >= deadline) broken("replicas and mirrors converge", *missing);
        scheduler.run_until(scheduler.now() + 100ms);
    }
}

void Replication::close_all() {
    is_closed_ = true;
    for (const auto& [life, host] : hosts_) {
        Process* const process = world_.find(life);
        if (process == nullptr) continue;
        for (const MachineRecord& machine : machines_) host->close(machine);
        process->mailbox.replication().publish_mirrors({});
    }
}

std::optional<std::string> Replication::what_is_missing() {
    std::erase_if(final_round_, [&](const auto& entry) { return !world_.find(entry.first); });
    std::optional<std::string> missing;
    for (const auto& [life, host] : hosts_) {
        Process* const process = world_.find(life);
        if (process == nullptr) continue;
        if (!mirrors_.is_open(*process)) mirrors_.open(*process);
        if (host->has_unanswered()) {
            missing = process->label() + " gets no answer when it repeats a numbered command: " +
                      (host->last_error ? host->last_error->message : "no outcome");
            if (!host->is_idle()) continue;
            for (MachineRecord& machine : machines_) {
                if (!host->is_open(machine)) host->open(machine);
                host->repeat_unanswered(machine);
            }
            continue;
        }
        // Each member must complete a sync and a command on every state machine.
        const auto [round, is_first] = final_round_.try_emplace(life);
        if (!is_first && host->succeeded == round->second + 2 * machines_.size()) continue;
        missing = process->label() + " cannot complete its requests: " +
                  (host->last_error ? host->last_error->message : "no outcome");
        if (!host->is_idle()) {
            if (is_first) final_round_.erase(round);
            continue;
        }
        round->second = host->succeeded;
        for (MachineRecord& machine : machines_) {
            if (!host->is_open(machine)) host->open(machine);
            host->sync(machine);
            host->submit(machine);
        }
    }
    for (const MachineRecord& machine : machines_) {
        if (!missing) missing = find_difference(machine);
    }
    return missing ? missing : mirrors_.what_is_missing();
}

std::optional<std::string> Replication::find_difference(const MachineRecord& machine) {
    std::optional<ReplicaHost::State> first;
    for (const auto& [life, host] : hosts_) {
        const Process* const process = world_.find(life);
        if (process == nullptr) continue;
        const std::string who = process->label() + "/" + machine.name;
        if (!host->replica(machine).is_current()) return who + " is not current";
        if (!first) first = host->state(machine);
        if (host->state(machine) != *first) return who + " differs from another replica";
        const auto* stored = process->loop->machine()->user_machines().find(machine.name);
        if (stored == nullptr) return who + " is not stored";
        // Commands that are small beside the snapshot stay stored, once they have been compared.
        const consensus::Checkpoint& last = stored->control->checkpoint;
        const bool is_compared = last.chosen && last.offset == stored->commands.end() &&
                                 2 * stored->commands.size() < last.chosen->total_bytes;
        if (stored->commands.size() > 0 && !is_compared) return who + " is not compacted";
    }
    return std::nullopt;
}

}  // namespace quorate::sim
