#include "observe/foreign_port.h"

#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <charconv>
#include <cstddef>
#include <cstring>
#include <mutex>

#include "net/addresses/interfaces.h"

namespace quorate::observe {

namespace {

/// Guards the list of ports. A forked child reads the list without locking, which is safe because
/// callers hold an io::ForkDelay during every change.
std::mutex foreign_ports_mutex;
ForeignPort* first_foreign_port = nullptr;

/// Calls `visit` with every open descriptor listed in /proc. If /proc is unavailable, calls it with
/// every number below 4096 instead. Avoids opendir() in order to be async-signal-safe.
void for_each_descriptor(void (*visit)(int)) {
    const int directory = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) {
        constexpr int searched_without_proc = 4096;
        for (int fd = 0; fd < searched_without_proc; ++fd) visit(fd);
        return;
    }
    std::array<char, 2048> entries{};
    long size = 0;
    while ((size = syscall(SYS_getdents64, directory, entries.data(), entries.size())) > 0) {
        decltype(dirent64::d_reclen) length = 0;
        for (const char* entry = entries.data(); entry < entries.data() + size; entry += length) {
            std::memcpy(&length, entry + offsetof(dirent64, d_reclen), sizeof length);
            const char* const name = entry + offsetof(dirent64, d_name);
            if (int fd = -1; std::from_chars(name, entry + length, fd).ec == std::errc()) visit(fd);
        }
    }
    close(directory);
}

}  // namespace

const bool ForeignPort::installed_ = pthread_atfork(nullptr, nullptr, after_fork_in_child) == 0;

ForeignPort::ForeignPort(const net::SocketAddress& bound)
    : bound_(bound), is_wildcard_(net::is_wildcard(bound.host())) {
    const std::lock_guard lock(foreign_ports_mutex);
    next_ = first_foreign_port;
    first_foreign_port = this;
}

ForeignPort::~ForeignPort() {
    const std::lock_guard lock(foreign_ports_mutex);
    ForeignPort** link = &first_foreign_port;
    while (*link != nullptr && *link != this) link = &(*link)->next_;
    if (*link == this) *link = next_;
}

bool ForeignPort::owns(const net::SocketAddress& local) const {
    return local.family() == bound_.family() && local.port() == bound_.port() &&
           (is_wildcard_ || net::same_host(local, bound_));
}

void ForeignPort::close_if_registered(int fd) {
    int type = 0;
    socklen_t size = sizeof type;
    if (getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &size) != 0 || type != SOCK_STREAM) return;
    const auto local = net::local_address(fd);
    for (const ForeignPort* port = first_foreign_port; local && port != nullptr;
         port = port->next_) {
        if (!port->owns(*local)) continue;
        close(fd);
        return;
    }
}

void ForeignPort::after_fork_in_child() {
    if (first_foreign_port == nullptr) return;
    const int saved = errno;
    for_each_descriptor(close_if_registered);
    first_foreign_port = nullptr;  // forget the ports, since the child may bind them itself
    errno = saved;
}

}  // namespace quorate::observe
