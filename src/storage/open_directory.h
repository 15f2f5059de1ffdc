// Opens a durable member's data directory: checks its metadata, loads the stored state, and starts
// the Disk that appends to the log.
//
//   auto data = open_data_directory("feeder.A", member, random, wake);
//   GroupLoop loop(…, data->disk.get(), std::move(data->stored));
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/random.h"
#include "quorate/spec.h"
#include "storage/disk.h"

namespace quorate::storage {

struct DataDirectory {
    std::unique_ptr<Disk> disk;
    io::LogStore::Stored stored;
};

/// Opens `member.data_dir`, creating it if necessary. Blocks until the stored state is loaded and
/// this start is recorded on disk. `wake` is passed to Disk::open(). Returns unusable_data on
/// failure, for example if the directory is in use, belongs to another group, or is damaged. A file
/// that this process lacks the permission or the resources to read is a failure even with
/// `member.auto_repair`.
Result<DataDirectory> open_data_directory(const std::string& group, const MemberOptions& member,
                                          base::Random& random, std::function<void()> wake);

/// Returns the size that the group in the directory `path` requires of its members, or nullopt if
/// the directory's member has never joined. Returns 0 if the directory cannot tell, because it is
/// unreadable, damaged or repaired. Blocks while it reads all data, and changes nothing.
std::optional<std::uint32_t> read_stored_size(const std::string& path);

}  // namespace quorate::storage
