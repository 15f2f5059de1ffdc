// Loads a member's persistent state from its data directory at startup.
//
//   auto found = recover(folder, owner, read_state);
//   if (!found) return found.error();               // names the damaged file and byte offset
//   Journal journal(folder, owner, seed, std::move(found->log_state));
//
// A power loss can tear any of the blocks written since the last fsync. Such blocks were never
// acknowledged, so they are discarded. An unreadable block counts as torn only if it is in the
// newest segment and is not known to be synced. (The segment's sync markers and the manifest record
// which blocks are synced; see Journal::mark().) Any other unreadable block counts as damage. These
// functions do not modify the directory. They cannot distinguish damage from a lack of permission
// or resources, so the caller must check RealFolder::obstacle() before it uses their result.
#pragma once

#include "io/log_store.h"
#include "storage/file_check.h"
#include "storage/journal.h"

namespace quorate::storage {

struct Recovered {
    /// The member's persistent state. `stored.run` is still the number of the previous run, and
    /// `stored.rebooted` is not set; open_data_directory() updates both.
    io::LogStore::Stored stored;
    LogState log_state;
};

/// Returns the stored state, or an error if the latest snapshot or the log after it is damaged.
/// `read` creates the snapshot decoder; if it is null, the snapshot is kept as raw bytes. If
/// `replay_from` is set, `stored.earlier` receives the result of read_earlier() for that index: an
/// older snapshot and the compacted entries after it, if they are still on disk.
Result<Recovered> recover(Folder& folder, MemberId owner, const raft::MakeStateReader& read,
                          std::optional<raft::Index> replay_from = std::nullopt);

/// The result of survey(), which serves inspection and disaster recovery. Unlike recover(),
/// survey() tolerates damage: it then returns the most up-to-date readable log that follows a
/// readable snapshot.
struct Survey : Recovered {
    bool stopped = false;  ///< true if the member shut down cleanly
    /// The damage that prevents the member from starting. If the member can start, the first damage
    /// in any other file, such as one that is kept only for replays. Nullopt if no file is damaged.
    std::optional<Error> damage;
    std::vector<KeptFile> files;
};
Survey survey(Folder& folder, MemberId owner, const raft::MakeStateReader& read);
/// Returns the directory id from the first valid segment or snapshot header, or nullopt if there is
/// none.
std::optional<MemberId> owner_of(Folder& folder);

}  // namespace quorate::storage
