// Replicates a state machine of your own. Every replica applies the same commands in the same order,
// and the library takes snapshots, restores replicas that fall behind, and compares their states.
//
//   struct Counter : quorate::StateMachine {
//       long value = 0;
//       std::string apply(std::string_view command, const quorate::CommandInfo&) override {
//           if (command == "increment") ++value;
//           return std::to_string(value);
//       }
//       std::string snapshot() const override { return std::to_string(value); }
//       void restore(std::string_view snapshot) override { value = std::stol(std::string(snapshot)); }
//   };
//
//   Counter counter;
//   quorate::Replicated replica{plant, "counter", counter};
//   replica.submit("increment", [](const quorate::RequestDone& done) { show(done.data.view()); });
//
// A durable group keeps the state through any crash. A volatile group can lose the last commands if a majority
// crashes, and the state if all members do.
//
// The library calls the machine only on the component's thread, inside dispatch(), next_event() or
// await(). Your code on that thread can therefore read the state without a lock.
// docs/how-to/replicated_state.md is the guide.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "quorate/group.h"

namespace [[gnu::visibility("default")]] quorate {

/// Describes a committed command. All replicas receive the same values.
struct CommandInfo {
    /// The command's position in the group's log. It increases from command to command, with gaps,
    /// and equals the submitter's RequestDone::index. For a proposal, it is that of the deciding entry.
    std::uint64_t index = 0;
    MemberId sender;  ///< the member that submitted or proposed the command
    /// The leader's CLOCK_REALTIME when it accepted the command, in nanoseconds since 1970. It can
    /// decrease if that clock is set back, or if the next leader's clock is behind. A proposal has the
    /// time at which its poll opened, which may precede that of earlier commands.
    std::int64_t timestamp_ns = 0;
};

/// The state to replicate. All replicas must be constructed in the same state, and only apply() and
/// restore() may change it. These functions must not call dispatch(), next_event() or await().
class StateMachine {
public:
    virtual ~StateMachine();

    /// Applies a command and returns the reply for its submitter. The new state may depend only on
    /// the old state, `command` and `info`: not on a clock, a random number or the host.
    ///
    /// Reject an invalid command through the reply. An exception counts as a fault: the replica
    /// reports machine_failed, and is not current until it has been compared with the others.
    /// Until then, its replies come from a state that may yet be replaced. If all replicas of full
    /// members throw, they go on without the command, unless it may have been acknowledged.
    virtual std::string apply(std::string_view command, const CommandInfo& info) = 0;
    /// Returns the whole state. Equal states must give equal bytes, unless
    /// ReplicatedOptions::compare_snapshots is false.
    virtual std::string snapshot() const = 0;
    /// Replaces the whole state with a result of snapshot(). Throws to reject the snapshot.
    ///
    /// Afterwards, the library calls snapshot() and expects the bytes that were just restored. If
    /// they differ, the result depends on ReplicatedOptions::version:
    /// - With a nonzero version, the replica reports machine_failed.
    /// - With version 0, the replica keeps running, but the group prefers to store the snapshots of
    ///   other replicas. Such a replica is called "unverified".
    ///
    /// The library skips this check if the snapshot was written with another `version`, or if
    /// ReplicatedOptions::compare_snapshots is false.
    virtual void restore(std::string_view snapshot) = 0;
    /// Override this to keep a large snapshot out of dispatch(). A checkpoint calls it in place of
    /// snapshot(). The result runs once on a thread of the library, while apply() and restore() go on,
    /// and must return the bytes that snapshot() would have returned now. So capture an immutable
    /// version of the state, such as a std::shared_ptr that apply() replaces or copies on write. An
    /// exception from either function counts as one from snapshot().
    ///
    /// The default is an empty function, which means: call snapshot(). The library still calls
    /// snapshot() for the initial state, and after restore().
    virtual std::function<std::string()> snapshot_in_background() const;
};

/// The maximum size of the result of StateMachine::snapshot().
inline constexpr std::size_t max_snapshot_bytes = std::size_t{512} << 20;

/// Options of a replica. Use the same snapshot options for all replicas of a machine.
struct ReplicatedOptions {
    /// A snapshot is taken and stored once the commands since the stored snapshot occupy this many bytes,
    /// or half the size of that snapshot if that is more. 1 byte to 16 MiB.
    std::size_t snapshot_after_bytes = 1 << 20;
    /// A snapshot is also taken this long after the last one, if any command has been applied
    /// since. Replicas compare their checksums, so this bounds how long divergence stays
    /// undetected. Each whole MiB of snapshot adds one more interval: with 2 MiB, 5 s becomes 15 s.
    /// The group stores such a snapshot only if the commands occupy half its size or are a day old, if
    /// the version has changed, or if a replica needs it.
    /// At most 24 h; 0 disables these snapshots.
    Duration snapshot_interval = std::chrono::seconds(5);
    /// If false, replicas do not compare checksums, so they cannot detect divergence. Use this if
    /// snapshot() can return different bytes for equal states.
    bool compare_snapshots = true;
    /// The version of your state machine. Raise it when you add commands or change the snapshot's
    /// format. If the replicas' snapshots differ, the group prefers to store the snapshot from the
    /// replica with the highest version, unless that is an observer which is newer than the replicas
    /// of all full members.
    std::uint32_t version = 0;
    /// If true, this member holds the lease only while the replica is current and has applied all commands of former
    /// leaders. Creating the replica makes Group::am_leader() false until then. A leader whose replica has a fault
    /// transfers leadership to a member that can hold the lease. Use false for a state that the leader does not act on.
    bool required_for_lease = true;
    /// The oldest `version` to which this machine may fall back, or 0 for none. Until
    /// Replicated::confirm_update(), the group acts as if a replica of that version were only absent:
    /// common_version() stays there, and the group keeps the snapshot that it can read. It has no effect if
    /// the stored data already needs a newer version. At most `version`.
    std::uint32_t rollback_version = 0;
};

/// This member's replica of a named state machine. Members that create a Replicated with the same
/// name share one state. Not every member needs a replica. The machine works even if the leader has
/// none.
///
/// Any thread may call the functions that return a Request, and is_current(), common_version() and
/// confirm_update(). All other functions must be called on the component's thread. None of them blocks.
class Replicated {
public:
    /// Starts the replica in the next dispatch. `machine` must be in its initial state, and must
    /// outlive the replica. `name` must consist of 1 to 64 letters, digits, '_' or '-'. If an argument
    /// is invalid, problem() returns the reason.
    Replicated(Group& group, std::string name, StateMachine& machine, ReplicatedOptions options = {});
    Replicated(Replicated&&) noexcept;
    Replicated& operator=(Replicated&&) noexcept;
    /// Stops this replica, and waits for a running function from snapshot_in_background(). Other replicas
    /// and the stored state are not affected.
    ~Replicated();

