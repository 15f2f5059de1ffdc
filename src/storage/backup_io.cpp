#include "storage/backup_io.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>
#include <thread>

#include "storage/real_folder.h"
#include "support/number.h"

namespace quorate::storage {

namespace {

std::string path_of_descriptor(int file) {
    return "/proc/self/fd/" + std::to_string(file);
}

/// Returns the descriptor that `path` stands for, or nullopt for an ordinary path. Reopening such a
/// path would fail for a socket or another user's pipe, and would ignore a file's offset.
std::optional<int> descriptor_named(std::string_view path, int standard) {
    if (path == "-") return standard;
    if (path == "/dev/stdin") return STDIN_FILENO;
    if (path == "/dev/stdout") return STDOUT_FILENO;
    for (const std::string_view prefix : {"/dev/fd/", "/proc/self/fd/"}) {
        if (path.starts_with(prefix)) return support::parse_number<int>(path.substr(prefix.size()));
    }
    return std::nullopt;
}

io::Descriptor duplicate(int file) {
    return io::Descriptor([&] { return fcntl(file, F_DUPFD_CLOEXEC, STDERR_FILENO + 1); });
}

/// Opens `path` without delaying fork(), because a named pipe may have no peer for a long time.
io::Descriptor open_blocking(const std::string& path, int flags) {
    return io::Descriptor(::open(path.c_str(), flags | O_NOCTTY | O_CLOEXEC, private_file_mode));
}

std::string name_of_output(const std::string& path) {
    return path == "-" ? "to standard output" : path;
}

Error output_exists(const std::string& path) {
    return {ErrorCode::unusable_data,
            "cannot write the backup " + path + ": it already exists; give the path of a new file"};
}

/// Returns true if the call on `file` that has just failed should be repeated. Waits for `events`
/// first, if `file` is non-blocking.
bool may_retry(int file, short events) {
    if (errno != EAGAIN) return errno == EINTR;
    pollfd wanted{file, events, 0};
    return poll(&wanted, 1, -1) >= 0 || errno == EINTR;
}

/// Works like write(2), but a closed pipe does not kill the process.
ssize_t write_without_sigpipe(int file, std::string_view bytes) {
    sigset_t pipe_signal;
    sigset_t before;
    sigemptyset(&pipe_signal);
    sigaddset(&pipe_signal, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &pipe_signal, &before);
    const ssize_t put = write(file, bytes.data(), bytes.size());
    const int why = errno;
    // A partial write can raise the signal too.
    if (const timespec no_wait{}; put != static_cast<ssize_t>(bytes.size()))
        (void)sigtimedwait(&pipe_signal, nullptr, &no_wait);
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    errno = why;
    return put;
}

/// Syncs `file`. Returns true also if it is of a kind that cannot be synced, such as a pipe.
bool sync_if_possible(const io::Descriptor& file) {
    return fsync(file.get()) == 0 || errno == EINVAL;
}

}  // namespace

Error backup_error(const std::string& what, const std::string& name) {
    const int why = errno;
    if (why != EACCES && why != EPERM && why != EROFS) return file_error(what, name, why);
    return {ErrorCode::unusable_data,
            what + ' ' + name + ": " + std::generic_category().message(why)};
}

Result<std::unique_ptr<BackupOutput>> BackupOutput::open(const std::string& path) {
    std::unique_ptr<BackupOutput> output(new BackupOutput(path));
    struct stat about {};
    if (const auto inherited = descriptor_named(path, STDOUT_FILENO)) {
        output->stream_ = duplicate(*inherited);
    } else if (stat(path.c_str(), &about) == 0 && S_ISFIFO(about.st_mode)) {
        // With O_CREAT, the kernel refuses another user's pipe in /tmp (fs.protected_fifos).
        output->stream_ = open_blocking(path, O_WRONLY | O_CREAT);
        if (output->stream_ &&
            (fstat(output->stream_.get(), &about) != 0 || !S_ISFIFO(about.st_mode)))
            return output_exists(path);
    } else {
        if (lstat(path.c_str(), &about) == 0) return output_exists(path);
        const std::string parent = std::filesystem::path(path).parent_path();
        if (errno != ENOENT || !output->create_in(parent.empty() ? "." : parent))
            return backup_error("cannot create the backup", path);
        return output;
    }
    if (auto prepared = output->prepare_stream(); !prepared) return prepared.error();
    return output;
}

BackupOutput::~BackupOutput() {
    if (!temporary_.empty()) (void)unlink(temporary_.c_str());
}

/// Creates the temporary file. Returns false, and sets errno, on failure.
bool BackupOutput::create_in(const std::string& directory) {
    directory_ = io::Descriptor(
        [&] { return ::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
    if (!directory_) return false;
    // A file without a name leaves nothing behind even after SIGKILL. But FAT and NFS have no such
    // files, and naming one needs /proc.
    file_ = io::Descriptor([&] {
        return openat(directory_.get(), ".", O_TMPFILE | O_RDWR | O_CLOEXEC, private_file_mode);
    });
    if (!file_ || access(path_of_descriptor(file_.get()).c_str(), F_OK) != 0) {
        std::string temporary = directory + "/.quorate-backup-XXXXXX";
        file_ = io::Descriptor([&] { return mkostemp(temporary.data(), O_CLOEXEC); });
        if (!file_) return false;
        temporary_ = std::move(temporary);
    }
    (void)fchmod(file_.get(), private_file_mode);  // FAT has no modes
    return true;
}

Result<> BackupOutput::prepare_stream() {
    if (!stream_) return backup_error("cannot write the backup", name_of_output(path_));
    if (isatty(stream_.get()) != 0) {
        return Error{ErrorCode::bad_argument,
                     "cannot write the backup to a terminal: redirect it to a file or a pipe"};
    }
    // /tmp is often in memory, and a container may have only /dev/shm.
    const char* const stated = std::getenv("TMPDIR");  // NOLINT(concurrency-mt-unsafe)
    for (const char* directory : {stated, "/var/tmp", "/tmp", "/dev/shm"}) {
        if (directory == nullptr || !create_in(directory)) continue;
        if (!temporary_.empty() && unlink(temporary_.c_str()) == 0) temporary_.clear();
        name_ = std::string("to its temporary file in ") + directory + " (TMPDIR sets the place)";
        return Done{};
    }
    return Error{ErrorCode::unusable_data,
                 "cannot create the backup's temporary file: set TMPDIR to a writable directory"};
}

Result<> BackupOutput::publish() {
    if (stream_) return copy_to_stream();
    if (fsync(file_.get()) != 0) return backup_error("cannot sync the backup", path_);
    if (auto named = give_name(); !named) return named;
    if (sync_if_possible(directory_)) return Done{};
    Error error = backup_error("cannot sync the directory of the backup", path_);
    (void)unlink(path_.c_str());
    return error;
}

Result<> BackupOutput::copy_to_stream() {
    const auto failed = [&] {
        return backup_error("cannot write the backup", name_of_output(path_));
    };
    // A shell that redirects the output has created the file with its own umask.
    if (struct stat about{};
        fstat(stream_.get(), &about) == 0 && S_ISREG(about.st_mode) && about.st_size == 0)
        (void)fchmod(stream_.get(), private_file_mode);
    if (lseek(file_.get(), 0, SEEK_SET) != 0) return failed();
    std::string buffer(64 << 10, '\0');
    while (const std::int64_t got = read_some(file_.get(), buffer.data(), buffer.size())) {
        if (got < 0) return failed();
        for (std::string_view rest(buffer.data(), static_cast<std::size_t>(got)); !rest.empty();) {
            const ssize_t put = write_without_sigpipe(stream_.get(), rest);
            if (put < 0 && !may_retry(stream_.get(), POLLOUT)) return failed();
            if (put > 0) rest.remove_prefix(static_cast<std::size_t>(put));
        }
    }
    if (!sync_if_possible(stream_)) return failed();
    return Done{};
}

/// Gives the file its final name atomically.
Result<> BackupOutput::give_name() {
    if (temporary_.empty()) {
        const std::string unnamed = path_of_descriptor(file_.get());
        if (linkat(AT_FDCWD, unnamed.c_str(), AT_FDCWD, path_.c_str(), AT_SYMLINK_FOLLOW) == 0)
            return Done{};
    } else if (renameat2(AT_FDCWD, temporary_.c_str(), AT_FDCWD, path_.c_str(), RENAME_NOREPLACE) ==
               0) {
        temporary_.clear();
        return Done{};
    } else if (errno != EEXIST && link(temporary_.c_str(), path_.c_str()) == 0) {
        return Done{};  // NFS lacks RENAME_NOREPLACE
    } else if (errno != EEXIST && rename_if_vacant()) {
        return Done{};
    }
    return errno == EEXIST ? output_exists(path_) : backup_error("cannot create the backup", path_);
}

/// Renames the file on a file system that has neither RENAME_NOREPLACE nor hard links, such as
/// exFAT under FUSE. Returns false, and sets errno, on failure.
bool BackupOutput::rename_if_vacant() {
    // The lock excludes other backups between the check and the rename. Its wait is bounded,
    // because the caller may hold the same lock, as `flock DIRECTORY quorate backup` does.
    for (int attempt = 0; attempt < 200; ++attempt) {
        if (flock(directory_.get(), LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) break;
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
    }
    if (struct stat about{}; lstat(path_.c_str(), &about) == 0) errno = EEXIST;
    if (errno != ENOENT || std::rename(temporary_.c_str(), path_.c_str()) != 0) return false;
    temporary_.clear();
    return true;
}

Result<BackupInput> open_backup_input(const std::string& path) {
    const auto inherited = descriptor_named(path, STDIN_FILENO);
    BackupInput input{inherited ? duplicate(*inherited) : open_blocking(path, O_RDONLY),
                      path == "-" ? "on standard input" : path};
    struct stat about {};
    if (!input.file || fstat(input.file.get(), &about) != 0)
        return backup_error("cannot open the backup", input.name);
    if (isatty(input.file.get()) != 0) {
        return Error{ErrorCode::bad_argument,
                     "cannot read the backup from a terminal: redirect it from a file or a pipe"};
    }
    if (S_ISDIR(about.st_mode)) {
        return Error{ErrorCode::unusable_data,
                     "cannot use the backup " + input.name +
                         ": it is a directory, not a regular file or a pipe"};
    }
    return input;
}

std::int64_t read_some(int file, char* into, std::size_t bytes) {
    while (true) {
        const ssize_t got = read(file, into, bytes);
        if (got >= 0 || !may_retry(file, POLLIN)) return got;
    }
}

}  // namespace quorate::storage
