// The replicated storage of user state machines: for each, the latest snapshot and the commands
// since. Every member except a witness stores them without interpreting them, so a group can
// restore a replica even if no other replica is running. Replicas produce the next snapshot through
// a checkpoint (docs/internals/replicas.md, User state machines).
//
// All operations are deterministic. A copy of a UserMachines object shares the snapshots and
// commands with the original, and another thread may read the copy.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/byte_log.h"
#include "base/recycling.h"
#include "consensus/machine_commands.h"
#include "quorate/result.h"

namespace quorate::consensus {

class RunTail;

/// A point in a machine's commands at which the replicas compare snapshots, and one uploads its
/// own.
struct Checkpoint {
    enum class Phase : std::uint8_t { finished, abandoned, collecting, uploading };
    std::uint64_t id = 0;      ///< the index of the entry that opened it; 0 before the first
    std::uint64_t offset = 0;  ///< the end of UserMachine::commands at that entry
    Phase phase = Phase::finished;
    std::vector<SnapshotReport> reports = {};  ///< in log order
    std::optional<SnapshotReport> chosen = {};

    bool is_running() const { return phase == Phase::collecting || phase == Phase::uploading; }
    bool has_report_of(MemberId replica) const;
    /// Returns the report of `replica`, or null if it has not reported.
    const SnapshotReport* report_of(MemberId replica) const;
};

/// The state machine versions (ReplicatedOptions::version) that a replica needs in order to compact
/// or to apply a range of stored commands.
struct CommandVersions {
    /// The highest version among the replicas that submitted these commands. A replica of a lower
    /// version may not understand them, so its snapshot must not replace them. An observer counts
    /// with no more than UserMachine::Control::members_version().
    std::uint32_t submitter = 0;
    /// The version that a replica needs to apply all of these commands. A command may use any
    /// feature that all replicas supported when it was stored. For example, a command that was
    /// stored while the replicas had versions 2, 3 and 3 needs version 2.
    std::uint32_t common = 0;
    bool operator==(const CommandVersions&) const = default;
};

/// What an open poll must remember in order to store its topic as a command.
struct Proposal {
    std::string machine;
    std::uint64_t request = 0;      ///< the proposer's request number
    std::int64_t timestamp_ns = 0;  ///< the leader's time when the poll opened
    /// From the opening, because the proposer's note may be gone at the decision.
    CommandVersions versions = {};
    bool provisional = false;  ///< as in OrderedMessage
};

/// The outcome of an observer's command (docs/internals/replicas.md, Provisional commands).
enum class CommandFate : std::uint8_t {
    confirmed,    ///< A full member has applied it, or it needed no confirmation.
    provisional,  ///< Its submitter must not report it as successful yet.
    dropped,      ///< Its submitter must never report it as successful.
    forgotten,    ///< This member does not know.
};

struct UserMachine {
    /// The machine's rarely changing fields. Copies of a UserMachine share one Control, which is
    /// copied on write.
    struct Control {
        Payload name;
        std::vector<MemberId> replicas = {};  ///< the members that a checkpoint waits for; sorted
        Checkpoint checkpoint = {};           ///< the latest checkpoint
        /// The id of the checkpoint that produced `snapshot`. If it is 0, `commands` start from the
        /// replicas' initial state.
        std::uint64_t snapshot_id = 0;
        SnapshotReport snapshot_report = {};
        Payload snapshot = {};
        /// The log index at which this member applied the end of the snapshot's upload; 0 if it
        /// received the snapshot otherwise. Not part of the replicated state.
        std::uint64_t stored_at = 0;

