#include "net/datagram/datagram_socket.h"

#include <linux/filter.h>

#include <cerrno>
#include <cstring>

namespace quorate::net {

namespace {

/// The kernel lowers this to net.core.rmem_max and wmem_max.
constexpr int datagram_buffer_bytes = 1 << 20;
constexpr base::Nanos overflow_socket_life = std::chrono::milliseconds(10);

Fd open_udp_socket(int family) {
    return Fd([&] { return socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0); });
}

void set_udp_option(const Fd& socket, int level, int option, int value) {
    setsockopt(socket.get(), level, option, &value, sizeof value);
}

/// Needs Linux 4.5, but no privilege.
bool steer_by_first_byte(const Fd& socket) {
    sock_filter code[] = {{BPF_LD | BPF_B | BPF_ABS, 0, 0, 0}, {BPF_RET | BPF_A, 0, 0, 0}};
    const sock_fprog program{2, code};
    return setsockopt(socket.get(), SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF, &program,
                      sizeof program) == 0;
}

}  // namespace

Result<DatagramPort::Slot> DatagramPort::take_slot(int listener) {
    std::size_t index = 0;
    while (index < sockets_.size() && sockets_[index].use_count() > 1) ++index;
    if (index < sockets_.size()) return Slot{sockets_[index], static_cast<std::uint8_t>(index)};

    const SocketAddress address = local_address(listener).value_or(SocketAddress{});
    const auto failure = [&](const char* why) {
        return Error{ErrorCode::cannot_bind,
                     "cannot use UDP port " + std::to_string(address.port()) + ": " + why};
    };
    if (index > UINT8_MAX) return failure("more than 256 groups share it");
    Fd socket = open_udp_socket(address.family());
    if (!socket) return failure(std::strerror(errno));
    if (address.family() == AF_INET6) set_udp_option(socket, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    set_udp_option(socket, SOL_SOCKET, SO_RCVBUF, datagram_buffer_bytes);
    set_udp_option(socket, SOL_SOCKET, SO_SNDBUF, datagram_buffer_bytes);
    // The first socket binds exclusively, so that it never takes another program's datagrams.
    if (index > 0) {
        set_udp_option(*sockets_.front(), SOL_SOCKET, SO_REUSEPORT, 1);
        set_udp_option(socket, SOL_SOCKET, SO_REUSEPORT, 1);
    }
    if (bind(socket.get(), address.get(), address.length) != 0)
        return failure(std::strerror(errno));
    if (index > 0 && !steer_by_first_byte(socket))
        return failure("this kernel cannot share it between groups");
    sockets_.push_back(std::make_shared<const Fd>(std::move(socket)));
    return Slot{sockets_.back(), static_cast<std::uint8_t>(index)};
}

DatagramSocket::DatagramSocket(DatagramPort::Slot slot, std::uint8_t dscp)
    : slot_(std::move(slot)), dscp_(dscp) {
    if (slot_.socket) set_dscp(fd(), dscp_);
    for (std::size_t i = 0; i < batch; ++i) {
        vectors_[i] = {buffers_[i].data(), buffers_[i].size()};
        headers_[i].msg_hdr.msg_iov = &vectors_[i];
        headers_[i].msg_hdr.msg_iovlen = 1;
    }
}

void DatagramSocket::send(const SocketAddress& to, std::string_view datagram, bool is_reachable,
                          base::Nanos now) {
    const int flags = MSG_DONTWAIT | (is_reachable ? MSG_CONFIRM : 0);
    const auto is_full = [&](int socket) {
        return sendto(socket, datagram.data(), datagram.size(), flags, to.get(), to.length) < 0 &&
               errno == EAGAIN;
    };
    if (!slot_.socket || !is_full(fd())) return;
    // Datagrams for a dead network wait seconds for ARP, and occupy the socket's send buffer
    // meanwhile. They must not block the paths that work.
    if ((overflow_ && !is_full(overflow_.get())) || now < replace_overflow_at_) return;
    replace_overflow_at_ = now + overflow_socket_life;
    overflow_ = open_udp_socket(local_address(fd()).value_or(to).family());
    if (!overflow_) return;
    set_dscp(overflow_.get(), dscp_);
    is_full(overflow_.get());
}

std::span<const std::span<char>> DatagramSocket::receive() {
    const int count = recvmmsg(fd(), headers_.data(), batch, MSG_DONTWAIT, nullptr);
    const auto all = std::span(received_).first(count < 0 ? 0 : static_cast<std::size_t>(count));
    for (std::size_t i = 0; i < all.size(); ++i) {
        const bool is_truncated = (headers_[i].msg_hdr.msg_flags & MSG_TRUNC) != 0;
        all[i] = std::span(buffers_[i]).first(is_truncated ? 0 : headers_[i].msg_len);
    }
    return all;
}

}  // namespace quorate::net
