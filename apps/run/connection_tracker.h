// Records the TCP connections of the program that `quorate run` supervises, while that program is
// active. The kernel does not attribute a closed socket to any process. With this record, the
// member can still reset a connection after the program has closed it or crashed, or after the
// guard process has died. The tracker uses sock_diag(7) and SOCK_DESTROY, which needs
// CAP_NET_ADMIN. Without that capability, it does nothing.
#pragma once

#include <linux/inet_diag.h>

#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

#include "apps/run/connections.h"

namespace quorate::apps {

/// The tracker scans for connections on its own thread, because on a host with many sockets a scan
/// would delay lease renewals.
class ConnectionTracker {
public:
    /// Returns true if this process may use SOCK_DESTROY.
    static bool is_permitted();

    ConnectionTracker();
    ~ConnectionTracker();
    ConnectionTracker(const ConnectionTracker&) = delete;
    ConnectionTracker& operator=(const ConnectionTracker&) = delete;

    /// Forgets all connections, and records those of the guard's descendants from now on.
    void start(pid_t guard);
    /// Stops recording, and forgets each connection that holds no unacknowledged data. Returns true
    /// if no connection is left.
    bool drained();
    /// Stops recording, and resets each connection that holds unacknowledged data.
    void reset();

private:
    using Table = std::map<ino_t, inet_diag_msg>;

    void run();
    Table scan(pid_t guard, Table known) const;

    const SocketFinder finder_;
    std::mutex mutex_;
    std::condition_variable changed_;
    Table table_;
    pid_t guard_ = 0;  ///< the guard's process id; 0 while not recording
    /// Incremented when recording starts or stops, which invalidates a scan in progress.
    std::uint64_t phase_ = 0;
    bool ends_ = false;
    std::thread thread_;
};

}  // namespace quorate::apps
