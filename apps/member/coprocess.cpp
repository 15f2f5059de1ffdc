#include "apps/member/coprocess.h"

#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include "apps/run/processes.h"

namespace quorate::apps {

namespace {

bool was_started_with(pid_t process, const std::string& variable) {
    std::ifstream environment("/proc/" + std::to_string(process) + "/environ");
    for (std::string entry; std::getline(environment, entry, '\0');) {
        if (entry == variable) return true;
    }
    return false;
}

bool writes_to_standard_input(pid_t process) {
    ucred creator{};  // if standard input is a socket pair: the process that created it
    socklen_t size = sizeof creator;
    if (getsockopt(STDIN_FILENO, SOL_SOCKET, SO_PEERCRED, &creator, &size) == 0)
        return creator.pid == process;
    struct stat input {};
    if (fstat(STDIN_FILENO, &input) != 0 || !S_ISFIFO(input.st_mode)) return false;
    std::error_code gone;
    const std::filesystem::path pipe = std::filesystem::read_symlink("/proc/self/fd/0", gone);
    for (std::filesystem::directory_iterator at("/proc/" + std::to_string(process) + "/fd", gone);
         at != std::filesystem::directory_iterator(); at.increment(gone)) {
        struct stat link {};  // the permission bits of a link in /proc/PID/fd show the access mode
        if (std::filesystem::read_symlink(at->path(), gone) == pipe &&
            lstat(at->path().c_str(), &link) == 0 && (link.st_mode & S_IRUSR) == 0) {
            return true;
        }
    }
    return false;
}

}  // namespace

bool is_coprocess_within(const std::string& variable) {
    for (auto status = status_of(getpid()); status && was_started_with(status->parent, variable);
         status = status_of(status->parent)) {
        if (writes_to_standard_input(status->parent)) return true;
    }
    return false;
}

}  // namespace quorate::apps
