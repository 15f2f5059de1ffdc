// The log commands of user state machines (quorate/state_machine.h), and the records in which the
// group stores a machine's commands. schema/log.capnp specifies the formats.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/little_endian.h"
#include "quorate/events.h"

namespace quorate::consensus {

/// Returns `bytes` rounded up to a multiple of 8. Commands are kept at that alignment, so that
/// read_typed() needs no copy.
constexpr std::size_t aligned_size(std::size_t bytes) {
    return (bytes + 7) / 8 * 8;
}

/// The data of an OrderedMessage that has `for_machine` set.
struct AddressedCommand {
    std::string_view machine;
    std::string_view command;

    /// Follows the name in `machine` if `command` is a NumberedCommand. No valid name contains it,
    /// so every release rejects such a command below protocol level 8.
    static constexpr char numbered_mark = '#';
    static constexpr std::size_t max_header_bytes = aligned_size(1 + 64 + 1);

    bool is_numbered() const { return machine.ends_with(numbered_mark); }
    /// Returns `machine` without the mark.
    std::string_view name() const {
        return machine.substr(0, machine.size() - (is_numbered() ? 1 : 0));
    }
    std::size_t size() const { return aligned_size(1 + machine.size()) + command.size(); }
    /// Writes size() bytes.
    void write(char* to) const {
        const std::size_t header = aligned_size(1 + machine.size());
        base::store_le64(to + header - 8, 0);
        to[0] = static_cast<char>(machine.size());
        machine.copy(to + 1, machine.size());
        command.copy(to + header, command.size());
    }
    /// Returns nullopt if `data` is shorter than its header. Does not validate the name.
    static std::optional<AddressedCommand> read(std::string_view data) {
        const std::size_t length = data.empty() ? 0 : static_cast<unsigned char>(data[0]);
        if (data.size() < aligned_size(1 + length)) return std::nullopt;
        return AddressedCommand{data.substr(1, length), data.substr(aligned_size(1 + length))};
    }
    /// Returns whether both are commands with the same `machine`, and neither is a removal.
    static bool share_machine(std::string_view one, std::string_view other) {
        const auto first = read(one);
        const auto second = read(other);
        return first && second && !first->machine.empty() && first->machine == second->machine;
    }
};

/// A command with its source and sequence number (Replicated::submit_once()).
struct NumberedCommand {
    std::string_view source;
    std::uint64_t sequence = 0;
    std::string_view command;

    static constexpr std::size_t max_source_bytes = 256;
    std::size_t header_bytes() const { return aligned_size(source_at + source.size()); }
    std::string encode() const {
        std::string bytes(header_bytes(), '\0');
        base::store_le64(bytes.data(), sequence);
        base::store_le64(bytes.data() + 8, source.size());  // The source overwrites the high bytes.
        source.copy(bytes.data() + source_at, source.size());
        return bytes.append(command);
    }
    /// Returns nullopt if `data` is shorter than its header, or the source or number is invalid.
    static std::optional<NumberedCommand> read(std::string_view data) {
        if (data.size() < aligned_size(source_at)) return std::nullopt;
        const auto length = static_cast<std::size_t>(base::load_le64(data.data() + 8) & 0xffff);
        NumberedCommand read{data.substr(source_at, length), base::load_le64(data.data()), {}};
        if (length == 0 || length > max_source_bytes || read.sequence == 0 ||
            data.size() < aligned_size(source_at + length))
            return std::nullopt;
        read.command = data.substr(read.header_bytes());
        return read;
    }

private:
    static constexpr std::size_t source_at = 10;
};

/// The header that precedes each command in UserMachine::commands.
struct CommandRecord {
    std::uint64_t index = 0;
    MemberId sender;
    std::int64_t timestamp_ns = 0;
    std::uint64_t command_bytes = 0;
    bool is_numbered = false;  ///< true if the command is a NumberedCommand
    bool is_proposal = false;  ///< true if `timestamp_ns` is the time at which its poll opened

