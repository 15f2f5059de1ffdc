#include "run/watchdog.h"

#include <sys/un.h>

#include <cstddef>
#include <cstring>
#include <sstream>

namespace quorate::apps {

namespace {

/// A flood must not keep the guard from its deadlines.
constexpr int datagrams_at_once = 16;

/// Anybody on this machine can reach the socket. The program may have become another user.
bool is_of_the_program(msghdr& message) {
    const cmsghdr* header = CMSG_FIRSTHDR(&message);
    if (header == nullptr || header->cmsg_type != SCM_CREDENTIALS) return false;
    ucred sender{};
    std::memcpy(&sender, CMSG_DATA(header), sizeof sender);
    return sender.uid == getuid() || (sender.pid > 0 && getsid(sender.pid) == getsid(0));
}

}  // namespace

Watchdog::Watchdog(Duration start_within, Duration alive_within)
    : socket_(or_throw(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0),
                       "no socket can be made")),
      alive_within_(alive_within),
      deadline_(boot_time() + start_within) {
    const int on = 1;
    setsockopt(socket_.get(), SOL_SOCKET, SO_PASSCRED, &on, sizeof on);
    // The kernel picks an abstract name: that needs no disk, and leaves no file behind.
    sockaddr_un name{AF_UNIX, {}};
    auto* any = reinterpret_cast<sockaddr*>(&name);
    or_throw(bind(socket_.get(), any, sizeof name.sun_family), "a socket can't be named");
    socklen_t size = sizeof name;
    getsockname(socket_.get(), any, &size);
    address_.assign(name.sun_path, size - offsetof(sockaddr_un, sun_path));
    address_.front() = '@';
}

Job::Variables Watchdog::variables() const {
    return {{"NOTIFY_SOCKET", address_},
            {"WATCHDOG_USEC", std::to_string(alive_within_.count() / 1000)}};
}

void Watchdog::listen() {
    for (int i = 0; i < datagrams_at_once; ++i) {
        std::array<char, 4096> text{};
        iovec room{text.data(), text.size() - 1};
        // No room for descriptors: the kernel closes them, which is all that BARRIER=1 asks for.
        alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(ucred))> control{};
        msghdr message{};
        message.msg_iov = &room;
        message.msg_iovlen = 1;
        message.msg_control = control.data();
        message.msg_controllen = control.size();
        if (recvmsg(socket_.get(), &message, 0) < 0) return;
        if (!is_of_the_program(message)) continue;
        std::istringstream lines(text.data());
        for (std::string line; std::getline(lines, line);) {
            if (line == "WATCHDOG=1" || line == "READY=1") deadline_ = boot_time() + alive_within_;
            if (line != "WATCHDOG=trigger") continue;
            deadline_ = boot_time();
            return;
        }
    }
}

}  // namespace quorate::apps
