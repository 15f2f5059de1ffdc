// The replicas of user state machines that a component runs in one group. It keeps them in step
// with the group's events: the outcome of a request at some log index is delivered only after the
// replicas have applied all commands up to that index. The component's thread owns it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "group/machines/machine_replica.h"

namespace quorate::group {

class Replicas {
public:
    explicit Replicas(ReplicaBackend backend) : backend_(std::move(backend)) {}
    ~Replicas() { stop_all(); }
    Replicas(const Replicas&) = delete;
    Replicas& operator=(const Replicas&) = delete;

    /// Adds a replica. If an argument is invalid, the replica only reports that error.
    std::shared_ptr<MachineReplica> add(std::string name, StateMachine& machine,
                                        const ReplicatedOptions& options);
    void remove(MachineReplica& replica);
    /// Calls remove() for every replica. When the member then leaves the group, the worker thread
    /// *waives* the member's unapplied commands: it records in the log that they will never be
    /// reported as successful.
    void remove_all();
    /// Removes all replicas. None of them calls its machine or its handlers again.
    void stop_all();
    bool empty() const { return replicas_.empty(); }

    /// Switches to the worker's latest view, advances the replicas within `budget`, and runs their
    /// handlers. Returns the number of commands, restores and handlers. Does nothing if it is
    /// called from a function of a user's machine.
    std::size_t run(std::size_t& budget);
    /// Returns whether run() has work to do.
    bool has_work() const {
        return has_backlog() ||
               std::ranges::any_of(deferred_,
                                   [this](const Deferred& each) { return is_due(each); }) ||
               (!empty() && backend_.feed.has_newer_view()) ||
               std::ranges::any_of(replicas_, &MachineReplica::has_snapshot_to_finish);
    }
    /// Returns whether the last run() has left work undone.
    bool has_backlog() const { return !empty() && due_; }
    bool is_advancing() const { return advancing_; }
    /// Returns whether `event` must wait for another run().
    bool holds_back(const Event& event) const {
        const auto* done = std::get_if<RequestDone>(&event);
        return holds_back(done != nullptr ? done->index : 0);
    }
    /// The same for an outcome with the log index `index`, or for another event if that is 0.
    bool holds_back(std::uint64_t index) const;
    /// Returns the outcome that the user gets for an outcome with io::is_tagged().
    RequestDone with_reply(const RequestDone& tagged);
    /// Returns true, and keeps the outcome for take_deferred(), if `done` would report a failure
    /// that the other replicas cannot pass yet. The user may end the process on that report, so the
    /// command's waiver must be committed first.
    bool defers(const RequestDone& done);
    /// Removes and returns the kept outcomes whose waivers are committed or overdue. They are
    /// final.
    base::RecyclingVector<Event> take_deferred();
    /// Call when the worker has ended.
    void member_left();

private:
    struct Deferred {
        RequestDone done;
        std::string machine;
        MemberId member;
        bool is_numbered = false;
        base::Nanos deadline{};
    };
    /// Returns whether the current view has the waiver of the command at `index`, or needs none.
    bool has_waiver(std::string_view machine, std::uint64_t index) const;
    bool is_due(const Deferred& deferred) const;
    MachineReplica* find(std::string_view name) const;
    void publish();
    void prune_closed();
    /// Keeps the worker from waiving this member's commands that the destroyed replica `closed`
    /// left unapplied, so that the machine's next replica can report their results. If the worker
    /// has already waived them, because the member is leaving, adds the machine to
    /// `waived_on_leave_`.
    void take_rest(const io::LocalReplica& closed);
    /// Records that this member will never acknowledge a command to its user, because the replica
    /// that would have supplied the reply has been destroyed. `tagged` is the command's completion
    /// event, and holds the machine's name and the log index.
    void waive(const RequestDone& tagged);

    const ReplicaBackend backend_;
    std::vector<std::shared_ptr<MachineReplica>> replicas_;
    /// The destroyed replicas, by machine name. An entry is kept until a new replica of that
    /// machine is added, or the group no longer has the machine.
    std::map<std::string, io::LocalReplica> closed_;
    /// The machines for which this member's unapplied commands must not be reported as successful,
    /// because the worker thread waived them when the member began to leave (see remove_all()).
    std::set<std::string, std::less<>> waived_on_leave_;
    std::vector<Deferred> deferred_;
    bool was_used_ = false;   ///< true once a replica has been added
    bool due_ = false;        ///< true if run() has work even without a newer view
    bool advancing_ = false;  ///< true while a user's machine may be running
    std::size_t first_ = 0;   ///< the replica with which the next run() starts
};

}  // namespace quorate::group
