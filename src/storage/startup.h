// Loads a member's data directory at startup, without modifying any file. There are three possible
// results: the member's stored state, the reason why the directory must not be used (io::Refusal),
// or the information that an automatic repair needs (io::Remains).
#pragma once

#include "quorate/spec.h"
#include "storage/recovery.h"

namespace quorate::storage {

/// Loads the member's state with recover(). In two cases, returns no state and forbids writes to
/// the directory (LogState::is_frozen):
/// - `member.auto_repair` is set, and the directory is damaged or is known to be a stale copy or a
///   clone. `stored.remains` describes what is still readable.
/// - The member marked the directory as unusable before it restarted, and cannot repair it
///   automatically. `stored.refusal` holds the reason.
Result<Recovered> load_at_startup(Folder& folder, MemberId owner, const MemberOptions& member);

/// Prepares the automatic repair of a damaged or copied directory. In the result, `stored.remains`
/// describes the data that is still readable, and LogState::is_frozen forbids writes.
///
/// Returns the error `problem` instead if a repair would be unsafe:
/// - The group continues in another incarnation, after a split or `quorate recover`. This directory
///   may hold the only copy of some entries, which a repair could not fetch from the group again.
/// - Neither the manifest nor a snapshot is readable. The member then does not know its
///   incarnation, and could accept the leader of an unrelated one.
Result<Recovered> load_remains(Folder& folder, MemberId owner, const Error& problem);

}  // namespace quorate::storage