    /// Submits a command of at most MemberOptions::message_bytes. The request completes after this
    /// replica has applied the command, with the reply in RequestDone::data. On an observer, it succeeds
    /// only once a full member has applied the command too, if any full member runs the machine.
    ///
    /// The request can fail like any other (group.h). After an error the command is not applied,
    /// unless this list states otherwise:
    /// - unknown_outcome: the command may or may not be applied. Call retry(), not submit(). An
    ///   observer also gets this error if no full member applies the command within about 5 s.
    /// - left: this member has left the group. The command may still be applied, unless submit()
    ///   itself returned this error.
    /// - would_block: too many commands have accumulated since the last snapshot.
    /// - machine_failed, returned by submit() itself: this replica has no valid state, so the
    ///   command was not submitted.
    /// - machine_failed, on completion: apply() threw for this command, here or on all full members.
    ///   The other replicas can go on without this member. Do not submit the command again: it is
    ///   committed, and a replay or another replica may apply it successfully. This error may follow the
    ///   outcomes of later commands.
    /// - reply_lost: the command is committed, but this replica cannot produce the reply. Or apply()
    ///   threw, and the group could not record that within 5 s.
    /// - lost: either the machine has been removed, or the command was committed but the group was
    ///   reset before this replica applied it.
    Request submit(ByteArgument command, Completion done = {});
    /// Like submit(), for commands that only the leader may submit. A member that does not lead is
    /// refused with not_leader, where submit() would forward the command. A former leader's command
    /// is thus never applied after a command of its successor. retry() repeats it only in the same term.
    Request submit_as_leader(ByteArgument command, Completion done = {});
    /// Like submit(), but the command is applied once even if it is submitted again after a restart,
    /// or by another member. `source` (1 to 256 bytes) and `sequence` (from 1) identify the command, so
    /// the program must be able to reproduce them, for example from a meter's name and record number.
    ///
    /// The machine keeps the first and the last number of each source. The result depends on `sequence`:
    /// - The last number plus one, or the first number of a new source: the command is applied.
    /// - The last number: the request completes with the same reply again, or with reply_lost if that
    ///   exceeded 1 KiB. It fails with machine_failed again if apply() threw.
    /// - An earlier number, down to the first: the request succeeds without effect and without a reply.
    /// - Any other number: the request fails with `refused`.
    ///
    /// RequestDone::repeated marks the second and the third case.
    ///
    /// A new source starts at the lowest number that this replica has submitted for it so far, even if that
    /// attempt failed. A higher number waits until the lowest is committed, and is refused if that has
    /// failed. Later requests of this member keep their order, so they wait too, and their timeout
    /// begins again with each source that starts.
    ///
    /// After unknown_outcome, call submit_once() again. A machine has at most 10,000 sources and
    /// forgets none, so it refuses a further one.
    Request submit_once(std::string source, std::uint64_t sequence, std::string command, Completion done = {});
    /// Returns the last number of `source` that this replica has applied, even if apply() threw for it, or
    /// 0 if there is none. Call sync() first to include all committed commands.
    std::uint64_t last_sequence(std::string_view source) const;
    /// Opens a vote on a command of at most 64 KiB. Members get a VoteRequest with the command as its
    /// topic and with `machine` set, and answer with Group::send_vote(). If the outcome is yes, every
    /// replica applies the command once, at the position of the decision in the log, even if this
    /// member has died. Otherwise no replica applies it. This member votes too, which it cannot do
    /// during Group::await(), so take the outcome from `done`.
    ///
    /// The request completes within `options.timeout` plus 5 s. It succeeds with the reply in
    /// RequestDone::data, or fails like submit(), with these differences:
    /// - refused: the outcome is not yes. RequestDone::poll names the VoteResult, as it does on success.
    /// - unknown_outcome: the poll may be open or decided. retry() opens no second poll. It fails with
    ///   too_late once 1,024 later polls have closed.
    /// - reply_lost: the proposal has passed. This also occurs if this member had left or was evicted at the decision.
    /// - would_block: the poll was not opened. Once it is open, no limit can reject the command.
    Request propose(std::string command, VoteOptions options = {}, Completion done = {});
    /// Repeats a command or proposal that ended with unknown_outcome, like Group::retry(). It is applied
    /// once, whether or not the first attempt was committed, and the request completes with its reply.
    /// If a retry fails with no_leader, no_quorum, would_block or unknown_outcome, the outcome is still
    /// unknown: retry again, with the id of the first or of the last attempt.
    Request retry(RequestId request, Completion done = {});
    /// Completes once this replica has applied every command that was committed before the call, so a
    /// read of the state in `done` or after Group::await() is linearizable. Group::sync() does the
    /// same for all replicas, but only this function fails, with machine_failed, if the replica is faulty.
    Request sync(Completion done = {});
    /// Deletes the machine's snapshot, commands and sources from the group, and closes its open
    /// proposals with the outcome no.
    ///
    /// All replicas of the machine report `lost` and stop. Their members can still hold the lease.
    /// Once the request has completed, a new Replicated of the same name starts a new machine.
    Request remove(Completion done = {});

