// The workload of user state machines and mirrors, in the seeds that have them
// (Profile::user_machines). It uses its own random stream.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "tests/sim/rules/lease_has_data.h"
#include "tests/sim/world/mirror_hosts.h"
#include "tests/sim/world/replica_host.h"

namespace quorate::sim {

class Replication {
public:
    Replication(World& world, std::uint64_t seed);

    void begin(Process& process);
    void turned(Process& process);
    /// Notes which machines no full member runs. Call it before the member applies each entry,
    /// because one loop iteration can apply a replica's end, a command and the next replica's
    /// start.
    void applies_entry(const Process& process);
    /// Returns true if `event` is the outcome of one of this workload's requests.
    bool take(Process& process, const Event& event);
    /// Submits commands of these sizes to one machine. Returns false if the process has no replica
    /// of the machine that this function draws.
    bool submit_burst(const Process& process, std::span<const std::size_t> sizes, bool as_leader);
    /// Ends the random requests and the injected faults.
    void calm_down();
    /// Gives every member replicas and a mirror. Throws RuleBroken unless all of them converge and
    /// the stored commands are compacted.
    void converge();
    /// Destroys all replicas and mirrors. Processes that start later get none.
    void close_all();

private:
    /// Calls `action` at random intervals of up to `longest` while the component can run.
    void repeat(Life life, Nanos longest, std::function<void(Process&)> action);
    void act(Process& process);
    void watch_proposals(const Process& process, const Event& event);
    void check_lease(const Process& process);
    std::optional<std::string> what_is_missing();
    std::optional<std::string> find_difference(const MachineRecord& machine);

    World& world_;
    base::Random random_;
    std::deque<MachineRecord> machines_;
    std::map<Life, std::unique_ptr<ReplicaHost>> hosts_;
    MirrorHosts mirrors_{world_};
    LeaseHasData data_;
    Nanos request_gap_{};
    Nanos publish_gap_{};
    bool injects_faults_ = false;  ///< if true, faults are injected into node 0's replicas
    bool calm_ = false;
    bool is_closed_ = false;
    bool injects_shared_faults_ = false;
    bool retries_promptly_ = false;
    /// Each process's ReplicaHost::succeeded count before converge() last submitted requests to it.
    std::map<Life, std::size_t> final_round_;
};

}  // namespace quorate::sim
