// Loads a starting member's data directory. The result is its state, the reason that the directory
// must not be used (io::Refusal), or the facts that an automatic repair needs (io::Remains).
// Modifies no file.
#pragma once

#include "quorate/spec.h"
#include "storage/recovery.h"

namespace quorate::storage {

/// Returns the result of recover(), except in two cases, which set LogState::is_frozen:
/// - If the directory is damaged or a copy, and `member.auto_repair` is set, `stored.remains`
///   describes its readable part.
/// - Otherwise, if an earlier run recorded that the directory must not be used, `stored.refusal`
///   holds the reason.
Result<Recovered> load_at_startup(Folder& folder, MemberId owner, const MemberOptions& member);

/// Salvages what is readable in a damaged or copied directory, for an automatic repair. The result
/// is read-only, and describes the salvaged data in `stored.remains`.
///
/// Returns the error `problem` instead if a repair would be unsafe:
/// - `quorate recover` has rebuilt the group from another member's directory.
/// - Neither the manifest nor a snapshot is readable. The member then does not know its group's
///   incarnation (lifetime), and could accept the leader of an unrelated one.
Result<Recovered> load_remains(Folder& folder, MemberId owner, const Error& problem);

}  // namespace quorate::storage
