// Reads history that the latest snapshot already covers but that is still on disk, for a component
// that asks for past entries to be redelivered (MemberOptions::replay_from).
//
//   auto earlier = read_earlier(folder, owner, log_state, 1200, read);
//   if (earlier) …      // apply earlier->entries to earlier->base to reach the latest snapshot
//
// The whole history is loaded into memory at once. JournalLimits bounds its size.
#pragma once

#include <optional>

#include "io/log_store.h"
#include "storage/journal.h"

namespace quorate::storage {

/// Returns an older snapshot and the entries from there up to the latest snapshot. Starts at the
/// newest snapshot before index `wanted` or, if there is none, at the oldest snapshot. If that
/// snapshot or its entries are damaged, tries the next newer snapshot. Returns nullopt if `wanted`
/// is after the latest snapshot, or if none of the attempts succeeds.
std::optional<io::LogStore::Earlier> read_earlier(Folder& folder, MemberId owner,
                                                  const LogState& log_state, raft::Index wanted,
                                                  const raft::MakeStateReader& read);

}  // namespace quorate::storage
