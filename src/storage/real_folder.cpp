#include "storage/real_folder.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>
#include <tuple>
#include <vector>

#include "storage/blocks.h"
#include "storage/file_names.h"
#include "support/safe_text.h"

namespace quorate::storage {

namespace {

using io::Descriptor;

Error problem(const std::string& what, const std::string& path) {
    return file_error(what, path, errno);
}

/// Returns true if the errno value `why` shows that a file is missing, is not a regular file, or is
/// unreadable on its medium. File systems report their own checksum errors as EBADMSG or EUCLEAN.
bool indicates_damage(int why) {
    return why == ENOENT || why == EISDIR || why == ELOOP || why == ENXIO || why == EIO ||
           why == EBADMSG || why == EUCLEAN || why == ENODATA || why == EILSEQ;
}

/// Returns the operator's next step after the errno value `why`, as the end of a sentence, or an
/// empty string if there is no general one.
std::string next_step_after(int why) {
    switch (why) {
        case EACCES:
        case EPERM:
            return "; this process has user id " + std::to_string(geteuid()) +
                   ": run it as the member's user, who must own the data directory and be able to "
                   "write all its files (chown -R)";
        case EROFS:
            return "; check the kernel's log, and mount the file system read-write";
        case EMFILE:
        case ENFILE:
            return "; raise the limit on open files (ulimit -n, LimitNOFILE or fs.file-max)";
        case ENOMEM:
            return "; free memory, or raise the process's memory limit";
        case ENOSPC:
        case EDQUOT:
            return "; free disk space, or raise the quota";
        default:
            return {};
    }
}

using User = std::pair<uid_t, gid_t>;

/// Returns the user and group of the member that uses the data directory `path`. Returns nullopt if
/// they are unknown, or if this process is not root and so cannot give files away.
std::optional<User> find_members_user(const std::string& path) {
    struct stat about {};
    if (geteuid() != 0 ||
        (lstat((path + '/' + lock_name).c_str(), &about) != 0 && stat(path.c_str(), &about) != 0))
        return std::nullopt;
    return User(about.st_uid, about.st_gid);
}

/// Makes `user` the owner of `file`, which this process must have just created. An existing name
/// could be a link that `user` has made to any other file. Ignores a failure, because some file
/// systems have no owners.
void give(const Descriptor& file, const User& user) {
    if (file.get() >= 0) std::ignore = fchown(file.get(), user.first, user.second);
}

/// Resolves `name`, which is "FILE" or "SUBDIRECTORY/FILE", and returns `call(directory, FILE)`.
/// Returns -1 and sets errno if the subdirectory cannot be opened or is a symbolic link. The
/// member's user could otherwise redirect a tool of root, even after that has checked for links.
template <class Call>
int call_at(const Descriptor& folder, const std::string& name, const Call& call) {
    const std::size_t slash = name.find('/');
    if (slash == std::string::npos) return call(folder.get(), name.c_str());
    int outcome = -1;
    int why = 0;
    {
        const std::string subdirectory = name.substr(0, slash);
        const Descriptor inner([&] {
            return openat(folder.get(), subdirectory.c_str(),
                          O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        });
        if (inner.get() >= 0) outcome = call(inner.get(), name.c_str() + slash + 1);
        why = errno;
    }
    errno = why;
    return outcome;
}

std::optional<Shortage> shortage(int why) {
    if (why == ENOSPC || why == EDQUOT) return Shortage::room;
    if (why == EMFILE || why == ENFILE) return Shortage::descriptors;
    return std::nullopt;
}

/// Calls `attempt`, and retries while it fails for lack of space or descriptors and the
/// `when_short` callback returns true. Retrying is safe because such a failed call has no effect.
/// That does not hold for fsync, which must not be retried.
template <class Attempt>
auto retry_on_shortage(const std::function<bool(Shortage)>& when_short, Attempt&& attempt) {
    while (true) {
        const auto outcome = attempt();
        const int why = errno;
        const auto missing = outcome < 0 ? shortage(why) : std::nullopt;
        if (!missing) return outcome;
        if (!when_short || !when_short(*missing)) {
            errno = why;
            return outcome;
        }
    }
}

/// Returns a lock request of `type` for `length` bytes from `start`. A length of 0 extends to the
/// end of the file. An open file description (OFD) lock is released when the file is closed, and
/// other openers can test for it without acquiring it.
struct flock byte_range(short type, off_t start, off_t length) {
    struct flock lock {};
    lock.l_whence = SEEK_SET;
    lock.l_type = type;
    lock.l_start = start;
    lock.l_len = length;
    return lock;
}

/// Creates the directory `path` for `user`, or for this process if that is not set. Returns false,
/// and sets errno, if that fails and no such directory exists.
bool make_private_directory(const std::string& path, const std::optional<User>& user) {
    if (mkdir(path.c_str(), private_directory_mode) != 0) {
        const int why = errno;
        std::error_code unknown;
        const bool exists = std::filesystem::is_directory(path, unknown);
        errno = why;
        return exists;
    }
    const Descriptor made(
        [&] { return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC); });
    if (made) {
        std::ignore = fchmod(made.get(), private_directory_mode);
        if (user) give(made, *user);
    } else if (errno == EACCES) {
        // The umask has removed the owner's right to read, which never stops root.
        std::ignore = chmod(path.c_str(), private_directory_mode);
    }
    return true;
}

/// Creates the directory `path` and any missing ancestors. Syncs the parent of each new directory
/// to make the creation durable. With `for_member`, root gives them to the parent's owner.
Result<> make_folders(const std::filesystem::path& path, bool for_member) {
    std::error_code unknown;
    std::filesystem::path above = ".";
    std::filesystem::path each;
    for (const std::filesystem::path& part : path) {
        each /= part;
        if (!std::filesystem::exists(each, unknown)) {
            struct stat about {};
            std::optional<User> user;
            if (for_member && geteuid() == 0 && stat(above.c_str(), &about) == 0)
                user.emplace(about.st_uid, about.st_gid);
            if (!make_private_directory(each, user))
                return problem("cannot create the data directory", path);
            const Descriptor folder(
                [&] { return ::open(above.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
            if (!folder || fsync(folder.get()) != 0) return problem("cannot sync", above);
        }
        above = each;
    }
    return Done{};
}

}  // namespace

Error file_error(const std::string& what, const std::string& path, int why) {
    return {ErrorCode::unusable_data,
            what + " " + support::excerpt(path) + ": " + std::strerror(why) + next_step_after(why)};
}

Result<> make_subdirectory(const std::string& path, const std::string& name) {
    const std::string inner = path + '/' + name;
    if (make_private_directory(inner, find_members_user(path))) return Done{};
    return problem("cannot create", inner);
}

Error RealFolder::Shared::read_error(const std::string& what, const std::string& path) {
    const int why = errno;
    Error error = file_error(what, path, why);
    if (!obstacle && !indicates_damage(why)) obstacle = error;
    return error;
}

class RealFolder::OpenFile final : public File {
public:
    OpenFile(std::string path, Descriptor file, const struct stat& about,
             std::shared_ptr<Shared> shared)
        : path_(std::move(path)),
          file_(std::move(file)),
          size_(static_cast<std::uint64_t>(about.st_size)),
          inode_(about.st_ino),
          shared_(std::move(shared)) {}

    std::uint64_t size() const override { return size_; }
    std::uint64_t inode() const override { return inode_; }

    Result<> read(std::uint64_t offset, char* into, std::size_t bytes) const override {
        while (bytes > 0) {
            const ssize_t got = pread(file_.get(), into, bytes, static_cast<off_t>(offset));
            if (got < 0 && errno == EINTR) continue;
            if (got < 0) return shared_->read_error("cannot read", path_);
            if (got == 0) {
                return Error{ErrorCode::unusable_data, "cannot read " + path_ +
                                                           ": unexpected end of file at byte " +
                                                           std::to_string(offset)};
            }
            into += got;
            offset += static_cast<std::uint64_t>(got);
            bytes -= static_cast<std::size_t>(got);
        }
        return Done{};
    }

    Result<> write(std::uint64_t offset, std::string_view bytes) override {
        while (!bytes.empty()) {
            const ssize_t put = retry_on_shortage(shared_->when_short, [&] {
                return pwrite(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
            });
            if (put < 0 && errno == EINTR) continue;
            if (put < 0) return problem("cannot write to", path_);
            offset += static_cast<std::uint64_t>(put);
            bytes.remove_prefix(static_cast<std::size_t>(put));
        }
        size_ = std::max(size_, offset);
        return Done{};
    }

    Result<> sync() override {
        // Never retry a failed sync: the kernel may already have dropped the dirty pages.
        if (fdatasync(file_.get()) != 0) return problem("cannot sync", path_);
        return Done{};
    }

    void begin_sync() override { (void)sync_file_range(file_.get(), 0, 0, SYNC_FILE_RANGE_WRITE); }

private:
    const std::string path_;
    const Descriptor file_;
    std::uint64_t size_;
    const std::uint64_t inode_;
    const std::shared_ptr<Shared> shared_;
};

Result<std::unique_ptr<RealFolder>> RealFolder::lock(const std::string& path) {
    if (auto made = make_folders(path, false); !made) return made.error();
    return lock_as(path, std::nullopt);
}

Result<std::unique_ptr<RealFolder>> RealFolder::lock_for_member(const std::string& path) {
    if (auto made = make_folders(path, true); !made) return made.error();
    return lock_as(path, find_members_user(path));
}

Result<std::unique_ptr<RealFolder>> RealFolder::lock_subdirectory(const std::string& path) {
    return lock_as(path, find_members_user(path), O_NOFOLLOW);
}

Result<std::unique_ptr<RealFolder>> RealFolder::lock_as(const std::string& path,
                                                        std::optional<User> user, int open_flags) {
    Descriptor folder(
        [&] { return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC | open_flags); });
    if (folder.get() < 0) return problem("cannot open the data directory", path);
    const auto open_lock = [&](int flags) {
        return Descriptor([&] {
            return openat(folder.get(), lock_name, O_RDWR | O_CREAT | O_CLOEXEC | flags,
                          private_file_mode);
        });
    };
    if (const Descriptor made = open_lock(O_EXCL)) {
        std::ignore = fchmod(made.get(), private_file_mode);
        if (user) give(made, *user);
    }
    const bool is_for_another_user = user && user->first != geteuid();
    Descriptor held = open_lock(is_for_another_user ? O_NOFOLLOW : 0);
    if (held.get() < 0 && errno == ELOOP) {
        return Error{ErrorCode::unusable_data,
                     path + '/' + lock_name + " is a symbolic link: remove it, and try again"};
    }
    if (held.get() < 0) return problem("cannot write to the data directory", path);
    struct flock whole = byte_range(F_WRLCK, 0, 0);
    if (fcntl(held.get(), F_OFD_SETLK, &whole) != 0) {
        if (errno != EAGAIN && errno != EACCES) {
            return problem("cannot lock the data directory", path);
        }
        return Error{
            ErrorCode::unusable_data,
            "the data directory " + path +
                " is in use by another member, or by a repair or recovery: stop the member, wait "
                "for the repair or recovery to finish, or use another directory"};
    }
    std::unique_ptr<RealFolder> locked(new RealFolder(path, std::move(folder), std::move(held)));
    locked->user_ = user;
    std::error_code unknown;
    locked->absolute_path_ = std::filesystem::absolute(path, unknown);
    return locked;
}

Result<std::unique_ptr<RealFolder>> RealFolder::open_read_only(const std::string& path) {
    Descriptor folder([&] { return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
    if (folder.get() < 0) return problem("cannot open the data directory", path);
    std::unique_ptr<RealFolder> opened(new RealFolder(path, std::move(folder), Descriptor(-1)));
    opened->only_read_ = true;
    opened->in_use_ = opened->read_progress().has_value();
    return opened;
}

Result<std::vector<std::string>> RealFolder::names() const {
    // Open the directory relative to its descriptor, because path_ may be relative and the working
    // directory may have changed.
    Descriptor again(
        [&] { return openat(folder_.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
    DIR* entries = again.get() < 0 ? nullptr : fdopendir(again.get());
    if (entries == nullptr) return shared_->read_error("cannot read", path_);
    (void)again.release();  // closedir() closes the descriptor
    std::vector<std::string> names;
    errno = 0;  // readdir() leaves errno unchanged at the end of the directory
    while (const dirent* entry = readdir(entries)) {
        const std::string name = entry->d_name;
        if (name != "." && name != ".." && name != lock_name) names.push_back(name);
        errno = 0;
    }
    const int why = errno;
    closedir(entries);
    errno = why;
    if (why != 0) return shared_->read_error("cannot read", path_);
    return names;
}

Result<std::unique_ptr<File>> RealFolder::open_file(const std::string& name, int flags) {
    const std::string path = path_ + "/" + name;
    const int access = only_read_ ? O_RDONLY : O_RDWR;
    // Occupy any closed descriptor from 0 to 2 first. If the file got one of those numbers even
    // briefly, output to stdout or stderr could corrupt it.
    io::hold_standard_descriptors();
    Descriptor file;
    retry_on_shortage(shared_->when_short, [&] {
        return call_at(folder_, name, [&](int directory, const char* entry) {
            file = Descriptor([&] {
                return openat(directory, entry, access | O_CLOEXEC | flags, private_file_mode);
            });
            return file.get();
        });
    });
    struct stat about {};
    if (file.get() < 0 || fstat(file.get(), &about) != 0)
        return shared_->read_error("cannot open", path);
    // A failure is ignored, because some file systems have no modes.
    if ((flags & O_CREAT) != 0 && (about.st_mode & ALLPERMS) != private_file_mode)
        std::ignore = fchmod(file.get(), private_file_mode);
    if (user_ && (flags & O_EXCL) != 0) give(file, *user_);
    return std::unique_ptr<File>(std::make_unique<OpenFile>(path, std::move(file), about, shared_));
}

Result<std::unique_ptr<File>> RealFolder::open(const std::string& name) {
    return open_file(name, 0);
}

Result<std::unique_ptr<File>> RealFolder::create(const std::string& name) {
    if (!user_) return open_file(name, O_CREAT | O_TRUNC);
    if (auto removed = remove(name); !removed) return removed.error();
    return open_file(name, O_CREAT | O_EXCL);
}

Result<> RealFolder::rename(const std::string& from, const std::string& to) {
    const int renamed = retry_on_shortage(shared_->when_short, [&] {
        return call_at(folder_, from, [&](int source, const char* old_name) {
            return call_at(folder_, to, [&](int target, const char* new_name) {
                return renameat(source, old_name, target, new_name);
            });
        });
    });
    if (renamed == 0) return Done{};
    return problem("cannot rename", path_ + "/" + from);
}

Result<> RealFolder::remove(const std::string& name) {
    const int removed = call_at(folder_, name, [](int directory, const char* entry) {
        return unlinkat(directory, entry, 0);
    });
    if (removed == 0 || errno == ENOENT) return Done{};
    return problem("cannot remove", path_ + "/" + name);
}

Result<> RealFolder::check_present(const std::string& name, const File* opened) const {
    const auto lost = [&](const char* how) {
        return Error{ErrorCode::unusable_data, path_ + '/' + name + " was " + how};
    };
    struct stat about {};
    if (fstatat(folder_.get(), name.c_str(), &about, 0) != 0) {
        if (errno == ENOENT || errno == ESTALE) return lost("deleted or moved");
    } else if (opened != nullptr) {
        if (about.st_ino != opened->inode()) return lost("replaced");
        if (static_cast<std::uint64_t>(about.st_size) < opened->size()) return lost("truncated");
    }
    return Done{};
}

Result<> RealFolder::check_not_replaced(const std::string& name) {
    struct stat own {};
    struct stat at_path {};
    if (fstat(folder_.get(), &own) != 0 || stat(absolute_path_.c_str(), &at_path) != 0 ||
        (own.st_dev == at_path.st_dev && own.st_ino == at_path.st_ino))
        return Done{};
    const auto other = open_read_only(absolute_path_);
    if (!other) return Done{};
    const auto others_text = read_file(**other, name);
    if (!others_text) return Done{};
    const auto own_text = read_file(*this, name);
    if (!own_text || *own_text != *others_text) return Done{};
    return Error{ErrorCode::unusable_data, path_ + " was replaced by a copy"};
}

/// Unlocks bytes 1 to `progress` of the lock file. Byte 0 and all later bytes stay locked, so the
/// directory still counts as in use. A failure only makes a backup wait longer.
void RealFolder::publish_progress(std::uint64_t progress) {
    struct flock gap = byte_range(F_UNLCK, 1, static_cast<off_t>(progress));
    (void)fcntl(lock_.get(), F_OFD_SETLK, &gap);
}

std::optional<std::uint64_t> RealFolder::read_progress() const {
    const Descriptor file([&] { return openat(folder_.get(), lock_name, O_RDONLY | O_CLOEXEC); });
    if (file.get() < 0) {
        (void)shared_->read_error("cannot open", path_ + '/' + lock_name);
        return std::nullopt;
    }
    struct flock rest = byte_range(F_WRLCK, 1, 0);
    if (fcntl(file.get(), F_OFD_GETLK, &rest) != 0 || rest.l_type == F_UNLCK) return std::nullopt;
    return rest.l_start == 0 ? 0 : static_cast<std::uint64_t>(rest.l_start) - 1;
}

// Requests and confirmations are read locks on the directory itself, which need no right to write
// and exclude nothing. A backup locks byte 0, and the member locks bytes 1 to ticket + 1. After a
// failure, the backup only counts as unconfirmed.

io::Descriptor RealFolder::request_confirmation() const {
    Descriptor own([&] { return openat(folder_.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
    struct flock request = byte_range(F_RDLCK, 0, 1);
    (void)fcntl(own.get(), F_OFD_SETLK, &request);
    return own;
}

bool RealFolder::is_confirmation_requested() const {
    struct flock request = byte_range(F_WRLCK, 0, 1);
    return fcntl(folder_.get(), F_OFD_GETLK, &request) == 0 && request.l_type != F_UNLCK;
}

void RealFolder::publish_confirmation(std::uint64_t ticket) {
    struct flock confirmed = byte_range(F_RDLCK, 1, static_cast<off_t>(ticket + 1));
    (void)fcntl(folder_.get(), F_OFD_SETLK, &confirmed);
}

std::optional<std::uint64_t> RealFolder::read_confirmation() const {
    struct flock found = byte_range(F_WRLCK, 1, 1);
    if (fcntl(folder_.get(), F_OFD_GETLK, &found) != 0 || found.l_type == F_UNLCK ||
        found.l_len < 1)
        return std::nullopt;
    return static_cast<std::uint64_t>(found.l_len) - 1;
}

std::uint64_t RealFolder::boot() const {
    std::string id;
    std::getline(std::ifstream("/proc/sys/kernel/random/boot_id"), id);
    return id.empty() ? 0 : checksum({}, id);
}

Result<> RealFolder::sync() {
    if (fsync(folder_.get()) == 0) return Done{};
    return problem("cannot sync", path_);
}

}  // namespace quorate::storage
