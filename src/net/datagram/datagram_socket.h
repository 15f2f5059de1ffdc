// Opens, reads and writes the UDP socket on a member's port. Not thread-safe. No call blocks.
#pragma once

#include <sys/socket.h>

#include <array>
#include <memory>
#include <span>
#include <vector>

#include "base/time.h"
#include "net/addresses/address.h"
#include "net/datagram/datagram_key.h"
#include "quorate/result.h"

namespace quorate::net {

/// The UDP sockets on one port, one for each group that shares it. The sender of a datagram puts
/// the index of the receiving group's socket into the first byte (DatagramKey::id). The kernel uses
/// that byte to select the socket. Each group's worker thread thus reads its own socket, and never
/// waits for another group's thread.
class DatagramPort {
public:
    struct Slot {
        std::shared_ptr<const Fd> socket;
        std::uint8_t index = 0;
    };
    /// Returns a UDP socket for one group, bound to the address and port of the TCP socket
    /// `listener`. Reuses an unused socket if there is one. Fails with cannot_bind.
    Result<Slot> take_slot(int listener);

private:
    /// Indexed by Slot::index. An unused socket stays open, because closing it would make the
    /// kernel renumber the port's other sockets.
    std::vector<std::shared_ptr<const Fd>> sockets_;
};

class DatagramSocket {
public:
    static constexpr std::size_t batch = 16;

    /// With an empty `slot`, the object sends and receives nothing.
    DatagramSocket(DatagramPort::Slot slot, std::uint8_t dscp);
    DatagramSocket(const DatagramSocket&) = delete;
    DatagramSocket& operator=(const DatagramSocket&) = delete;

    int fd() const { return slot_.socket ? slot_.socket->get() : -1; }
    std::uint8_t index() const { return slot_.index; }
    /// Queues a datagram, which is sent by the next flush() or earlier. `source` is the source
    /// address; if it is null, the kernel chooses one.
    ///
    /// Set `is_reachable` if `to` is known to respond. The datagram is then sent with MSG_CONFIRM,
    /// which keeps the kernel's ARP entry valid, so that lost ARP probes cannot interrupt traffic.
    void send(const SocketAddress& to, std::string_view datagram, bool is_reachable,
              base::Nanos now, const SocketAddress* source = nullptr);
    /// Sends the queued datagrams. One that fails is dropped, and counted in send_errors().
    void flush(base::Nanos now);
    std::uint64_t send_errors() const { return send_errors_; }
    /// Returns up to `batch` datagrams, which are valid until the next call.
    std::span<const std::span<char>> receive();

private:
    struct Batch {
        Batch();
        Batch(const Batch&) = delete;
        Batch& operator=(const Batch&) = delete;
        std::array<std::array<char, max_datagram_bytes>, batch> buffers = {};
        std::array<iovec, batch> vectors = {};
        std::array<mmsghdr, batch> headers = {};
    };
    /// Sends the queued datagram with index `at` through a spare socket (`overflow_`). Call it when
    /// the main socket's send buffer is full. Returns false on failure.
    bool send_by_overflow(std::size_t at, base::Nanos now);

    const DatagramPort::Slot slot_;
    const std::uint8_t dscp_;
    Fd overflow_;
    base::Nanos replace_overflow_at_ = base::long_ago;
    Batch outgoing_;
    std::array<SocketAddress, batch> receivers_;
    alignas(cmsghdr)
        std::array<std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))>, batch> controls_ = {};
    std::uint64_t send_errors_ = 0;
    unsigned queued_ = 0;
    int queued_flags_ = 0;
    Batch incoming_;
    std::array<std::span<char>, batch> received_;
};

}  // namespace quorate::net
