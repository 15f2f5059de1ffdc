// Builds a new incarnation of a group from one member's data, for `quorate recover`.
#pragma once

#include "base/random.h"
#include "consensus/state_machine.h"
#include "storage/recovery.h"

namespace quorate::storage {

/// Returns the state machine after applying every stored entry to the snapshot, or nullopt if there
/// is no snapshot. Possibly uncommitted entries are applied too, because a member that was killed
/// does not know which of its last entries were committed.
std::optional<consensus::StateMachine> apply_all(const io::LogStore::Stored& stored);

/// Returns the log write that initializes the recovered data directory. Fails if `found` is
/// unreadable, or belongs to a witness, an observer or a former member. `realtime` is used to
/// choose the epoch (the new incarnation's number). `path` is used in error messages.
Result<io::LogStore::Write> plan_recovery(const Survey& found, const std::string& path,
                                          base::Nanos realtime, base::Random& random);

}  // namespace quorate::storage
