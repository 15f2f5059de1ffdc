// The file system interface that the log uses. real_folder.h implements it on a real directory;
// testing/sim/cut_folder.h implements it with a simulated power loss at any write.
//
// All calls block. A power loss can undo changes to a file's contents until File::sync() returns,
// and changes to file names until Folder::sync() returns.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/result.h"

namespace quorate::storage {

class File {
public:
    virtual ~File() = default;

    virtual std::uint64_t size() const = 0;
    /// Reads exactly `bytes` bytes at `offset`. Returns an error if the file ends earlier.
    virtual Result<> read(std::uint64_t offset, char* into, std::size_t bytes) const = 0;
    /// Writes `bytes` at `offset`, extending the file if necessary.
    virtual Result<> write(std::uint64_t offset, std::string_view bytes) = 0;
    virtual Result<> sync() = 0;
    /// Starts writeback without waiting for it, so that a later sync() has less to do.
    virtual void begin_sync() {}
    /// Returns the file's inode number, or 0 if unknown.
    virtual std::uint64_t inode() const { return 0; }
};

/// A resource that a file operation can run out of and wait for (Folder::when_short()).
enum class Shortage : std::uint8_t {
    room,         ///< disk space or quota
    descriptors,  ///< file descriptors, per process or system-wide
};

class Folder {
public:
    virtual ~Folder() = default;

    virtual Result<std::vector<std::string>> names() const = 0;
    virtual Result<std::unique_ptr<File>> open(const std::string& name) = 0;
    /// Creates an empty file, replacing any existing file of that name.
    virtual Result<std::unique_ptr<File>> create(const std::string& name) = 0;
    virtual Result<> rename(const std::string& from, const std::string& to) = 0;
    /// Removes a file. Succeeds if the file does not exist.
    virtual Result<> remove(const std::string& name) = 0;
    virtual Result<> sync() = 0;
    /// Returns an error if the file `name` has been deleted or moved. If `opened` is not null, also
    /// returns an error if `name` is now another file, or is shorter. Needs no descriptor, and
    /// succeeds if it cannot find out.
    virtual Result<> check_present(const std::string& /*name*/, const File* /*opened*/) const {
        return Done{};
    }
    /// Returns an error if the directory's original path now leads to a copy: another directory
    /// whose small file `name` has the same content. Succeeds if it cannot find out.
    virtual Result<> check_not_replaced(const std::string& /*name*/) { return Done{}; }
    /// Makes the write progress counter (write_progress.h) visible to other processes, without
    /// writing to the disk. `progress` must be above 0 and above every earlier value.
    virtual void publish_progress(std::uint64_t /*progress*/) {}
    /// Returns true if a backup is waiting for a confirmation (write_progress.h).
    virtual bool is_confirmation_requested() const { return false; }
    /// Makes the confirmed `ticket` visible to other processes, without writing to the disk. Ticket
    /// 0 only shows that this member answers requests.
    virtual void publish_confirmation(std::uint64_t /*ticket*/) {}
    /// Returns an id that is unique to the machine's current boot, or 0 if unknown.
    virtual std::uint64_t boot() const { return 0; }
    /// Sets the callback that runs when opening, creating, writing or renaming a file fails for
    /// lack of a resource. If `wait` returns true, the operation is retried. If it returns false,
    /// or no callback is set, the operation fails.
    virtual void when_short(std::function<bool(Shortage)> wait) { (void)wait; }
};

/// Returns true if the directory can be listed and no longer contains `name`, for example because
/// an operator removed the file.
bool is_gone(const Folder& folder, const std::string& name);

/// Returns the whole content of the small file `name`.
Result<std::string> read_file(Folder& folder, const std::string& name);

/// Syncs `file`, renames it from `from` to `to`, and syncs the directory. After a power loss, `to`
/// is either the complete file or unchanged.
Result<> sync_and_name(Folder& folder, File& file, const std::string& from, const std::string& to);

/// Creates or replaces the small file `name` atomically and durably, using sync_and_name().
Result<> replace_file(Folder& folder, const std::string& name, const std::string& text);

}  // namespace quorate::storage
