// The options of one GroupLoop, and its counters of dropped frames.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/drift.h"
#include "consensus/state_machine.h"
#include "quorate/metrics.h"
#include "quorate/spec.h"
#include "raft/raft.h"
#include "registry/limits.h"
#include "support/async_file.h"
#include "wire/frame.h"

namespace quorate::group {

/// Optional callbacks that let tests and traces observe the loop. They must not modify its state.
struct LoopProbe {
    std::function<void(const wire::Header&)> accepted;  ///< Called for each accepted frame.
    /// Called for each committed entry, before its events are posted.
    std::function<void(std::uint64_t index, const raft::Entry&)> applied;
    std::function<void()> gives_up;  ///< Called just before the member abandons its incarnation.
    /// Called with each line that is passed to Context::log_info().
    std::function<void(const std::string&)> log_info;
};

/// Limits for compacting the in-memory log. Compaction runs when `after_entries` entries or
/// `after_bytes` bytes have been applied since the previous compaction. It keeps the newest
/// entries, up to keep_entries and keep_bytes, for followers that were briefly disconnected.
///
/// keep_entries_needed and keep_bytes_needed are larger limits. They apply to entries that a
/// responsive follower still lacks, or will lack after installing a snapshot that is in transit.
/// Without them, such a follower could need one snapshot after another and never catch up.
///
/// In a durable group with a large registry, compaction may run later than these limits specify,
/// and may keep more than keep_bytes_needed (RaftDriver::compact_log).
struct CompactionLimits {
    std::size_t after_entries = 200000;
    std::size_t after_bytes = 64 << 20;
    std::size_t keep_entries = 20000;
    std::size_t keep_bytes = 16 << 20;
    std::size_t keep_entries_needed = 1'000'000;
    std::size_t keep_bytes_needed = 256 << 20;
    /// A volatile member drops the entries that all members hold once it has applied this many
    /// bytes, or a quarter of `after_bytes`. The log's memory is then reused while it is cached.
    std::size_t trim_after_bytes = 512 << 10;
    std::size_t chunk_bytes = 64 * 1024;  ///< The size of each chunk of a snapshot transfer.
    /// How long to defer a state machine's compaction after a submitter disappears. This applies if
    /// its replies were never compared with those of the other replicas, whose snapshots might then
    /// lack the effect of an acknowledged command (machines/compaction_pin.h).
    base::Nanos unconfirmed_commands_for = std::chrono::minutes(10);
    /// How long the replica of an evicted observer counts as absent.
    base::Nanos lost_observers_for = std::chrono::minutes(10);
};

/// Returns compaction limits derived from kept_entries and kept_bytes. The log may grow to about
/// those values while a follower is behind, and to a fraction of them otherwise.
inline CompactionLimits compaction_for(const MemberOptions& member) {
    CompactionLimits limits;
    limits.after_entries = member.kept_entries / 5;
    limits.after_bytes = member.kept_bytes / 4;
    limits.keep_entries = member.kept_entries / 50;
    limits.keep_bytes = member.kept_bytes / 16;
    // Leave room for the entries that accumulate until the next compaction.
    limits.keep_entries_needed = member.kept_entries - limits.after_entries;
    limits.keep_bytes_needed = member.kept_bytes - limits.after_bytes;
    return limits;
}

/// The settings that the application changes at run time, and that survive leaving and rejoining. A
/// rejoin creates a new GroupLoop, which inherits them. Only the running loop accesses them.
struct RetainedSettings {
    std::set<std::string, std::less<>> topics;  ///< The subscribed topic prefixes.
    std::vector<Property> properties;           ///< Sorted by name.
    struct Readiness {
        bool ready = false;
        std::string reason;  ///< why the component is not ready; may be empty
    };
    std::optional<Readiness> readiness = {};  ///< Empty until the first Group::set_ready().
    /// The latest actions that were reported as missed. Under a new id, the member would otherwise
    /// report them again as actions in which it had no vote.
    std::vector<PollId> missed_actions = {};
};

struct LoopOptions {
    std::string group;       ///< The group's name, as TYPE.INSTANCE.
    std::string name;        ///< The component's name.
    GroupSpec spec;          ///< Must have a size, and have passed find_problem().
    MemberOptions member;    ///< Must have passed find_problem().
    std::uint64_t seed = 0;  ///< The random seed for ids and timeouts.
    CompactionLimits compaction = {};
    /// The number of members above which a group counts as large (a "crowd"). In a large group each
    /// member sends Hellos less often, exchanges fewer contacts, keeps only the links that it uses,
    /// and probes fewer peers.
    std::size_t crowd = 16;
    /// The commit rate, in bytes per second, at which a leader starts to throttle catch-up
    /// replication (raft/pace.h).
    std::size_t busy_rate = raft::Options{}.busy_rate;
    /// The limit on the bytes of entries in one Append. It is large enough to amortize the cost of
    /// a frame, and small enough that a follower processes one Append while the leader writes the
    /// next.
    std::size_t append_bytes = 32 * 1024;
    /// The bytes of entries to apply per loop iteration, so that a backlog does not delay
    /// heartbeats. Ordered messages and commands count less (RaftDriver::cost_of_message).
    std::size_t applied_a_turn = 32 * 1024;
    /// The bytes of entries and snapshot chunks to send per loop iteration, so that catching up a
    /// follower does not delay heartbeats. May be exceeded by one message per follower.
    std::size_t sent_a_turn = 512 * 1024;
    /// The bytes of requests to copy per loop iteration (copy_budget.h). A message that exceeds
    /// this limit is copied over several iterations.
    std::size_t copied_a_turn = 1024 * 1024;
    /// The maximum rate difference between two machines' raw clocks (group_clock.h).
    std::int64_t raw_drift_ppm = base::raw_drift_ppm;
    /// The size of the largest snapshot that this member accepts. It covers the largest possible
    /// registry and user state machines, plus 1 GiB of other state. A 32-bit process cannot hold
    /// that, and accepts 1 GiB.
    std::size_t max_state_bytes = static_cast<std::size_t>(
        (sizeof(std::size_t) < 8 ? 0
                                 : registry::max_image_bytes + consensus::UserMachines::max_bytes) +
        (1 << 30));
    /// The highest protocol level that this member supports and announces. Only tests lower it, to
    /// stand in for an older process.
    std::uint16_t level = consensus::newest_level;
    /// Only tests lower this bound, so that the group adopts the higher levels on demand.
    std::uint16_t max_base_level = consensus::base_level;
    /// Returns the level to which this member raises every group that it leads.
    std::uint16_t base_level() const { return std::min(level, max_base_level); }
    /// Returns the level that a peer must announce while this member's state has `group_level`.
    std::uint16_t required_level(std::uint16_t group_level) const {
        return std::clamp(group_level, base_level(), level);
    }
    LoopProbe probe;
    /// How long a leaving member waits for its last messages to be read (messages/message_drain.h).
    base::Nanos drain_timeout = std::chrono::seconds(1);
    std::shared_ptr<RetainedSettings> retained = {};  ///< If null, the settings start empty.
    /// True if `spec.size` is only a guess. The member requests the size that its group reports,
    /// and must not found a group.
    bool adopts_size = false;
    bool has_default_name = false;  ///< True if the component has not stated `name`.
    /// The trust that the options and the environment state (component/deployment.h).
    bool trusts_network = false;
    bool trusts_services = false;
    /// Stores the maintenance orders of a program. Null without a directory, and in a simulation.
    std::shared_ptr<support::AsyncFile> orders_file = {};
    /// Stores the highest epoch (lease/stored_epoch.h). Null without a directory.
    std::shared_ptr<support::AsyncFile> epoch_file = {};
};

/// The number of dropped frames, by cause. A dropped batch of application messages may count once
/// per message. The counters never decrease.
struct DropCounters {
    std::uint64_t& operator[](DropCause cause) { return counts[static_cast<std::size_t>(cause)]; }
    std::uint64_t operator[](DropCause cause) const {
        return counts[static_cast<std::size_t>(cause)];
    }

    std::array<std::uint64_t, drop_causes> counts{};
};

}  // namespace quorate::group