    /// Returns true if this replica has been restored and has caught up, has no unresolved fault, and
    /// its member is in contact with a quorum. A current replica can still lack the newest commands;
    /// sync() waits for them. Lock-free.
    bool is_current() const;
    /// Returns the lowest ReplicatedOptions::version among the replicas, or 0 while a replica's
    /// version is unknown. The replica of a member that is down also counts, because that member
    /// may restart.
    ///
    /// Use this during a rolling upgrade: if version 2 adds a command, submit that command only
    /// once the result is at least 2, so that every replica can apply it.
    std::uint32_t common_version() const;
    /// Ends the effect of this replica's ReplicatedOptions::rollback_version. Call it once the update can no
    /// longer be rolled back, and after each later start with that option.
    void confirm_update();
    /// Returns the last error passed to the handler of on_error(), unless it concerns another replica or
    /// this one has since recovered.
    std::optional<Error> problem() const;

    /// Sets the handler that is called when is_current() has changed, replacing any previous handler.
    void on_current(std::function<void(bool current)> handler);
    /// Sets the handler for this replica's errors, replacing any previous handler. The codes are:
    /// - diverged: the replicas' states have different checksums. Replicas in the minority are
    ///   restored from the majority's snapshot, unless that state contradicts a reply that submit()
    ///   has already delivered.
    /// - machine_failed: apply(), snapshot() or restore() threw, or the stored data needs a newer
    ///   ReplicatedOptions::version.
    /// - too_large: the snapshot exceeds max_snapshot_bytes, or the group has 64 other machines.
    /// - lost: the machine was removed, or the group was reset (it bootstrapped again with a new
    ///   log) and may have lost commands. After a reset, the machine keeps its old state until the
    ///   handler returns. The machine then gets the new group's state (see GroupReset::carries_state).
    /// - refused, bad_argument or not_coordinated: the replica cannot run in this member or group.
    ///
    /// If snapshot() does not reproduce the bytes that restore() was given, the error depends on
    /// ReplicatedOptions::version. Version 0 reports `diverged`, and any other version reports
    /// `machine_failed`.
    void on_error(std::function<void(const Error&)> handler);

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace quorate
