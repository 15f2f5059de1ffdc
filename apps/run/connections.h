// The program's open TCP connections, as the guard reaches them with pidfd_getfd(2). The kernel
// keeps retransmitting for a closed socket, so a write could otherwise reach a device long after
// the lease has passed on. Sockets that the program has already closed are ConnectionTracker's job.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "apps/run/processes.h"

namespace quorate::apps {

struct OpenSocket {
    pid_t process = 0;
    int number = 0;  ///< the descriptor in that process
    ino_t inode = 0;
};

/// Lists the TCP sockets of a process's descendants, except those that the constructing process had
/// open: an inherited socket also belongs to others.
class SocketFinder {
public:
    SocketFinder();
    /// Stops at `deadline` (boot_time()). Skips processes whose descriptors it may not read.
    void for_each(pid_t ancestor, Duration deadline,
                  const std::function<void(const OpenSocket&)>& visit) const;

private:
    std::set<ino_t> inherited_;
};

/// Acts on the descendants of this process, where ptrace(2) access to them is permitted. It keeps
/// no descriptor, which would delay the program's own close(2).
class Connections {
public:
    /// Returns false if the kernel or a seccomp filter denies pidfd_getfd(2).
    static bool are_reachable();

    /// Sets SO_LINGER {1, 0} on each connection, so that closing it discards what is unsent.
    void reset_on_close(Duration deadline);
    /// For a program that keeps running: resets the connections that hold unacknowledged data, and
    /// undoes reset_on_close() for all.
    void reset_unacknowledged(Duration deadline);

private:
    void for_each(Duration deadline, const std::function<void(int, ino_t)>& visit) const;

    SocketFinder finder_;
    std::map<ino_t, linger> former_linger_;
};

}  // namespace quorate::apps
