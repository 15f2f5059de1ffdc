// What one member of one group is made with, and how it counts what it doesn't take.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/drift.h"
#include "consensus/state_machine.h"
#include "quorate/spec.h"
#include "raft/raft.h"
#include "registry/limits.h"
#include "wire/frame.h"

namespace quorate::group {

/// For tests and traces: what the loop did, as it does it. All optional; never change anything.
struct LoopProbe {
    std::function<void(const wire::Header&)> accepted;  ///< a frame was taken as ours
    std::function<void(std::uint64_t index, const raft::Entry&)>
        applied;                                    ///< an entry reached the state
    std::function<void()> gives_up;                 ///< its incarnation, and has it still
    std::function<void(const std::string&)> story;  ///< one line for a reader
};

/// When the log in memory is cut (rule 11): after so many entries or bytes have been applied since
/// the last cut. The newest ones stay, up to both bounds, for members that come back after a
/// moment; those that a follower which answers still needs, or will once it has the state on its
/// way to it, stay too, up to larger bounds, or it would come too late for the log again and again.
struct CompactionLimits {
    std::size_t after_entries = 200000;
    std::size_t after_bytes = 64 << 20;
    std::size_t keep_entries = 20000;
    std::size_t keep_bytes = 16 << 20;
    std::size_t keep_entries_needed = 1'000'000;
    std::size_t keep_bytes_needed = 256 << 20;
    std::size_t chunk_bytes = 64 * 1024;  ///< of a state on its way
};

/// How a log is cut that keeps at most what the member's options say, while somebody is behind;
/// else a part of that.
inline CompactionLimits compaction_for(const MemberOptions& member) {
    CompactionLimits limits;
    limits.after_entries = member.kept_entries / 5;
    limits.after_bytes = member.kept_bytes / 4;
    limits.keep_entries = member.kept_entries / 50;
    limits.keep_bytes = member.kept_bytes / 16;
    // What comes until the next cut is part of it.
    limits.keep_entries_needed = member.kept_entries - limits.after_entries;
    limits.keep_bytes_needed = member.kept_bytes - limits.after_bytes;
    return limits;
}

struct LoopOptions {
    std::string group;       ///< TYPE.INSTANCE
    std::string name;        ///< the component's
    GroupSpec spec;          ///< usable: find_problem(spec) found nothing
    MemberOptions member;    ///< likewise
    std::uint64_t seed = 0;  ///< ids and randomized timeouts come from it
    CompactionLimits compaction = {};
    /// With more members than this, each greets more seldom, is told of fewer at a time, keeps
    /// links only to those it talks to, and looks after fewer.
    std::size_t crowd = 16;
    /// Bytes committed a second from which on a leader brings up who is behind at a pace
    /// (raft/pace.h).
    std::size_t busy_rate = raft::Options{}.busy_rate;
    /// Entries of that many bytes are applied in a turn; what is left is for the next, so that a
    /// great change doesn't keep heartbeats waiting.
    std::size_t applied_a_turn = 32 * 1024;
    /// As much of the log and of its state is sent in a turn, and a message to each follower more
    /// at most: likewise, for somebody who lacks a lot.
    std::size_t sent_a_turn = 512 * 1024;
    /// Bytes of requests that a turn copies (copy_budget.h). A longer message is copied over
    /// several turns.
    std::size_t copied_a_turn = 1024 * 1024;
    /// How much differently two machines' raw clocks run at most (group_clock.h).
    std::int64_t raw_drift_ppm = base::raw_drift_ppm;
    /// A longer state of another member is not taken: whatever a group may agree on has room, the
    /// whole of its registry and all that is beside it. A process of 32 bits has no room for that.
    std::size_t max_state_bytes = static_cast<std::size_t>(
        (sizeof(std::size_t) < 8 ? 0 : registry::max_image_bytes) + (1 << 30));
    std::uint16_t level = consensus::newest_level;  ///< the newest that this member understands
    LoopProbe probe;
};

/// Frames that were not taken, by cause; they only grow.
struct DropCounters {
    std::uint64_t garbage = 0;
    std::uint64_t other_version = 0;
    std::uint64_t other_group = 0;
    std::uint64_t too_large = 0;
    std::uint64_t other_incarnation = 0;
    std::uint64_t wrong_receiver = 0;
    std::uint64_t unknown_sender = 0;    ///< application or Raft frames of a stranger
    std::uint64_t other_deployment = 0;  ///< of authenticated senders with another token
    std::uint64_t forged_sender = 0;     ///< in the name of a member that has another key
    std::uint64_t stale = 0;             ///< answers nobody waits for, former lives
    std::uint64_t overflow = 0;          ///< a bounded queue was full
};

}  // namespace quorate::group
