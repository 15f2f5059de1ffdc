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
#include <vector>

#include "storage/blocks.h"

namespace quorate::storage {

namespace {

using io::Descriptor;

constexpr const char* lock_name = "lock";
constexpr mode_t for_its_user = 0600;

Error problem(const std::string& what, const std::string& path) {
    return {ErrorCode::unusable_data, what + " " + path + ": " + std::strerror(errno)};
}

using WhenShort = std::shared_ptr<std::function<bool(Shortage)>>;

std::optional<Shortage> shortage(int why) {
    if (why == ENOSPC || why == EDQUOT) return Shortage::room;
    if (why == EMFILE || why == ENFILE) return Shortage::descriptors;
    return std::nullopt;
}

/// Calls `attempt`, and retries while it fails for lack of space or descriptors and the
/// `when_short` callback returns true. Retrying is safe because such a failed call has no effect.
/// That does not hold for fsync, which must not be retried.
template <class Attempt>
auto retry_on_shortage(const WhenShort& when_short, Attempt&& attempt) {
    while (true) {
        const auto outcome = attempt();
        const int why = errno;
        const auto missing = outcome < 0 ? shortage(why) : std::nullopt;
        if (!missing) return outcome;
        if (!*when_short || !(*when_short)(*missing)) {
            errno = why;
            return outcome;
        }
    }
}

/// Returns a write lock request for a whole file. As an open file description (OFD) lock, it is
/// released when the file is closed, and other openers can test for it without acquiring it.
struct flock whole_file() {
    struct flock lock {};
    lock.l_type = F_WRLCK;
    lock.l_whence = SEEK_SET;
    return lock;
}

class RealFile final : public File {
public:
    RealFile(std::string path, Descriptor file, std::uint64_t size, WhenShort when_short)
        : path_(std::move(path)),
          file_(std::move(file)),
          size_(size),
          when_short_(std::move(when_short)) {}

    std::uint64_t size() const override { return size_; }

    Result<> read(std::uint64_t offset, char* into, std::size_t bytes) const override {
        while (bytes > 0) {
            const ssize_t got = pread(file_.get(), into, bytes, static_cast<off_t>(offset));
            if (got < 0 && errno == EINTR) continue;
            if (got < 0) return problem("cannot read", path_);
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
            const ssize_t put = retry_on_shortage(when_short_, [&] {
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
    const WhenShort when_short_;
};

/// Creates the directory `path` and any missing ancestors. Syncs the parent of each new directory
/// to make the creation durable.
Result<> make_folders(const std::filesystem::path& path) {
    std::error_code refused;
    std::vector<std::filesystem::path> naming;
    std::filesystem::path each = std::filesystem::absolute(path, refused).lexically_normal();
    if (!each.has_filename()) each = each.parent_path();  // strip a trailing slash
    for (; !std::filesystem::exists(each, refused) && each.has_relative_path();
         each = each.parent_path()) {
        naming.push_back(each.parent_path());
    }
    if (naming.empty()) return Done{};
    std::filesystem::create_directories(path, refused);
    if (refused) {
        return Error{ErrorCode::unusable_data, "cannot create the data directory " + path.string() +
                                                   ": " + refused.message()};
    }
    for (const std::filesystem::path& above : naming) {
        const Descriptor folder(
            [&] { return ::open(above.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
        if (folder.get() < 0 || fsync(folder.get()) != 0) return problem("cannot sync", above);
    }
    return Done{};
}

}  // namespace

Result<std::unique_ptr<RealFolder>> RealFolder::lock(const std::string& path) {
    if (auto made = make_folders(path); !made) return made.error();
    Descriptor folder([&] { return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
    if (folder.get() < 0) return problem("cannot open the data directory", path);
    Descriptor held([&] {
        return openat(folder.get(), lock_name, O_RDWR | O_CREAT | O_CLOEXEC, for_its_user);
    });
    if (held.get() < 0) return problem("cannot write to the data directory", path);
    struct flock whole = whole_file();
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
    return std::unique_ptr<RealFolder>(new RealFolder(path, std::move(folder), std::move(held)));
}

Result<std::unique_ptr<RealFolder>> RealFolder::open_read_only(const std::string& path) {
    Descriptor folder([&] { return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
    if (folder.get() < 0) return problem("cannot open the data directory", path);
    Descriptor lock([&] { return openat(folder.get(), lock_name, O_RDONLY | O_CLOEXEC); });
    struct flock whole = whole_file();
    const bool in_use =
        lock.get() >= 0 && fcntl(lock.get(), F_OFD_GETLK, &whole) == 0 && whole.l_type != F_UNLCK;
    std::unique_ptr<RealFolder> read_only_folder(
        new RealFolder(path, std::move(folder), Descriptor(-1)));
    read_only_folder->only_read_ = true;
    read_only_folder->in_use_ = in_use;
    return read_only_folder;
}

Result<std::vector<std::string>> RealFolder::names() const {
    // Open the directory relative to its descriptor, because path_ may be relative and the working
    // directory may have changed.
    Descriptor again(
        [&] { return openat(folder_.get(), ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
    DIR* entries = again.get() < 0 ? nullptr : fdopendir(again.get());
    if (entries == nullptr) return problem("cannot read", path_);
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
    if (why != 0) return problem("cannot read", path_);
    return names;
}

Result<std::unique_ptr<File>> RealFolder::open_file(const std::string& name, int flags) {
    const std::string path = path_ + "/" + name;
    const int access = only_read_ ? O_RDONLY : O_RDWR;
    // Occupy any closed descriptor from 0 to 2 first. If the file got one of those numbers even
    // briefly, output to stdout or stderr could corrupt it.
    io::hold_standard_descriptors();
    Descriptor file;
    retry_on_shortage(when_short_, [&] {
        file = Descriptor([&] {
            return openat(folder_.get(), name.c_str(), access | O_CLOEXEC | flags, for_its_user);
        });
        return file.get();
    });
    struct stat about {};
    if (file.get() < 0 || fstat(file.get(), &about) != 0) return problem("cannot open", path);
    return std::unique_ptr<File>(std::make_unique<RealFile>(
        path, std::move(file), static_cast<std::uint64_t>(about.st_size), when_short_));
}

Result<std::unique_ptr<File>> RealFolder::open(const std::string& name) {
    return open_file(name, 0);
}

Result<std::unique_ptr<File>> RealFolder::create(const std::string& name) {
    return open_file(name, O_CREAT | O_TRUNC);
}

Result<> RealFolder::rename(const std::string& from, const std::string& to) {
    const int renamed = retry_on_shortage(when_short_, [&] {
        return renameat(folder_.get(), from.c_str(), folder_.get(), to.c_str());
    });
    if (renamed == 0) return Done{};
    return problem("cannot rename", path_ + "/" + from);
}

Result<> RealFolder::remove(const std::string& name) {
    if (unlinkat(folder_.get(), name.c_str(), 0) == 0 || errno == ENOENT) return Done{};
    return problem("cannot remove", path_ + "/" + name);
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
