// Supplies the files for new log segments. Overwriting a file is faster than extending it, so
// obsolete segments are recycled as spares. If there is no spare, the next segment is preallocated
// by filling it with zeros, in chunks between log writes.
//
//   if (pool.needs_preallocation(target)) pool.preallocate(target);  // between log writes
//   auto room = pool.take(bytes);  // immediately writes any zeros that are still missing
//
// Calls block, and pass on the errors of Folder. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "storage/folder.h"

namespace quorate::storage {

class SegmentPool {
public:
    /// `file_bytes` is the segment size, and `names` lists the existing spares.
    SegmentPool(Folder& folder, std::uint64_t file_bytes, std::vector<std::string> names)
        : folder_(folder), file_bytes_(file_bytes), names_(std::move(names)) {}

    /// Renames segment `file` to a spare and returns true. Also returns true if the file no longer
    /// exists. Returns false, and leaves the file alone, if there are already enough spares. The
    /// caller must sync the directory before the next take().
    Result<bool> keep(std::uint64_t file);

    struct Room {
        std::string name;
        std::unique_ptr<File> file;
    };
    /// Returns a file of at least `bytes` bytes for a new segment. Uses a full-size spare if there
    /// is one and `bytes` does not exceed the segment size, otherwise a new file filled with zeros.
    Result<Room> take(std::uint64_t bytes);

    bool needs_preallocation(std::uint64_t bytes) const;
    Result<> preallocate(std::uint64_t bytes);
    /// Removes the partly preallocated file, after disk space or descriptors ran out. Preallocation
    /// stays off until take() has created a segment on demand.
    void skip_preallocation();

private:
    std::uint64_t made() const { return next_.file ? next_.file->size() : 0; }
    Result<> fill(std::uint64_t bytes);

    Folder& folder_;
    const std::uint64_t file_bytes_;
    std::vector<std::string> names_;
    Room next_;  ///< the segment being preallocated
    bool does_without_ = false;
};

}  // namespace quorate::storage
