// Builds a new incarnation of a group from one member's data, for `quorate recover` and
// `quorate restore`.
#pragma once

#include "base/random.h"
#include "consensus/state_machine.h"
#include "storage/recovery.h"

namespace quorate::storage {

/// Returns the state machine after applying every stored entry to the snapshot, or nullopt if there
/// is no snapshot. Possibly uncommitted entries are applied too, because a member that was killed
/// does not know which of its last entries were committed.
std::optional<consensus::StateMachine> apply_all(const io::LogStore::Stored& stored);

/// The member and log position from which a new incarnation continues.
struct Predecessor {
    MemberId self;
    raft::Index last = 0;
    raft::Term term = 0;  ///< the highest term that the member knew
};
/// The size of a new incarnation, as in restore_data(). The default keeps the stored spec.
struct NewSize {
    std::uint32_t size = 0;
    bool pair = false;
};
/// Works like plan_recovery(), for a `machine` that has applied the whole log.
Result<io::LogStore::Write> plan_incarnation(const consensus::StateMachine& machine,
                                             const Predecessor& from, const std::string& path,
                                             base::Nanos realtime, base::Random& random,
                                             const NewSize& wanted = {});

/// Returns the log write that initializes the recovered data directory. Fails if `found` is
/// unreadable, or belongs to a witness or an observer. `realtime` is used to
/// choose the epoch (the new incarnation's number). `path` is used in error messages.
Result<io::LogStore::Write> plan_recovery(const Survey& found, const std::string& path,
                                          base::Nanos realtime, base::Random& random);

}  // namespace quorate::storage
