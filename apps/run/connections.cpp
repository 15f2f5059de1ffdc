#include "apps/run/connections.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>

#include <cstdlib>
#include <filesystem>
#include <string_view>

namespace quorate::apps {

namespace {

void for_each_tcp_socket(pid_t process, Duration deadline,
                         const std::function<void(const OpenSocket&)>& visit) {
    std::error_code gone;
    for (std::filesystem::directory_iterator at("/proc/" + std::to_string(process) + "/fd", gone);
         at != std::filesystem::directory_iterator() && boot_time() < deadline;
         at.increment(gone)) {
        // Read the link's text to skip non-sockets before calling getxattr(). That call follows the
        // link, and would block on a file whose file server is down.
        constexpr std::string_view prefix = "socket:[";
        const std::string target = std::filesystem::read_symlink(at->path(), gone);
        if (!target.starts_with(prefix)) continue;
        std::array<char, 32> protocol{};
        getxattr(at->path().c_str(), "system.sockprotoname", protocol.data(), protocol.size() - 1);
        if (!std::string_view(protocol.data()).starts_with("TCP")) continue;
        visit({process, std::stoi(at->path().filename()),
               static_cast<ino_t>(std::stoull(target.substr(prefix.size())))});
    }
}

Descriptor copy_descriptor(pid_t process, int number) {
    const Descriptor handle(static_cast<int>(syscall(SYS_pidfd_open, process, 0)));
    return Descriptor(static_cast<int>(syscall(SYS_pidfd_getfd, handle.get(), number, 0)));
}

}  // namespace

SocketFinder::SocketFinder() {
    for_each_tcp_socket(getpid(), Duration::max(),
                        [&](const OpenSocket& socket) { inherited_.insert(socket.inode); });
}

void SocketFinder::for_each(pid_t ancestor, Duration deadline,
                            const std::function<void(const OpenSocket&)>& visit) const {
    std::vector<pid_t> all = children_of(ancestor);
    for (std::size_t next = 0; next < all.size() && boot_time() < deadline; ++next) {
        for_each_tcp_socket(all[next], deadline, [&](const OpenSocket& socket) {
            if (!inherited_.contains(socket.inode)) visit(socket);
        });
        const std::vector<pid_t> children = children_of(all[next]);
        all.insert(all.end(), children.begin(), children.end());
    }
}

bool Connections::are_reachable() {
    return copy_descriptor(getpid(), STDERR_FILENO).get() >= 0;
}

void Connections::reset_on_close(Duration deadline) {
    former_linger_.clear();
    for_each(deadline, [&](int socket, ino_t inode) {
        linger former{};
        socklen_t size = sizeof former;
        if (getsockopt(socket, SOL_SOCKET, SO_LINGER, &former, &size) != 0) return;
        // If several processes share the socket, only the first visit sees the original SO_LINGER
        // value. emplace() keeps that first value.
        former_linger_.emplace(inode, former);
        const linger reset{1, 0};
        setsockopt(socket, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    });
}

void Connections::reset_unacknowledged(Duration deadline) {
    for_each(deadline, [&](int socket, ino_t inode) {
        int unacknowledged = 0;
        if (ioctl(socket, SIOCOUTQ, &unacknowledged) == 0 && unacknowledged > 0) {
            const sockaddr nowhere{AF_UNSPEC, {}};  // connecting to AF_UNSPEC aborts the connection
            (void)connect(socket, &nowhere, sizeof nowhere);
        }
        const auto former = former_linger_.find(inode);
        if (former == former_linger_.end()) return;
        setsockopt(socket, SOL_SOCKET, SO_LINGER, &former->second, sizeof(linger));
    });
}

void Connections::for_each(Duration deadline, const std::function<void(int, ino_t)>& visit) const {
    finder_.for_each(getpid(), deadline, [&](const OpenSocket& found) {
        const Descriptor socket = copy_descriptor(found.process, found.number);
        struct stat status {};
        // The program may have reused the descriptor number since it was listed.
        if (fstat(socket.get(), &status) != 0 || status.st_ino != found.inode) return;
        int listens = 0;
        socklen_t size = sizeof listens;
        getsockopt(socket.get(), SOL_SOCKET, SO_ACCEPTCONN, &listens, &size);
        if (listens == 0) visit(socket.get(), found.inode);
    });
}

}  // namespace quorate::apps
