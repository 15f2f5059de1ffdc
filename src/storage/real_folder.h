// Implements Folder on a real directory, with a lock that admits one writer at a time.
//
//   auto folder = RealFolder::lock("/var/lib/relay");    // creates the directory if necessary
//
// Failures return unusable_data, with the path and the reason. Any thread may use a RealFolder, but
// only one thread at a time.
#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "io/descriptor.h"
#include "storage/folder.h"

namespace quorate::storage {

/// The modes of new files and directories, whatever the umask.
inline constexpr mode_t private_file_mode = 0600;
inline constexpr mode_t private_directory_mode = 0700;

/// Returns an unusable_data error for the errno value `why`, as "WHAT PATH: REASON". If `why` is a
/// lack of permission or resources, the message also gives the next step.
Error file_error(const std::string& what, const std::string& path, int why);

/// Creates the subdirectory `name` of the data directory `path`, unless it exists. If root creates
/// it, it belongs to the member's user (RealFolder::lock_for_member()).
Result<> make_subdirectory(const std::string& path, const std::string& name);

class RealFolder final : public Folder {
public:
    /// Opens the directory, creating it if necessary, and locks it until the RealFolder is
    /// destroyed. Fails if another RealFolder, in any process, holds the lock.
    static Result<std::unique_ptr<RealFolder>> lock(const std::string& path);
    /// Works like lock(), for a tool that changes the directory on a member's behalf. If the tool
    /// runs as root, new files belong to the member's user: the owner of the lock file or, if there
    /// is none, of the directory. New directories belong to the owner of the one that holds them.
    static Result<std::unique_ptr<RealFolder>> lock_for_member(const std::string& path);
    /// Works like lock_for_member(), for a subdirectory of a data directory. Fails if it is a
    /// symbolic link. The member's user could create one after a tool's check for links, and so
    /// redirect root's writes.
    static Result<std::unique_ptr<RealFolder>> lock_subdirectory(const std::string& path);
    /// Opens the directory for reading without locking it, even if a member is using it.
    static Result<std::unique_ptr<RealFolder>> open_read_only(const std::string& path);
    /// Returns true if the directory was locked when open_read_only() opened it.
    bool in_use() const { return in_use_; }
    /// Returns the last value that the holder of the lock has passed to publish_progress(), or 0 if
    /// there is none. Returns nullopt if the directory is not locked now.
    std::optional<std::uint64_t> read_progress() const;
    /// Requests confirmations from the member (write_progress.h) until the result is closed.
    io::Descriptor request_confirmation() const;
    /// Returns the highest ticket that the member has confirmed, or nullopt if no member runs or it
    /// is older than version 0.5.0.
    std::optional<std::uint64_t> read_confirmation() const;
    /// Returns the first failure to list the directory, or to open or read a file, that is no
    /// evidence of damage, such as a lack of permission, descriptors or memory. Returns nullopt if
    /// there was none.
    ///
    /// The readers of the log treat every unreadable file as damaged. If there is an obstacle, the
    /// caller must therefore discard their result, and report the obstacle instead.
    const std::optional<Error>& obstacle() const { return shared_->obstacle; }

    Result<std::vector<std::string>> names() const override;
    Result<std::unique_ptr<File>> open(const std::string& name) override;
    Result<std::unique_ptr<File>> create(const std::string& name) override;
    Result<> rename(const std::string& from, const std::string& to) override;
    Result<> remove(const std::string& name) override;
    Result<> sync() override;
    Result<> check_present(const std::string& name, const File* opened) const override;
    Result<> check_not_replaced(const std::string& name) override;
    void publish_progress(std::uint64_t progress) override;
    bool is_confirmation_requested() const override;
    void publish_confirmation(std::uint64_t ticket) override;
    std::uint64_t boot() const override;
    void when_short(std::function<bool(Shortage)> wait) override {
        shared_->when_short = std::move(wait);
    }

private:
    class OpenFile;
    /// The state that a folder shares with its open files.
    struct Shared {
        std::function<bool(Shortage)> when_short;
        std::optional<Error> obstacle;

        /// Returns the error for errno, and records it as the obstacle unless it indicates damage.
        Error read_error(const std::string& what, const std::string& path);
    };

    /// Locks the existing directory `path`. New files belong to `user`, if that is set.
    static Result<std::unique_ptr<RealFolder>> lock_as(const std::string& path,
                                                       std::optional<std::pair<uid_t, gid_t>> user,
                                                       int open_flags = 0);
    Result<std::unique_ptr<File>> open_file(const std::string& name, int flags);
    RealFolder(std::string path, io::Descriptor folder, io::Descriptor lock)
        : path_(std::move(path)), folder_(std::move(folder)), lock_(std::move(lock)) {}

    const std::string path_;
    std::string absolute_path_;  ///< as of lock(), because the working directory may change
    const io::Descriptor folder_;
    const io::Descriptor lock_;
    bool only_read_ = false;
    bool in_use_ = false;
    /// The user and group to which create() gives new files; nullopt to leave them to the process.
    std::optional<std::pair<uid_t, gid_t>> user_;
    const std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

}  // namespace quorate::storage