    static constexpr std::size_t header_bytes = 40;
    /// The two flags are stored in the word of the index, which never has these bits set.
    static constexpr std::uint64_t numbered_bit = std::uint64_t{1} << 63;
    static constexpr std::uint64_t proposal_bit = std::uint64_t{1} << 62;
    /// Returns the size of the header, the command and its padding.
    std::size_t size() const {
        return header_bytes + aligned_size(static_cast<std::size_t>(command_bytes));
    }
    void write(char* to) const {
        base::store_le64(
            to, index | (is_numbered ? numbered_bit : 0) | (is_proposal ? proposal_bit : 0));
        base::store_le64(to + 8, sender.high);
        base::store_le64(to + 16, sender.low);
        base::store_le64(to + 24, static_cast<std::uint64_t>(timestamp_ns));
        base::store_le64(to + 32, command_bytes);
    }
    static CommandRecord read(const char* from) {
        return {base::load_le64(from) & ~(numbered_bit | proposal_bit),
                {base::load_le64(from + 8), base::load_le64(from + 16)},
                static_cast<std::int64_t>(base::load_le64(from + 24)),
                base::load_le64(from + 32),
                (base::load_le64(from) & numbered_bit) != 0,
                (base::load_le64(from) & proposal_bit) != 0};
    }
};

/// Describes the snapshot that one replica took for a checkpoint.
struct SnapshotReport {
    MemberId replica;
    /// False if snapshot() failed, or if the replica withholds its snapshot because the state may
    /// be incomplete, for example because apply() threw for a command.
    bool has_snapshot = false;
    bool leads = false;  ///< the replica's member is the leader, which breaks a tie
    /// True if apply() threw and the replica has not yet replayed the commands to see whether it
    /// throws again. A transient fault may have corrupted the state, so the group chooses this
    /// snapshot only if a second replica reports the same checksum.
    bool needs_confirmation = false;
    std::uint64_t failures =
        0;  ///< the exceptions from apply() since the replica was last verified
    std::uint64_t checksum = 0;
    std::uint64_t state_bytes = 0;  ///< the size of the user's state
    std::uint64_t total_bytes = 0;  ///< the same, plus the recent replies that follow it
    std::uint32_t version = 0;      ///< ReplicatedOptions::version
    /// A digest of the replies that apply() has returned for this member's own commands. It covers
    /// the commands since the stored snapshot, and is 0 if there are none.
    std::uint64_t own_replies = 0;
    /// Like `own_replies`, but for the commands of all members. It is 0 if apply() threw.
    std::uint64_t all_replies = 0;
    bool operator==(const SnapshotReport&) const = default;
};

/// The condition of a replica, as its member last announced it.
struct ReplicaNote {
    static constexpr std::size_t max_problem_bytes = 400;
    MemberId replica;
    std::uint32_t version = 0;
    bool current = false;
    /// True while the replica restores the snapshot and replays the commands stored after it.
    bool restoring = false;
    /// The offset in UserMachine::commands of the next command that the replica will apply. Nullopt
    /// unless the replica lags.
    std::optional<std::uint64_t> cursor = {};
    std::string problem = {};  ///< the replica's error message in printable UTF-8, or empty
    /// True if, after restore(), the replica's snapshot() did not reproduce the restored bytes.
    bool unverified = false;
    bool observer = false;  ///< True if the replica's member is an observer.
    /// True if Replicated::common_version() on this replica also counts stopped replicas
    /// (UserMachine::Control::absent). False only in data from below level 6.
    bool awaits_absent = false;
    /// If nonzero, the replica's real version. `version` is then the one to which it may fall back.
    std::uint32_t unconfirmed_version = 0;
    /// True if the replica confirms provisional commands. Release 0.5.0 does not, and its Raft
    /// snapshots omit this field and the next one.
    bool confirms = false;
    /// The index of the last provisional command for which apply() has also thrown in a replay.
    std::uint64_t failed_through = 0;

    std::uint32_t running_version() const { return std::max(version, unconfirmed_version); }
    bool operator==(const ReplicaNote&) const = default;
};

/// A digest of the replies that a member (the submitter) has received for its own commands since
/// the stored snapshot.
///
/// A snapshot must not contradict replies that the application has already seen. So before a
/// replica uploads its snapshot, it compares the replies that it computed with the submitter's
/// digest. It uses SnapshotReport::own_replies, or this claim if the submitter sent no such report.
struct ReplyClaim {
    MemberId submitter;
    std::uint64_t digest = 0;
    bool operator==(const ReplyClaim&) const = default;
};

/// One step of a checkpoint (docs/internals/replicas.md, User state machines). Every step is
/// idempotent, and is ignored if it does not match the machine's current checkpoint.
struct ControlMachine {
    enum class Step : std::uint8_t {
        attach,   ///< Checkpoints must wait for a report from the sender.
        open,     ///< Starts the checkpoint that follows `checkpoint`.
        report,   ///< Adds `report`.
        decide,   ///< Chooses a snapshot without waiting for the missing reports.
        upload,   ///< Adds `data` at `offset` of the chosen snapshot.
        abandon,  ///< Ends an upload that has stalled.
        detach,   ///< The sender no longer has a replica that can report.
    };
    MemberId from;
    std::string machine;
    Step step = Step::attach;
    std::uint64_t checkpoint = 0;
    SnapshotReport report = {};
    /// If creates_machine(), this is the first log index that the sender has not applied, or 0 if
    /// that is unknown. The leader discards the step if the machine has been removed since.
    std::uint64_t offset = 0;
    Payload data = {};

    // The following fields form an *annotation*: information about replicas, not a checkpoint step.
    // An annotation is encoded as Step::abandon for checkpoint 0, which never exists.
    std::optional<ReplicaNote> note = {};
    /// The indexes, in ascending order, of the sender's own commands that it *waives*: it promises
    /// never to report them to the application as successful. A snapshot may therefore safely lack
    /// the effects of these commands.
    std::vector<std::uint64_t> waived = {};
    bool closed = false;  ///< true if the sender's replica has been destroyed
    /// If nonzero, also waives all of the sender's stored commands from this index on.
    std::uint64_t waived_from = 0;
    /// If nonzero, the sender's new digest of the replies to its own commands (ReplyClaim::digest).
    std::uint64_t claim = 0;
    /// `claim` covers the commands since the snapshot with this id. The group ignores `claim`
    /// unless that snapshot is still the stored one.
    std::uint64_t claim_snapshot = 0;
    /// Makes the group forget replicas that are no longer expected to start, so that their versions
    /// do not block an upgrade. If set, UserMachine::Control::absent keeps only its `max_absent`
    /// lowest versions, and Control::unseen becomes 0.
    std::optional<std::uint16_t> max_absent = {};
    bool forgets_observers = false;  ///< true to clear UserMachine::Control::lost_observers
    /// Provisional commands (UserMachine::Control::provisional) that the sender has applied, and
    /// those that the full members cannot apply. Both lists ascend. For each command, only the
    /// first such entry in the log has an effect.
    std::vector<std::uint64_t> confirmed = {};
    std::vector<std::uint64_t> dropped = {};

    bool is_annotation() const { return step == Step::abandon && checkpoint == 0; }
    /// Returns whether this entry creates the machine if it is missing. From protocol level 5 on,
    /// only an `attach` or `open` before the first checkpoint does. This keeps a delayed step, such
    /// as an upload, from recreating a removed machine.
    bool creates_machine() const {
        return checkpoint == 0 && (step == Step::attach || step == Step::open);
    }
};

}  // namespace quorate::consensus
