// Logs the problems of this member's replicas, and proposes four kinds of information about them
// (docs/internals/replicas.md, User state machines):
// - A *note* holds a replica's version, lag and problem.
// - A *waiver* names a command of this member that it will never acknowledge to its user.
// - A *claim* is a digest of the replies to this member's commands since the stored snapshot.
// - A full member confirms or drops the *provisional* commands of observers.
//
// Like CheckpointDriver, it repeats a proposal until the replicated state reflects it. A replica
// that keeps up and submits nothing causes no proposals. Lives as long as an incarnation.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "group/machines/checkpoint_driver.h"

namespace quorate::group {

class ReplicaReporter : Services {
public:
    ReplicaReporter(const Services& services, CheckpointDriver::Propose propose)
        : Services(services), propose_(std::move(propose)) {}

    /// Proposes the notes, waivers and claims (see the top of this file) that the replicated state
    /// lacks. Call it in every loop iteration. Also call it before handling the component's
    /// requests, to ensure this order in the log:
    /// - The note with a replica's version precedes that replica's commands.
    /// - This member's waivers precede its Leave entry.
    void on_turn(std::span<const io::LocalReplica> replicas);
    /// Proposes the final digests of the replies to this member's commands. Call it when the member
    /// begins to leave.
    ///
    /// Also waives this member's commands that a destroyed replica left unapplied: they will never
    /// be reported as successful. Commands up to the log index `restarted_at` are not waived,
    /// because this member's previous process may already have reported them.
    void on_leave(std::span<const io::LocalReplica> replicas, std::uint64_t restarted_at);

private:
    /// The command indexes in the last proposals of one kind, and when to repeat them.
    struct Proposed {
        std::vector<std::uint64_t> indexes;
        Nanos due = base::long_ago;
    };
    struct Tracked {
        std::shared_ptr<const io::ReplicaSignals> signals;
        consensus::ReplicaNote note;  ///< the note that the group should have
        std::string problem;          ///< note.problem before it was made printable
        bool is_closed = false;
        Nanos note_due = base::long_ago;
        /// The highest waived index when waivers were last proposed. A newer waiver is proposed at
        /// once, without waiting for `waivers_due`.
        std::uint64_t last_waived = 0;
        Nanos waivers_due = base::long_ago;
        /// The offset at which the stored commands ended when restore() returned. `note.restoring`
        /// stays true until the replica has applied the commands up to this offset.
        std::uint64_t restored_at = 0;
        /// The replica counts as lagging if it has not applied the stored commands up to the offset
        /// `target` by the time `target_due`.
        std::uint64_t target = 0;
        Nanos target_due = base::long_ago;
        std::uint64_t claim = 0;  ///< the last value of ReplicaSignals::claim
        Nanos claim_due = base::long_ago;
        /// The start of limit_absent()'s timer, or `never` if the timer is not running. The timer
        /// bounds how long an upgrade of the machine waits for replicas that are not running.
        Nanos expects_too_many_since = base::never;
        /// The number of stopped older-version replicas that missing members do not account for.
        /// For example, it is 2 if three such replicas have stopped and one member is missing from
        /// the roster. limit_absent() restarts its timer when this value grows.
        std::int64_t surplus = 0;
        std::size_t lost_observers = 0;  ///< grows with Control::lost_observers
        Nanos forget_observers_at = base::never;
        std::uint64_t logged_errors = 0;
        Nanos log_due = base::long_ago;
        Nanos diverged_until = base::long_ago;
        std::size_t notes = 0;  ///< the last size of Control::notes
        bool repeats_note = false;
        Nanos repetition_due = base::long_ago;
        Proposed confirmed;
        Proposed dropped;
        Proposed waived_drops;
        /// The first provisional command that this replica cannot apply, and since when it waits
        /// for the other full members.
        std::uint64_t rejected = 0;
        Nanos rejected_since{};
        /// The first command that threw and is not waived, and since when.
        std::uint64_t blocker = 0;
        Nanos blocked_since{};
        /// The last failed command that a snapshot has replaced, and the notice about a skipped
        /// one.
        std::uint64_t last_replaced = 0;
        std::string skipped;
        Nanos skipped_until = base::long_ago;
    };

    void warn(const std::string& text) const;
    void log_errors(const io::LocalReplica& replica, Tracked& tracked);
    void update_note(const io::LocalReplica& replica, const consensus::UserMachine& machine,
                     Tracked& tracked);
    void propose_waivers(const io::LocalReplica& replica,
                         const consensus::UserMachine::Control& control, Tracked& tracked);
    void propose_claim(const io::LocalReplica& replica,
                       const consensus::UserMachine::Control& control, Tracked& tracked);
    void propose_note(const consensus::UserMachine::Control& control, Tracked& tracked);
    /// Proposes an annotation with those of the sorted `indexes` in its `field` that are new since
    /// the last call, or with all of them if a repetition is due.
    void propose_indexes(std::string_view machine, std::vector<std::uint64_t> indexes,
                         std::vector<std::uint64_t> consensus::ControlMachine::*field,
                         Proposed& proposed);
    void propose_confirmations(const io::LocalReplica& replica,
                               const consensus::UserMachine::Control& control, Tracked& tracked);
    void propose_drops(const io::LocalReplica& replica,
                       const consensus::UserMachine::Control& control, Tracked& tracked);
    void report_skipped(const io::LocalReplica& replica,
                        const consensus::UserMachine::Control& control, Tracked& tracked);
    /// Returns the problem of a replica that has waited for some time at a command that may have
    /// been acknowledged, including the way out. Otherwise returns an empty string.
    std::string describe_blocker(const io::LocalReplica& replica,
                                 const consensus::UserMachine::Control& control, Tracked& tracked);
    void limit_absent(const consensus::UserMachine& machine, Tracked& tracked);
    void expire_lost_observers(const consensus::UserMachine& machine, Tracked& tracked);
    void withdraw_notes(std::span<const io::LocalReplica> replicas);
    consensus::ControlMachine annotation(std::string_view machine) const;
    /// Rate-limits retries. If the time `due` has come, advances `due` to the next retry and
    /// returns true.
    bool take_attempt(Nanos& due) const;

    const CheckpointDriver::Propose propose_;
    std::map<std::string, Tracked> tracked_;
    /// The next time to remove the notes of destroyed replicas from the replicated state
    /// (withdraw_notes()). The value is `never` if this member has not had a replica yet.
    Nanos withdrawal_due_ = base::never;
};

}  // namespace quorate::group
