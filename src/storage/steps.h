// The file moves that repair, recovery and their undo are made of (replaced_files.h).
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "storage/folder.h"

namespace quorate::storage {

using Names = std::vector<std::string>;

/// A sequence of changes to the data directory `path`. The destructor undoes them in reverse order
/// unless all_done() was called.
class Steps {
public:
    Steps(Folder& folder, std::string path) : folder_(folder), path_(std::move(path)) {}
    ~Steps() {
        for (; !rollback_.empty(); rollback_.pop_back()) rollback_.back()();
    }
    Steps(const Steps&) = delete;
    Steps& operator=(const Steps&) = delete;

    void all_done() { rollback_.clear(); }
    void on_rollback(std::function<void()> step) { rollback_.push_back(std::move(step)); }

    Result<> make_folder(const std::string& name);
    /// Renames `from`, then syncs the data directory.
    Result<> rename_durably(const std::string& from, const std::string& to);
    /// Moves the files `names`, then syncs the directories. `from` and `to` are path prefixes: ""
    /// for the data directory, and "name/" for a subdirectory.
    Result<> move(const Names& names, const std::string& from, const std::string& to);
    /// Works like move(), but the metadata file arrives only after the other files are synced.
    Result<> move_metadata_last(Names names, const std::string& from, const std::string& to);
    /// Moves the member's files, except the `joins` marker, into the subdirectory `aside`, which
    /// may already exist. Picks an unused name if `aside` is an empty string.
    ///
    /// Moves and syncs the metadata file, and any files named in `first`, before the rest. A member
    /// refuses a log without a metadata file, so it cannot load a partial log after a crash midway.
    Result<> move_aside(Names first, std::string aside = {});
    /// Writes the `joins` marker, unless it exists.
    Result<> forbid_founding();
    /// Removes the `joins` marker, if it exists.
    Result<> allow_founding();
    /// Syncs the subdirectory `name`, then the data directory.
    Result<> sync(const std::string& name);

    /// Returns an error if `name` is a symbolic link, which could lead out of the data directory.
    Result<> check_no_link(const std::string& name) const;
    Result<bool> has(const std::string& name) const;
    /// Returns the names in the subdirectory `name`.
    Result<Names> names_in(const std::string& name) const;
    /// Returns the names of the set-aside directories, newest first. The order is that of their
    /// modification times, because their numbers are reused.
    Result<Names> list_aside() const;
    /// Makes the subdirectory `name` newer than all set-aside directories, even if the clock is
    /// behind or coarse.
    Result<> make_newest(const std::string& name);
    /// Sets the modification time of `name` without following a link. Ignores a failure.
    void set_time(const std::string& name, std::filesystem::file_time_type time) const;

    Folder& folder() const { return folder_; }
    std::string in(const std::string& name) const { return path_ + '/' + name; }

private:
    Result<> rename(const std::string& from, const std::string& to);

    Folder& folder_;
    const std::string path_;
    std::vector<std::function<void()>> rollback_;
};

inline constexpr const char* aside_prefix = "set-aside-";
bool is_aside(const std::string& name);
/// Returns the first name for a set-aside directory, from number 1, that is not among `names`.
std::string unused_aside(const Names& names);

}  // namespace quorate::storage
