#include "apps/serve/server_notes.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <sstream>

#include "support/short_file.h"

namespace quorate::apps {

namespace {

// The file has three parts, each terminated by a form feed: the role, `own_file` and `agreed`.
constexpr char part_end = '\f';

std::string notes_in(const std::string& data_dir) {
    return data_dir + "/servers";
}

/// Opens `path`, writes `text` unless it is empty, and calls fsync(). Returns false and sets errno
/// on failure.
bool sync_path(const std::string& path, int flags, const std::string& text = {}) {
    const int file = open(path.c_str(), flags | O_CLOEXEC, 0600);
    if (file < 0) return false;
    if ((flags & O_CREAT) != 0) (void)fchmod(file, 0600);  // whatever the umask
    errno = ENOSPC;                                        // a short write does not set errno
    const auto size = static_cast<ssize_t>(text.size());
    const bool is_done =
        (text.empty() || write(file, text.data(), text.size()) == size) && fsync(file) == 0;
    close(file);
    return is_done;
}

/// Returns the operator's next step if the errno value `why` is a lack of permission, descriptors
/// or memory, and nullptr otherwise.
const char* next_step_after(int why) {
    switch (why) {
        case EACCES:
        case EPERM:
            return "run the server as the user that owns the data directory and all its files "
                   "(chown -R)";
        case EMFILE:
        case ENFILE:
            return "raise the limit on open files (ulimit -n, LimitNOFILE or fs.file-max)";
        case ENOMEM:
            return "free memory, or raise the process's memory limit";
        default:
            return nullptr;
    }
}

}  // namespace

std::optional<Error> check_access_to_notes(const std::string& data_dir) {
    const std::string path = notes_in(data_dir);
    const int file = open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (file >= 0) {
        close(file);
        return std::nullopt;
    }
    const int why = errno;
    const char* next_step = next_step_after(why);
    if (next_step == nullptr) return std::nullopt;
    return Error{ErrorCode::unusable_data,
                 "cannot open " + path + ": " + std::strerror(why) + "; " + next_step};
}

std::optional<ServerNotes> read_notes(const std::string& data_dir) {
    const auto text = support::read_short_file(notes_in(data_dir));
    if (!text) return std::nullopt;
    std::istringstream parts(*text);
    ServerNotes notes;
    std::string role;
    for (std::string* part : {&role, &notes.own_file, &notes.agreed}) {
        if (!std::getline(parts, *part, part_end) || parts.eof()) return std::nullopt;
    }
    notes.role = role == "observer" ? Role::observer : Role::member;
    return notes;
}

std::optional<Error> write_notes(const std::string& data_dir, const ServerNotes& notes) {
    const std::string path = notes_in(data_dir);
    const std::string draft = path + ".new";
    const std::string role = notes.role == Role::observer ? "observer" : "participant";
    const std::string text = role + part_end + notes.own_file + part_end + notes.agreed + part_end;
    if (sync_path(draft, O_WRONLY | O_CREAT | O_TRUNC, text) &&
        std::rename(draft.c_str(), path.c_str()) == 0 &&
        sync_path(data_dir, O_RDONLY | O_DIRECTORY)) {
        return std::nullopt;
    }
    return Error{ErrorCode::unusable_data, "cannot write " + path + ": " + std::strerror(errno)};
}

}  // namespace quorate::apps
