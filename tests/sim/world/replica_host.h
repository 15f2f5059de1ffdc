// A simulated component that runs user state machines through group::Replicas, as Group::dispatch()
// does. It checks what its replicas apply, restore and report.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <utility>

#include "group/machines/replicas.h"
#include "tests/sim/rules/exactly_once.h"
#include "tests/sim/rules/replicas_agree.h"
#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/world/world.h"

namespace quorate::sim {

/// The options, history and injected faults of one state machine, shared by all its replicas.
struct MachineRecord {
    std::string name;
    ReplicatedOptions options;
    ReplicasAgree history;
    bool tainted = false;                     ///< true once a fault has changed a replica's state
    bool had_faults = false;                  ///< true once any fault has been injected
    std::set<std::string> threw_for = {};     ///< the commands for which apply() has thrown
    std::set<std::string> acknowledged = {};  ///< the commands whose submitters got a reply
    std::set<std::string> attempted = {};     ///< the commands that their submitters have applied
    /// For each value of State::skipped, the previous value and the command that was skipped.
    std::map<std::uint64_t, std::pair<std::uint64_t, std::string>> skips = {};
    /// True once a spare machine has completed the roster, and so has taken another member's place.
    bool spare_took_over = false;
    /// For each incarnation, the time at which each machine first ran a replica in it.
    std::map<IncarnationId, std::map<Node, Nanos>> arrivals = {};
    bool has_new_commands = false;  ///< see ReplicaHost::submits_new_commands
    ProposalsDecided proposals = {};
    /// The last time at which a member's state showed no replica on a full member.
    Nanos unattended_at{};
    /// An observer's command for which apply() throws on every full member, even after the faults.
    struct Typo {
        Nanos submitted_at{};
        /// Set at its first apply(). True if it may have been stored while no full member ran the
        /// machine. Its submitter may then acknowledge it, so apply() accepts it after the faults.
        std::optional<bool> needs_correction = {};
    };
    std::map<std::string, Typo, std::less<>> typos = {};
};

class ReplicaHost {
public:
    struct State {
        ReplicasAgree::Hash chain = 0;
        /// Injected nondeterminism changes this field instead of `chain`, so that `chain` can still
        /// be checked.
        std::uint64_t taint = 0;
        std::uint64_t corrupt = 0;  ///< nonzero if restore() threw
        /// Identifies the commands whose effect this state lacks, because apply() threw.
        std::uint64_t skipped = 0;
        bool operator==(const State&) const = default;
    };

    ReplicaHost(World& world, Process& process, std::uint64_t seed);
    ~ReplicaHost();

    /// Creates a replica in the initial state, and destroys the previous one.
    void open(MachineRecord& machine);
    void close(const MachineRecord& machine);
    bool is_open(const MachineRecord& machine) const { return open_.contains(machine.name); }
    // The following functions require an open replica.
    void submit(MachineRecord& machine);
    /// Submits commands of these sizes at once, so that they form runs.
    void submit_burst(MachineRecord& machine, std::span<const std::size_t> sizes, bool as_leader);
    void propose(MachineRecord& machine);
    /// Submits a command of one of a few sources that all hosts share. Its number is mostly the
    /// next one that this replica knows of, and sometimes an earlier or a later one.
    void submit_once(MachineRecord& machine);
    /// Repeats a numbered command whose outcome is unknown. Returns false if there is none.
    bool repeat_unanswered(MachineRecord& machine);
    void sync(MachineRecord& machine);
    const State& state(const MachineRecord& machine) const;
    const group::MachineReplica& replica(const MachineRecord& machine) const;

    /// Queues `done` for the next dispatch and returns true if it is for a request of this host.
    bool take(const RequestDone& done);
    /// Schedules a dispatch if there is work. Call it after each iteration of the member's loop.
    void wake();
    bool is_idle() const { return requests_.empty(); }
    bool has_unanswered() const { return !unanswered_.empty(); }

    /// The version of the replicas that open() creates. Version 1 cannot read the snapshots of
    /// version 2.
    std::uint32_t version = 0;
    /// If true, this host submits commands that version 1 does not know. The members outrank it, so
    /// its replies and error reports are not checked.
    bool submits_new_commands = false;
    bool submits_as_leader = false;  ///< If true, some commands use submit_as_leader().
    bool submits_typos = false;      ///< see MachineRecord::Typo
    bool is_calm = false;            ///< true once the faults have ended
    bool injects_faults = false;
    /// If true, apply() throws for certain commands, which are the same on every host with this
    /// flag.
    bool injects_shared_faults = false;
    /// If true, a retry is likely to reach the log while the first attempt is still uncommitted.
    bool retries_promptly = false;
    std::size_t evictions = 0;        ///< the number of Evicted events of this process
    std::size_t succeeded = 0;        ///< the number of requests that succeeded
    std::optional<Error> last_error;  ///< the error of the last request that failed

private:
    struct Machine;
    struct Pending {
        MachineRecord* machine = nullptr;
        std::shared_ptr<Machine> local;
        std::string command;  ///< empty for a sync
        MemberId member;
        IncarnationId incarnation;
        /// For a sync, the number of commands acknowledged before it.
        std::size_t acknowledged = 0;
        std::size_t evictions = 0;  ///< For a proposal, the host's count when it was made.
        std::pair<std::string, std::uint64_t> number =
            {};  ///< a numbered command's source and number
        /// For a numbered command, each checkpoint that was running while the request was pending,
        /// with the commands whose effects its snapshot was allowed to lack.
        std::map<std::uint64_t, std::set<std::uint64_t>> droppable = {};
        std::optional<RequestDone> deferred =
            {};  ///< the outcome that Replicas::defers() has taken
    };
    void issue_command(MachineRecord& machine, const std::string& command, bool as_leader);
    void submit_numbered(MachineRecord& machine, const std::string& source, std::uint64_t sequence);
    void note_running_checkpoints();
    /// Returns whether the command at `index` is a duplicate whose original a running checkpoint
    /// could drop (docs/internals/replicas.md, Numbered commands).
    static bool may_lose_original(const Pending& request, ReplicasAgree::Hash state,
                                  std::uint64_t index);
    void issue(io::Command command, Pending request);
    void run_later(std::function<void()> task);
    void dispatch();
    void complete(const RequestDone& posted);
    void check_outcome(const RequestDone& tagged, const RequestDone& done, const Pending& request);
    void check_numbered(const RequestDone& done, const Pending& request);

    World& world_;
    Process& process_;  ///< valid only while the simulated process is alive
    const Life life_;
    base::Random random_;
    /// True from a call of snapshot_in_background() until the library starts its task.
    const std::shared_ptr<bool> expects_task_ = std::make_shared<bool>(false);
    group::Replicas replicas_;
    std::map<std::string, std::shared_ptr<Machine>> open_;
    std::map<RequestId, Pending> requests_;
    std::deque<Event> outcomes_;
    /// The numbered commands whose last outcome was unknown: machine, source and sequence number.
    std::set<std::tuple<std::string, std::string, std::uint64_t>> unanswered_;
    std::uint64_t submitted_ = 0;
    bool scheduled_ = false;
    /// An invariant violation found in apply() or restore(). The library would catch an exception
    /// there, so dispatch() throws it later.
    std::optional<RuleBroken> violation_;
};

}  // namespace quorate::sim
