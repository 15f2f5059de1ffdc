// Loads a starting member's data directory. The result is its state, the reason that the directory
// must not be used (io::Refusal), or the facts that an automatic repair needs (io::Remains).
// Modifies no file.
#pragma once

#include "quorate/spec.h"
#include "storage/recovery.h"

namespace quorate::storage {

/// Returns the result of recover(), except for two kinds of directory, which must not be written to
/// (LogState::is_frozen):
/// - With `member.auto_repair`, `stored.remains` describes what is readable of a damaged or copied
/// one.
/// - `stored.refusal` holds the reason for which any other one was refused earlier.
Result<Recovered> load_at_startup(Folder& folder, MemberId owner, const MemberOptions& member);

/// Returns a read-only log whose `stored.remains` describes a damaged or copied directory. Returns
/// `problem` instead if no readable file names the incarnation, because the repair could then
/// accept the leader of an unrelated incarnation.
Result<Recovered> load_remains(Folder& folder, MemberId owner, const Error& problem);

}  // namespace quorate::storage
