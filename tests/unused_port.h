// Finds a free port for a process that a test is about to start.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <random>

namespace quorate {

/// Returns an unbound port below the ephemeral range (ip_local_port_range starts at 32768), so that
/// the kernel does not assign it to another socket meanwhile.
inline std::uint16_t unused_port(int type) {
    constexpr unsigned lowest = 10000;
    constexpr unsigned highest = 32767;
    std::random_device random;
    while (true) {
        const auto port = static_cast<std::uint16_t>(lowest + random() % (highest - lowest + 1));
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_ANY);
        address.sin_port = htons(port);
        const int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
        const bool unused = bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
        close(fd);
        if (unused) return port;
    }
}

}  // namespace quorate
