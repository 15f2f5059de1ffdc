// The two small files in which a member records what its log cannot: the age of its incarnation,
// and the peers that hold the group's data (src/storage/README.md, Side files).
#pragma once

#include "io/log_store.h"
#include "storage/folder.h"

namespace quorate::storage {

/// Overwrites the age in place, which takes one sync and no new disk space.
Result<> write_age(Folder& folder, const io::Age& age);
/// Replaces the list of data holders atomically and durably.
Result<> write_data_holders(Folder& folder, const std::vector<io::DataHolder>& holders);

/// Sets `stored.age`, and `stored.data_holders` if the member has no data of its own. A missing or
/// invalid age file leaves the age empty. Returns an error if the data holders cannot be read,
/// because the member could then found an empty group beside the data.
Result<> read_side_files(Folder& folder, io::LogStore::Stored& stored);

}  // namespace quorate::storage
