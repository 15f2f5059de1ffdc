#include "apps/run/connection_tracker.h"

#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>

#include <algorithm>
#include <cstring>

namespace quorate::apps {

namespace {

constexpr Duration scan_interval = std::chrono::milliseconds(20);
/// The pause between scans is at least this multiple of a scan's CPU time, which bounds the load to
/// 5% of a core.
constexpr int pause_per_scan_time = 20;

Duration thread_cpu_time() {
    timespec time{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
}

/// Returns true if the socket is connected to itself, as the sockets of KillTimer are. The tracker
/// skips those sockets, which a child of the guard holds between fork(2) and exec(2).
bool is_connected_to_itself(const inet_diag_sockid& id) {
    return id.idiag_sport == id.idiag_dport && std::ranges::equal(id.idiag_src, id.idiag_dst);
}

/// Sends sock_diag(7) requests about the TCP sockets of this network namespace. A socket's id
/// includes its cookie, so a request never hits a later socket with the same addresses.
class SocketDiagnostics {
public:
    using Visit = std::function<void(const inet_diag_msg&)>;

    void list(std::uint8_t family, const Visit& visit) const {
        inet_diag_msg all{};
        all.idiag_family = family;
        request(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, all, visit);
    }

    bool has_unacknowledged_data(const inet_diag_msg& socket) const {
        bool found = false;
        request(SOCK_DIAG_BY_FAMILY, NLM_F_ACK, socket, [&](const inet_diag_msg& now) {
            const int state = now.idiag_state;
            // An unacknowledged FIN adds one byte to the write queue, but is not data.
            const bool fin =
                state == TCP_FIN_WAIT1 || state == TCP_CLOSING || state == TCP_LAST_ACK;
            found = state != TCP_LISTEN && now.idiag_wqueue > (fin ? 1U : 0U);
        });
        return found;
    }

    /// Aborts the connection with SOCK_DESTROY. Returns 0 or an errno value.
    int destroy(const inet_diag_msg& socket) const {
        return request(SOCK_DESTROY, NLM_F_ACK, socket, [](const inet_diag_msg&) {});
    }

private:
    int request(std::uint16_t type, int flags, const inet_diag_msg& socket,
                const Visit& visit) const {
        const struct {
            nlmsghdr header;
            inet_diag_req_v2 body;
        } message{{sizeof message, type, static_cast<std::uint16_t>(NLM_F_REQUEST | flags), 0, 0},
                  {socket.idiag_family, IPPROTO_TCP, 0, 0, ~(1U << TCP_TIME_WAIT), socket.id}};
        if (send(netlink_.get(), &message, sizeof message, 0) < 0) return errno;
        std::array<char, 8192> reply;
        while (true) {
            // No wait is needed: the kernel has queued the reply by the time send() or the previous
            // recv() returns.
            const ssize_t size = recv(netlink_.get(), reply.data(), reply.size(), MSG_DONTWAIT);
            if (size < 0) return errno;
            nlmsghdr header{};
            for (ssize_t at = 0; at < size; at += NLMSG_ALIGN(header.nlmsg_len)) {
                std::memcpy(&header, &reply[at], sizeof header);
                const char* body = &reply[at + sizeof header];
                if (header.nlmsg_type == NLMSG_DONE || header.nlmsg_type == NLMSG_ERROR) {
                    int error = 0;
                    std::memcpy(&error, body, sizeof error);
                    return -error;
                }
                inet_diag_msg found{};
                std::memcpy(&found, body, sizeof found);
                visit(found);
            }
        }
    }

    Descriptor netlink_{::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)};
};

}  // namespace

bool ConnectionTracker::is_permitted() {
    // The kernel checks the permission only after it has found the socket, so the probe needs a
    // real socket.
    const Descriptor probe(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    auto* any = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    (void)bind(probe.get(), any, size);  // if this fails, listen() binds the socket
    std::uint64_t cookie = 0;
    socklen_t cookie_size = sizeof cookie;
    if (listen(probe.get(), 0) != 0 || getsockname(probe.get(), any, &size) != 0 ||
        getsockopt(probe.get(), SOL_SOCKET, SO_COOKIE, &cookie, &cookie_size) != 0) {
        return false;
    }
    inet_diag_msg listener{};
    listener.idiag_family = AF_INET;
    listener.id.idiag_src[0] = address.sin_addr.s_addr;
    listener.id.idiag_sport = address.sin_port;
    listener.id.idiag_cookie[0] = static_cast<std::uint32_t>(cookie);
    listener.id.idiag_cookie[1] = static_cast<std::uint32_t>(cookie >> 32);
    return SocketDiagnostics().destroy(listener) == 0;
}

ConnectionTracker::ConnectionTracker() {
    if (is_permitted()) thread_ = std::thread([this] { run(); });
}

ConnectionTracker::~ConnectionTracker() {
    if (!thread_.joinable()) return;
    {
        const std::lock_guard lock(mutex_);
        ends_ = true;
    }
    changed_.notify_one();
    thread_.join();
}

void ConnectionTracker::start(pid_t guard) {
    {
        const std::lock_guard lock(mutex_);
        table_.clear();
        guard_ = guard;
        ++phase_;
    }
    changed_.notify_one();
}

bool ConnectionTracker::drained() {
    const std::lock_guard lock(mutex_);
    guard_ = 0;
    ++phase_;
    if (table_.empty()) return true;
    const SocketDiagnostics kernel;
    std::erase_if(table_,
                  [&](const auto& entry) { return !kernel.has_unacknowledged_data(entry.second); });
    return table_.empty();
}

void ConnectionTracker::reset() {
    if (drained()) return;
    const std::lock_guard lock(mutex_);
    const SocketDiagnostics kernel;
    for (const auto& [inode, socket] : std::exchange(table_, {})) kernel.destroy(socket);
}

void ConnectionTracker::run() {
    pthread_setname_np(pthread_self(), "quorate-tcp");
    std::unique_lock lock(mutex_);
    while (true) {
        changed_.wait(lock, [&] { return ends_ || guard_ != 0; });
        if (ends_) return;
        const std::uint64_t phase = phase_;
        const pid_t guard = guard_;
        Table table = table_;
        lock.unlock();
        const Duration before = thread_cpu_time();
        table = scan(guard, std::move(table));
        const Duration cost = thread_cpu_time() - before;
        lock.lock();
        if (phase == phase_) table_.swap(table);
        changed_.wait_for(lock, std::max(scan_interval, pause_per_scan_time * cost),
                          [&] { return ends_ || phase != phase_; });
    }
}

/// Returns the TCP sockets that the guard's descendants have open. The result also keeps each
/// socket in `known` that has been closed but still holds unacknowledged data.
ConnectionTracker::Table ConnectionTracker::scan(pid_t guard, Table known) const {
    std::set<ino_t> open;
    finder_.for_each(guard, Duration::max(),
                     [&](const OpenSocket& socket) { open.insert(socket.inode); });
    if (open.empty() && known.empty()) return known;
    const SocketDiagnostics kernel;
    std::erase_if(known, [&](const auto& entry) {
        return !open.contains(entry.first) && !kernel.has_unacknowledged_data(entry.second);
    });
    // kernel.list() walks the kernel's whole socket table, so call it only if an open socket is not
    // yet in `known`.
    for (const std::uint8_t family : {AF_INET, AF_INET6}) {
        if (std::ranges::all_of(open, [&](ino_t inode) { return known.contains(inode); })) break;
        kernel.list(family, [&](const inet_diag_msg& socket) {
            if (open.contains(socket.idiag_inode) && !is_connected_to_itself(socket.id))
                known[socket.idiag_inode] = socket;
        });
    }
    return known;
}

}  // namespace quorate::apps
