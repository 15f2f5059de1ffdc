// The checks that keep a checkpoint from destroying the last copy of an acknowledged command
// (docs/internals/replicas.md, User state machines). Each replica checks its own snapshot. If a
// check fails, the replica offers no snapshot or declines to upload it, so the checks need no
// support from the other members.
//
// Pure functions. `own` is this replica's snapshot for the machine's latest checkpoint. A command's
// *submitter* is the member that proposed it, and *acknowledges* it by passing the reply to its
// user.
#pragma once

#include <optional>
#include <vector>

#include "io/machine_exchange.h"

namespace quorate::group {

/// Returns whether the stored commands are so close to their limit that a checkpoint must not wait.
bool is_urgent(const consensus::UserMachine& machine);

/// Returns whether `own` comes from a state machine version that is too old to replace the stored
/// commands or the stored snapshot.
bool is_outdated(const io::LocalSnapshot& own, const consensus::UserMachine::Control& control);

/// Returns whether `own` must not become the stored snapshot because it may lack data. That depends
/// on what snapshot() returned right after the replica's last restore (io::RoundTrip). Fewer bytes
/// than were restored always disqualify `own`. Any other mismatch does so only if a replica without
/// a mismatch can supply the snapshot. `self` is the member that took `own`.
bool must_yield(const io::LocalSnapshot& own, MemberId self, const consensus::UserMachine& machine);

/// Returns evidence that `own` lacks the effect of an acknowledged command, or nullopt if there is
/// none. The checkpoint must have been decided.
std::optional<io::Dispute> find_dispute(const io::LocalSnapshot& own,
                                        const consensus::Checkpoint& checkpoint);

/// Returns a submitter whose claim contradicts the replies that this replica computed, or an empty
/// id if there is none. A claim (consensus::ReplyClaim) is a logged digest of the replies that the
/// submitter received. Skips a submitter whose checkpoint report also shows a mismatch, because
/// find_dispute() covers that case. The checkpoint must have finished collecting reports.
MemberId find_unmet_claim(const io::LocalSnapshot& own,
                          const consensus::UserMachine::Control& control);

/// Returns the submitters, sorted, whose acknowledged replies cannot be checked against `own`: they
/// have not reported, and their consensus::ReplyClaim is missing, incomplete or inconclusive. The
/// checkpoint must have been decided.
std::vector<MemberId> find_unconfirmed_submitters(const io::LocalSnapshot& own,
                                                  const consensus::UserMachine& machine);

/// Returns a *dissenter*: a replica of the same version whose state and replies both differ from
/// `own`, although apply() threw on neither replica. Returns an empty id if there is none.
MemberId find_dissenter(const io::LocalSnapshot& own, const consensus::Checkpoint& checkpoint);

/// Returns whether `own`, which the checkpoint has chosen, may replace the stored data.
bool may_upload(const io::LocalSnapshot& own, const consensus::UserMachine& machine);

}  // namespace quorate::group
