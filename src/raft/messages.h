// What Raft nodes say to each other. Plain values; encoding is the business of src/wire.
//
// `sent` is the requester's Moment::elapsed when it sent the request; the reply returns it
// unchanged, so that the requester can tell how old a promise is: an answer counts only within
// election_min of the sending of its request (design rule 1). Receivers never compare it with their
// own clock.
#pragma once

#include <cstdint>
#include <memory>
#include <variant>
#include <vector>

#include "raft/entries.h"

namespace quorate::raft {

/// RequestVote (section 3.4), and its rehearsal pre-vote (section 9.6), in which `term` is the one
/// that the candidate would use and nobody's term changes.
struct ElectionRequest {
    Term term = 0;
    Index last_index = 0;
    Term last_term = 0;
    bool pre_vote = false;
    /// Not 0: the leader of this term handed leadership on to the candidate (section 3.10), so
    /// stickiness towards leaders of terms up to it is lifted.
    Term handed_on = 0;
    /// Pre-vote only: a leader that the candidate holds proven dead. A hint: it makes the receiver
    /// look for its own proof; it lifts nothing.
    MemberId dead_leader;
    Nanos sent{};
};

/// Identifies an entry in the log of a reply's sender (forks.cpp). All 0 if it names none.
struct HeldEntry {
    Index index = 0;
    Term term = 0;
    std::uint32_t token = 0;  ///< of the leader of `term` (term_history.h)
    std::uint32_t checksum = 0;
    bool operator==(const HeldEntry&) const = default;
};

enum class VoteRefusal : std::uint8_t {
    none,
    stale_term,  ///< the voter's term is higher
    sticky,      ///< the voter hears, or promised itself to, another leader
    log_behind,  ///< the candidate's log is less up to date (section 3.6.1)
    voted_already,
    withheld,  ///< the voter must not vote yet (start-up wait, or a promise of another life)
};

struct ElectionReply {
    Term term = 0;  ///< the voter's; a granted pre-vote returns the request's term
    bool granted = false;
    bool pre_vote = false;
    VoteRefusal refusal = VoteRefusal::none;
    Nanos sent{};
    /// How long leases of others than the candidate may still run that the voter knows of: by its
    /// own promises, and by what it was told. The candidate counts from the reply's arrival.
    Nanos owed{};
    Nanos promised_for{};  ///< as in AppendReply
    Nanos write_time{};    ///< as in AppendReply
    HeldEntry held{};      ///< the voter's last entry
};

/// How many voters a leader hears, and how many of them may die without costing the group its
/// quorum. The core carries it from the leader's owner to those of its followers: they hear the
/// leader alone. Zeros: the leader doesn't say.
struct Backing {
    std::uint8_t voters = 0;
    std::uint8_t may_fail = 0;
    bool operator==(const Backing&) const = default;
};

/// The leader's answer to voters that are stopping: whether they should wait for a successor.
enum class HandOver : std::uint8_t {
    unknown,
    unneeded,     ///< A quorum remains without them, or no successor could complete one.
    progressing,  ///< The quorum needs them until a successor is ready.
    stalled,      ///< That successor has failed, or acknowledges nothing new.
};

/// AppendEntries (section 3.5); without entries it is a heartbeat.
struct Append {
    Term term = 0;
    Index prev_index = 0;
    Term prev_term = 0;
    Index commit = 0;
    /// The receiver's place in the order of succession, 0 first: how many others should try before
    /// it when this leader is proven dead.
    std::uint32_t successor_rank = 0;
    Entries entries;
    Nanos sent{};
    /// It only tells what is committed: whoever agrees with it need not answer, and promises
    /// nothing by it.
    bool commit_only = false;
    /// How long leases of former leaders may still run, as far as this leader knows.
    Nanos owed{};
    Backing backing{};
    /// Without entries, it still stands behind those that are on their way, or behind a state. Not
    /// sent along.
    bool follows_entries = false;
    std::uint32_t prev_token = 0;  ///< of the leader of `prev_term` (term_history.h); 0 if unknown
    std::uint32_t prev_checksum = 0;         ///< Entry::checksum at `prev_index`
    HandOver hand_over = HandOver::unknown;  ///< set only for a receiver that is stopping
    bool disk_stalled = false;               ///< Raft::set_disk_stalled()
    bool silent_holder = false;              ///< Raft::set_silent_holder()
    Index held_by_all = 0;                   ///< Raft::held_by_all()
};
/// Whether two Appends of one leader differ in their receivers' ranks alone, so that what is built
/// of one can be sent as the other. A witness gets withheld what a member gets whole.
bool differ_in_receiver_alone(const Append& a, const Append& b);

struct AppendReply {
    Term term = 0;
    bool accepted = false;
    /// Accepted: the last index known to match the leader's log (and persisted).
    Index match = 0;
    /// Rejected: where to try next. hint_index is the last index that may match, hint_term the term
    /// of the follower's entry there.
    Index hint_index = 0;
    Term hint_term = 0;
    bool needs_snapshot =
        false;  ///< rejected: the receiver has no state of this incarnation at all
    /// Whether the sender promises to back no other leader for election_min from now. Only such
    /// replies count towards commit and lease.
    bool promise = false;
    Nanos sent{};
    std::uint8_t priority = 0;  ///< the sender's wish to lead (section 3.10): the greatest should
    bool declines = false;      ///< … or that it has none (Raft::set_wish())
    /// How long the promise lasts at least: while a group changes its timing, the sender's
    /// election_min is not the receiver's. 0: it is.
    Nanos promised_for{};
    Nanos write_time{};  ///< the duration of the sender's last disk write if that was slow, or 0
    bool disk_stalled = false;                 ///< Raft::set_disk_stalled()
    bool stopping = false;                     ///< Raft::set_stopping()
    Attention attention = Attention::unknown;  ///< Raft::set_attention()
    /// The sender's last entry, or the one that contradicts the Append, if it is of `term`.
    HeldEntry held{};
};

/// A chunk of the state for a follower that the log no longer reaches (section 5.3, figure 5.3).
/// Answered with SnapshotReply, and the last one, once the state is installed, with AppendReply.
struct InstallSnapshot {
    Term term = 0;
    std::shared_ptr<const Snapshot> snapshot;  ///< of its state, only the chunk
    Nanos sent{};
    std::uint64_t offset = 0;  ///< where in the state the chunk begins, in bytes
    bool done = true;          ///< it is the last one
};

/// How much of a state has arrived: where the receiver wants to go on.
struct SnapshotReply {
    Term term = 0;
    Index index = 0;             ///< of the snapshot
    std::uint64_t received = 0;  ///< bytes held, from the beginning on
    Nanos sent{};
};

/// Leadership transfer (section 3.10): campaign now.
struct TimeoutNow {
    Term term = 0;
    Nanos write_time{};  ///< the longest AppendReply::write_time among the voters
};

using Message = std::variant<ElectionRequest, ElectionReply, Append, AppendReply, InstallSnapshot,
                             SnapshotReply, TimeoutNow>;

/// It means the same whatever was sent before: heartbeats, votes, answers, TimeoutNow. So it may
/// pass all that waits to be sent, and has to: who hears none of these for a while elects.
bool is_sign_of_life(const Message& message);

struct Outgoing {
    MemberId to;
    Message message;
};

}  // namespace quorate::raft
