// Defines the record types of a member's append-only log on disk.
#pragma once

#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "io/log_store.h"
#include "raft/types.h"

namespace quorate::storage {

/// Discards the log entries from index `from` onwards.
struct Truncation {
    raft::Index from = 0;
};
/// Makes the log start after `snapshot`. If `received` is true, the snapshot replaces the whole
/// log: it came from the leader or starts an incarnation. Otherwise it results from local
/// compaction and covers entries that are already on disk.
struct Base {
    std::shared_ptr<const raft::Snapshot> snapshot;
    bool received = false;
};
/// Sets the member's id from this point in the log onwards.
struct Identity {
    MemberId self;
};
/// Records that all entries up to index `up_to` have been delivered to the component.
struct Applied {
    raft::Index up_to = 0;
    /// If set, replaces the list of timed actions that a restart must not schedule again.
    std::optional<std::vector<PollId>> settled_actions = {};
};
/// Records that timed actions scheduled at or before `at` must not run again.
struct Acted {
    base::Nanos at{};
};
using Record =
    std::variant<raft::HardState, Truncation, Base, raft::Entry, Identity, Applied, Acted>;

/// Calls `take` for each record in `write`, and stops at the first error. The order is crash-safe:
/// the term and vote precede the records that depend on them, and a snapshot or truncation precedes
/// the entries that follow it.
template <class Take>
Result<> take_records(const io::LogStore::Write& write, Take&& take) {
    Result<> taken = Done{};
    const auto next = [&](const auto& record) { return static_cast<bool>(taken = take(record)); };
    if (write.self && !next(Identity{*write.self})) return taken;
    if (write.hard_state && !next(*write.hard_state)) return taken;
    if (write.received && !next(Base{write.received, true})) return taken;
    if (write.truncate_from && !next(Truncation{*write.truncate_from})) return taken;
    for (const raft::Entry& entry : write.entries) {
        if (!next(entry)) return taken;
    }
    if (write.acted != base::Nanos{} && !next(Acted{write.acted})) return taken;
    if (write.applied > 0) next(Applied{write.applied, write.settled_actions});
    return taken;
}

}  // namespace quorate::storage
