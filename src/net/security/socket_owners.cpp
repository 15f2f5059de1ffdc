#include "net/security/socket_owners.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <limits>
#include <sstream>
#include <string>

#include "net/addresses/address.h"
#include "support/hex.h"

namespace quorate::net {

namespace {

/// One end of a connection. An IPv4 address fills only the first word, also if the socket has it
/// as ::ffff:a.b.c.d.
struct SocketEnd {
    bool is_v6 = false;
    std::array<std::uint32_t, 4> words = {};  ///< in network byte order
    std::uint16_t port = 0;
    std::uint32_t scope = 0;
};

SocketEnd socket_end_at(const SocketAddress& address) {
    SocketEnd end{.port = address.port()};
    if (address.family() == AF_INET) {
        end.words[0] = address.v4().sin_addr.s_addr;
        return end;
    }
    std::memcpy(end.words.data(), &address.v6().sin6_addr, sizeof end.words);
    end.is_v6 = !IN6_IS_ADDR_V4MAPPED(&address.v6().sin6_addr);
    end.scope = address.v6().sin6_scope_id;
    if (!end.is_v6) end.words = {end.words[3]};
    return end;
}

/// A socket that no process holds has no inode, and the kernel may report it as root's.
SocketOwner owner_of_entry(uid_t user, std::uint64_t inode) {
    return inode != 0 ? SocketOwner{SocketOwner::Kind::account, user} : SocketOwner{};
}

SocketOwner query_sock_diag(const SocketEnd& local, const SocketEnd& remote) {
    struct {
        nlmsghdr header;
        inet_diag_req_v2 body;
    } request{};
    request.header = {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0};
    request.body.sdiag_family = local.is_v6 ? AF_INET6 : AF_INET;
    request.body.sdiag_protocol = IPPROTO_TCP;
    inet_diag_sockid& id = request.body.id;
    id.idiag_sport = htons(local.port);
    id.idiag_dport = htons(remote.port);
    std::memcpy(id.idiag_src, local.words.data(), sizeof id.idiag_src);
    std::memcpy(id.idiag_dst, remote.words.data(), sizeof id.idiag_dst);
    id.idiag_if = local.scope;
    id.idiag_cookie[0] = id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;

    const Fd kernel(
        [] { return socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG); });
    if (!kernel || send(kernel.get(), &request, sizeof request, 0) < 0) return {};
    struct {
        nlmsghdr header;
        union {
            inet_diag_msg found;
            int error;
        };
    } reply{};
    // The kernel has queued the reply by the time send() returns.
    if (recv(kernel.get(), &reply, sizeof reply, MSG_DONTWAIT) < 0) return {};
    if (reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
        return reply.error == -ENOENT ? SocketOwner{SocketOwner::Kind::absent} : SocketOwner{};
    // Without such a connection, the kernel returns a socket that listens on the port.
    if (reply.found.id.idiag_dport != id.idiag_dport) return {SocketOwner::Kind::absent};
    return owner_of_entry(reply.found.idiag_uid, reply.found.idiag_inode);
}

/// Returns `end` as /proc/net/tcp prints it, or as /proc/net/tcp6 does if `as_v6`.
std::string format_for_proc(SocketEnd end, bool as_v6) {
    if (as_v6 && !end.is_v6) end.words = {0, 0, htonl(0xffff), end.words[0]};
    std::string text;
    for (std::size_t i = 0; i < (as_v6 ? end.words.size() : 1); ++i)
        support::append_hex(text, end.words.at(i), 8, support::upper_case_hex);
    support::append_hex(text += ':', end.port, 4, support::upper_case_hex);
    return text;
}

SocketOwner search_proc(const SocketEnd& local, const SocketEnd& remote) {
    for (const bool as_v6 : {false, true}) {
        if (local.is_v6 && !as_v6) continue;
        std::ifstream table(as_v6 ? "/proc/thread-self/net/tcp6" : "/proc/thread-self/net/tcp");
        if (!table && errno != ENOENT) return {};
        const std::string ends =
            ": " + format_for_proc(local, as_v6) + ' ' + format_for_proc(remote, as_v6);
        for (std::string line; std::getline(table, line);) {
            const std::size_t at = line.find(ends);
            if (at == std::string::npos) continue;
            std::istringstream fields(line.substr(at + ends.size()));
            std::string skipped;
            uid_t user = 0;
            std::uint64_t inode = 0;
            // The columns are the state, queues, timer, retransmissions, user, probes and inode.
            fields >> skipped >> skipped >> skipped >> skipped >> user >> skipped >> inode;
            return owner_of_entry(user, inode);
        }
    }
    return {SocketOwner::Kind::absent};
}

SocketOwner look_up_owner(OwnerLookup lookup, const SocketEnd& local, const SocketEnd& remote) {
    return lookup == OwnerLookup::proc ? search_proc(local, remote)
                                       : query_sock_diag(local, remote);
}

bool is_established(int socket) {
    return get_socket_option<tcp_info>(socket, IPPROTO_TCP, TCP_INFO).tcpi_state == TCP_ESTABLISHED;
}

/// Returns whether this process runs as the user to which its namespace maps all foreign accounts.
bool is_overflow_user() {
    constexpr uid_t overflow_user = 65534;
    if (geteuid() != overflow_user) return false;
    std::ifstream map("/proc/self/uid_map");
    std::uint64_t count = 0;
    map >> count >> count >> count;
    return map.is_open() && count != std::numeric_limits<uid_t>::max();
}

}  // namespace

std::optional<OwnerLookup> choose_owner_lookup(int listener) {
    const auto address = local_address(listener);
    if (!address) return std::nullopt;
    if (is_overflow_user()) return OwnerLookup::none;
    const SocketEnd local = socket_end_at(*address);
    for (const OwnerLookup lookup : {OwnerLookup::sock_diag, OwnerLookup::proc}) {
        errno = 0;
        if (look_up_owner(lookup, local, {.is_v6 = local.is_v6}).kind == SocketOwner::Kind::account)
            return lookup;
        if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS)
            return std::nullopt;
    }
    return OwnerLookup::none;
}

SocketOwner find_peer_owner(int socket, OwnerLookup lookup) {
    const auto here = local_address(socket);
    const auto there = remote_address(socket);
    if (!here || !there) return {};
    const SocketOwner owner = look_up_owner(lookup, socket_end_at(*there), socket_end_at(*here));
    // A peer that has just reset the connection is missing from the kernel's table too.
    if (owner.kind == SocketOwner::Kind::absent && !is_established(socket)) return {};
    return owner;
}

}  // namespace quorate::net