        // The fields below can differ between members, because a Raft snapshot of an earlier
        // release may lack them. So they may influence what a member proposes, but never how a log
        // entry changes the fields above.
        std::vector<ReplicaNote> notes = {};  ///< sorted by replica
        /// The sorted indexes of the stored commands that their submitters will never report as
        /// successful (ControlMachine::waived), that came from an observer which has since left
        /// with a version above members_version(), or whose proposer was gone at the decision.
        std::vector<std::uint64_t> waived = {};
        /// The log index at which this machine was created, counted across incarnations. It
        /// distinguishes this machine from a removed one of the same name. It is 0 if the group's
        /// protocol level was below 5 at the creation.
        std::uint64_t created_at = 0;
        CommandVersions before_checkpoint = {};
        CommandVersions after_checkpoint = {};
        /// The latest ReplyClaim of each submitter, oldest first. It is kept if the submitter
        /// leaves, and dropped when the next snapshot is stored.
        std::vector<ReplyClaim> claims = {};
        /// The versions of the replicas that have stopped and may return, in ascending order and
        /// excluding observers. A restart can change a member's id, so the group cannot recognize a
        /// returning replica. Instead, each replica that starts removes one element.
        std::vector<std::uint32_t> absent = {};
        /// The number of full members (neither witnesses nor observers) that are expected to run a
        /// replica, but have not announced one since the machine was created.
        std::uint32_t unseen = 0;
        /// Like `absent`, for observers that were evicted or left unconfirmed. The members clear
        /// the list after a while, because they cannot recognize an observer that returns.
        std::vector<std::uint32_t> lost_observers = {};

        // Release 0.5.0 lacks the fields below, so they must not affect any of those above.
        /// The sorted indexes of the observers' commands that no full member has confirmed yet. No
        /// submitter has reported one of them as successful. Storing a snapshot confirms those that
        /// it replaces.
        std::vector<std::uint64_t> provisional = {};
        /// The sorted indexes of the latest commands that were dropped or waived while provisional.
        std::vector<std::uint64_t> dropped = {};
        /// Both lists may lack commands below this index.
        std::uint64_t tracked_from = 0;

        CommandFate fate_of(std::uint64_t index) const;
        bool is_provisional(std::uint64_t index) const {
            return std::ranges::binary_search(provisional, index);
        }
        /// Returns whether a snapshot may lack the effect of the command, or has replaced it.
        bool is_waived_or_replaced(std::uint64_t index) const;
        /// Returns whether a full member has announced a replica.
        bool runs_on_member() const;
        /// Returns whether all replicas of full members confirm provisional commands.
        bool members_confirm() const;
        bool has_replica(MemberId id) const;
        /// Returns the note of member `id`, or null if that member has announced no replica.
        const ReplicaNote* note_of(MemberId id) const;
        /// Returns the lowest version among the replicas that are missing but may still start, or
        /// UINT32_MAX if there are none. A replica that has never started (`unseen`) counts as
        /// version 0, because its version is unknown. Versions below required_version() are
        /// ignored, because such a replica could not apply the stored commands anyway.
        std::uint32_t oldest_absent() const;
        /// Returns the lowest version among the running replicas. Returns 0 if there are none, or
        /// if one of `replicas` has not announced its version yet.
        std::uint32_t common_version() const;
        /// Returns the lowest version that may apply the stored commands.
        std::uint32_t required_version() const;
        /// Returns the highest version among the running and absent replicas of full members.
        /// Returns UINT32_MAX if there are none, so that no observer's version exceeds the result.
        std::uint32_t members_version() const;
    };
    std::shared_ptr<const Control> control;
    base::ByteLog commands = {};  ///< the CommandRecords since the snapshot
    base::ByteLog upload = {};    ///< the received prefix of the checkpoint's chosen snapshot

    std::string_view name() const { return control->name.view(); }
    /// Returns the size of `commands` at which further commands are rejected.
    std::uint64_t command_limit() const;
    /// Appends a record with the given header, and returns the address for its command.
    char* append(const CommandRecord& record);
    /// Appends `bytes` to the upload of the chosen snapshot.
    void add_to_upload(std::string_view bytes);
};

class UserMachines {
public:
    static constexpr std::size_t max_machines = 64;
    static constexpr std::size_t max_claims = 256;  ///< per machine; the oldest is dropped
    /// The limits on the lists in UserMachine::Control. Their oldest elements are forgotten.
    static constexpr std::size_t max_provisional = 8192;
    static constexpr std::size_t max_dropped = 1024;
    /// The limit on SnapshotReport::total_bytes: 512 MiB of state and 64 MiB of replies.
    static constexpr std::uint64_t max_snapshot_bytes = 576 << 20;
    static constexpr std::uint64_t max_command_bytes = 48 << 20;
    /// The value of UserMachine::command_limit() for a machine without a snapshot.
    static constexpr std::uint64_t min_command_limit = 64 << 20;
    /// An upper bound on bytes(), apart from the proposals that have passed beyond the limit.
    static constexpr std::uint64_t max_bytes =
        max_machines * (5 * max_snapshot_bytes + min_command_limit + 2 * max_command_bytes);

