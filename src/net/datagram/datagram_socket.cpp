#include "net/datagram/datagram_socket.h"

#include <linux/filter.h>

#include <cerrno>
#include <cstring>

namespace quorate::net {

namespace {

/// The requested socket buffer size. The kernel caps it at net.core.rmem_max and wmem_max.
constexpr int datagram_buffer_bytes = 1 << 20;
constexpr base::Nanos overflow_socket_life = std::chrono::milliseconds(10);

/// Stores `info` as the only control message of `header`, whose `msg_control` must be large enough.
template <class Info>
void set_packet_info(msghdr& header, int level, int type, const Info& info) {
    header.msg_controllen = CMSG_SPACE(sizeof info);
    auto* const message = static_cast<cmsghdr*>(header.msg_control);
    message->cmsg_level = level;
    message->cmsg_type = type;
    message->cmsg_len = CMSG_LEN(sizeof info);
    std::memcpy(CMSG_DATA(message), &info, sizeof info);
}

/// Makes the kernel use a datagram's first byte as the index of the SO_REUSEPORT socket that
/// receives it. Returns false on failure. Needs Linux 4.5, but no privilege.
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
    Fd socket = open_socket(address.family(), SOCK_DGRAM);
    if (!socket) return failure(std::strerror(errno));
    if (address.family() == AF_INET6) set_socket_option(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, 0);
    set_socket_option(socket.get(), SOL_SOCKET, SO_RCVBUF, datagram_buffer_bytes);
    set_socket_option(socket.get(), SOL_SOCKET, SO_SNDBUF, datagram_buffer_bytes);
    // Set SO_REUSEPORT only when adding a second or later socket. The first bind() thus fails if
    // another program uses the port, instead of taking some of that program's datagrams.
    if (index > 0) {
        set_socket_option(sockets_.front()->get(), SOL_SOCKET, SO_REUSEPORT, 1);
        set_socket_option(socket.get(), SOL_SOCKET, SO_REUSEPORT, 1);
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
}

DatagramSocket::Batch::Batch() {
    for (std::size_t i = 0; i < batch; ++i) {
        vectors[i] = {buffers[i].data(), buffers[i].size()};
        headers[i].msg_hdr.msg_iov = &vectors[i];
        headers[i].msg_hdr.msg_iovlen = 1;
    }
}

void DatagramSocket::send(const SocketAddress& to, std::string_view datagram, bool is_reachable,
                          base::Nanos now, const SocketAddress* source) {
    if (!slot_.socket) return;
    const int flags = MSG_DONTWAIT | (is_reachable ? MSG_CONFIRM : 0);
    if (queued_ == batch || flags != queued_flags_) flush(now);
    queued_flags_ = flags;
    receivers_[queued_] = to;
    msghdr& header = outgoing_.headers[queued_].msg_hdr;
    header.msg_name = &receivers_[queued_].storage;
    header.msg_namelen = to.length;
    header.msg_control = controls_[queued_].data();
    header.msg_controllen = 0;
    if (source != nullptr && source->family() == to.family()) {
        to.family() == AF_INET
            ? set_packet_info(header, IPPROTO_IP, IP_PKTINFO,
                              in_pktinfo{0, source->v4().sin_addr, {}})
            : set_packet_info(header, IPPROTO_IPV6, IPV6_PKTINFO,
                              in6_pktinfo{source->v6().sin6_addr, source->v6().sin6_scope_id});
    }
    header.msg_iov->iov_len = datagram.copy(outgoing_.buffers[queued_].data(), max_datagram_bytes);
    ++queued_;
}

void DatagramSocket::flush(base::Nanos now) {
    for (unsigned at = 0; at < queued_;) {
        const int sent = sendmmsg(fd(), &outgoing_.headers[at], queued_ - at, queued_flags_);
        if (sent < 0 && (errno != EAGAIN || !send_by_overflow(at, now))) ++send_errors_;
        at += sent > 0 ? static_cast<unsigned>(sent) : 1;
    }
    queued_ = 0;
}

bool DatagramSocket::send_by_overflow(std::size_t at, base::Nanos now) {
    const auto try_send = [&] {
        return sendmsg(overflow_.get(), &outgoing_.headers[at].msg_hdr, queued_flags_) >= 0;
    };
    // The kernel holds datagrams to an unreachable host for seconds while it waits for an ARP
    // reply. They fill the socket's send buffer, which blocks datagrams to reachable hosts. So use
    // a second socket, and replace it when it fills too.
    if (overflow_ && try_send()) return true;
    if (errno != EAGAIN || now < replace_overflow_at_) return false;
    replace_overflow_at_ = now + overflow_socket_life;
    overflow_ = open_socket(local_address(fd()).value_or(receivers_[at]).family(), SOCK_DGRAM);
    if (!overflow_) return false;
    set_dscp(overflow_.get(), dscp_);
    return try_send();
}

std::span<const std::span<char>> DatagramSocket::receive() {
    const int count = recvmmsg(fd(), incoming_.headers.data(), batch, MSG_DONTWAIT, nullptr);
    const auto all = std::span(received_).first(count < 0 ? 0 : static_cast<std::size_t>(count));
    for (std::size_t i = 0; i < all.size(); ++i) {
        const bool is_truncated = (incoming_.headers[i].msg_hdr.msg_flags & MSG_TRUNC) != 0;
        all[i] =
            std::span(incoming_.buffers[i]).first(is_truncated ? 0 : incoming_.headers[i].msg_len);
    }
    return all;
}

}  // namespace quorate::net
