// Lets the guard reset the program's open TCP connections, using pidfd_getfd(2). The kernel keeps
// retransmitting for a closed socket, so a write could otherwise reach a device long after another
// member has taken over the lease. ConnectionTracker handles sockets that the program has already
// closed.
#pragma once

#include <functional>
#include <map>
#include <set>

#include "apps/run/processes.h"

namespace quorate::apps {

struct OpenSocket {
    pid_t process = 0;
    int number = 0;  ///< the socket's descriptor number in `process`
    ino_t inode = 0;
};

/// Lists the TCP sockets of a process's descendants. Skips the sockets that this process had open
/// at construction, because an inherited socket is shared with other processes.
class SocketFinder {
public:
    SocketFinder();
    /// Calls `visit` for each socket. Stops at `deadline` (a boot_time() value). Skips processes
    /// whose descriptors it may not read.
    void for_each(pid_t ancestor, Duration deadline,
                  const std::function<void(const OpenSocket&)>& visit) const;

private:
    std::set<ino_t> inherited_;
};

/// Resets the TCP connections of this process's descendants, where ptrace(2) access to them is
/// permitted. It keeps no copy of a descriptor, because a copy would delay the program's own
/// close(2).
class Connections {
public:
    /// Returns false if the kernel or a seccomp filter denies pidfd_getfd(2).
    static bool are_reachable();

    /// Sets SO_LINGER {1, 0} on each connection, so that closing it discards unsent data. Skips the
    /// remaining connections at `deadline` (a boot_time() value).
    void reset_on_close(Duration deadline);
    /// Resets each connection that holds unacknowledged data, and undoes reset_on_close() on each
    /// connection. Skips the remaining connections at `deadline`. Used for a program that keeps
    /// running as a standby.
    void reset_unacknowledged(Duration deadline);

private:
    void for_each(Duration deadline, const std::function<void(int, ino_t)>& visit) const;

    SocketFinder finder_;
    std::map<ino_t, linger> former_linger_;
};

}  // namespace quorate::apps