    // In the following functions, `index` is the log index of the entry that is being applied, and
    // `level` is the group's protocol level.
    /// Stores a command. Below level 5, creates its machine if necessary. Returns an error, and
    /// changes nothing, if the name is invalid, the machine is missing or a limit is reached. The
    /// command becomes provisional if `provisional` is true and a full member runs the machine.
    ///
    /// After a success, also stores the commands at the front of `tail`, at the following indexes,
    /// and removes them from it. The first one that would be rejected stays in `tail`.
    std::optional<Error> add_commands(std::uint64_t index, std::uint16_t level, MemberId sender,
                                      std::int64_t timestamp_ns, AddressedCommand command,
                                      bool provisional, RunTail& tail);
    /// Returns the versions that a command of `proposer` needs if it is proposed now. Returns an
    /// error if the machine is missing, or its commands have reached their limit.
    Result<CommandVersions> check_proposal(std::string_view name, MemberId proposer) const;
    /// Stores the command of a proposal that has passed, regardless of the limit. Also waives it
    /// if `is_orphaned`. `opened_at` is the log index of the entry that opened the poll.
    void add_decided(std::uint64_t index, MemberId proposer, const Proposal& proposal,
                     std::string_view command, bool is_orphaned, std::uint64_t opened_at);
    /// Applies `command`, which advances a checkpoint or carries information about replicas. If
    /// `command` creates the machine, `full_members` is the number of replicas that the machine
    /// expects to start (Control::unseen).
    void control(std::uint64_t index, std::uint16_t level, ControlMachine command,
                 std::uint32_t full_members = 0);
    /// Deletes the machine if it exists.
    void remove(std::uint64_t index, std::string_view name);
    /// Stops waiting for a member that has left or restarted.
    void remove_replica(std::uint64_t index, MemberId member, Departure reason = Departure::left);

    /// Returns the machines with which the next incarnation starts. `last` is the last log index.
    UserMachines carried_over(std::uint64_t last) const;

    /// Returns the log index at which a machine of this name was last removed. Returns 0 if that is
    /// not among the latest removals that this member has applied. Not part of the replicated
    /// state.
    std::uint64_t removed_at(std::string_view name) const;
    /// Returns null if the group has no such machine.
    const UserMachine* find(std::string_view name) const;
    const base::RecyclingVector<UserMachine>& all() const { return machines_; }
    /// Returns an error if `name` is invalid, or is new and would exceed max_machines.
    std::optional<Error> check_name(std::string_view name) const;
    /// Returns the total size of the snapshots, uploads and commands.
    std::uint64_t bytes() const;
    /// Returns the total size of the snapshots whose upload finished after log index `index`.
    std::uint64_t snapshot_bytes_since(std::uint64_t index) const;
    /// Returns the number that is added to a log index to get a command's index or a checkpoint's
    /// id. It keeps both increasing when the machines are carried over to another log.
    std::uint64_t index_base() const { return index_base_; }
    /// Returns the log index of the last change, or of the last change by anything but a command.
    /// A copy that was parsed from a snapshot returns the snapshot's index.
    std::uint64_t changed_at() const { return changed_at_; }
    std::uint64_t control_changed_at() const { return control_changed_at_; }

private:
    friend class UserMachinesParser;
    /// Returns the error for a command whose machine does not exist.
    Error missing(std::string_view name) const;
    /// Returns null if the machine is missing, and either `may_create` is false or check_name()
    /// fails.
    UserMachine* find_or_create(std::uint64_t index, std::uint16_t level, std::string_view name,
                                bool may_create = true);

    base::RecyclingVector<UserMachine> machines_;  ///< in order of creation
    /// The names and log indexes of up to max_machines removals, oldest first. May be null.
    using Removals = std::vector<std::pair<std::string, std::uint64_t>>;
    std::shared_ptr<const Removals> removals_;
    std::uint64_t index_base_ = 0;
    std::uint64_t changed_at_ = 0;
    std::uint64_t control_changed_at_ = 0;
};

}  // namespace quorate::consensus
