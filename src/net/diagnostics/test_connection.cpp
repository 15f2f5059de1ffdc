#include "net/diagnostics/test_connection.h"

#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <array>
#include <cerrno>

namespace quorate::net {

namespace {

/// A ZMTP greeting starts with a signature (0xff, eight bytes, 0x7f), followed by two version bytes
/// and the mechanism's name.
constexpr std::size_t signature_bytes = 10;
constexpr std::size_t named_mechanism_at = 12;
/// Bounds on the size of the test packet. The minimum exceeds any beacon datagram. The maximum
/// exceeds a jumbo frame, and caps the much larger segments of the loopback interface.
constexpr int shortest_long_packet = 1401;
constexpr int longest_long_packet = 16'000;

}  // namespace

TestConnection::TestConnection(const std::vector<SocketAddress>& addresses, base::Nanos now)
    : due_(now + step_timeout) {
    for (const SocketAddress& address : addresses) {
        Fd dial = open_socket(address.family(), SOCK_STREAM);
        if (dial &&
            (connect(dial.get(), address.get(), address.length) == 0 || errno == EINPROGRESS)) {
            dials_.push_back(std::move(dial));
        } else if (error_ != ECONNREFUSED) {
            error_ = errno;
        }
    }
}

void TestConnection::advance(base::Nanos now) {
    if (answer_ == Answer::none_yet && !socket_) await_connection(now);
    if (answer_ == Answer::none_yet && socket_) await_greeting(now);
    if (packet_ == DeliveryStatus::under_way) await_acknowledgement(now);
    if (is_over()) socket_ = Fd();
}

void TestConnection::await_connection(base::Nanos now) {
    std::vector<Fd> under_way;
    for (Fd& dial : dials_) {
        pollfd polled{dial.get(), POLLOUT, 0};
        if (poll(&polled, 1, 0) != 1) {
            under_way.push_back(std::move(dial));
            continue;
        }
        const int error = connect_error(dial.get());
        if (error == 0) {
            socket_ = std::move(dial);
        } else if (error_ != ECONNREFUSED) {
            error_ = error;
        }
    }
    dials_ = std::move(under_way);
    if (socket_) {
        due_ = now + step_timeout;
    } else if (dials_.empty()) {
        answer_ = error_ == ECONNREFUSED ? Answer::refused : Answer::unreachable;
    } else if (now >= due_) {
        answer_ = Answer::silence;
    } else {
        return;
    }
    dials_.clear();
}

void TestConnection::await_greeting(base::Nanos now) {
    std::array<char, 64> bytes{};
    const ssize_t got = recv(socket_.get(), bytes.data(), bytes.size(), 0);
    if (got > 0) greeting_.append(bytes.data(), static_cast<std::size_t>(got));
    if (greeting_.size() >= signature_bytes) {
        const bool zmtp = greeting_.front() == '\xff' && greeting_[signature_bytes - 1] == '\x7f';
        answer_ = zmtp ? Answer::greeted : Answer::no_greeting;
        if (zmtp) send_long_packet(now);
    } else if (got == 0 || (got < 0 && errno != EAGAIN) || now >= due_) {
        answer_ = Answer::no_greeting;
    }
}

std::optional<bool> TestConnection::has_keys() const {
    if (greeting_.size() <= named_mechanism_at) return std::nullopt;
    return greeting_[named_mechanism_at] == 'C';
}

void TestConnection::send_long_packet(base::Nanos now) {
    const int segment = get_socket_option<int>(socket_.get(), IPPROTO_TCP, TCP_MAXSEG);
    sent_ = std::clamp(segment, shortest_long_packet, longest_long_packet);
    using namespace std::string_literals;
    std::string packet = "\xff\0\0\0\0\0\0\0\1\x7f\3\0DOCTOR"s;
    packet.resize(static_cast<std::size_t>(sent_), '\0');
    if (send(socket_.get(), packet.data(), packet.size(), MSG_NOSIGNAL) != sent_) return;
    packet_ = DeliveryStatus::under_way;
    due_ = now + step_timeout;
}

/// Checks whether the test packet has arrived. TCP acknowledges in order, so any acknowledged byte
/// shows that the first segment got through. If a router reports that the segment is too large, the
/// kernel resends it in smaller pieces, as it would for a member.
void TestConnection::await_acknowledgement(base::Nanos now) {
    int unacknowledged = sent_;
    ioctl(socket_.get(), SIOCOUTQ, &unacknowledged);
    pollfd reset{socket_.get(), 0, 0};
    if (unacknowledged < sent_) {
        packet_ = DeliveryStatus::arrived;
    } else if (poll(&reset, 1, 0) == 1) {
        packet_ = DeliveryStatus::untried;
    } else if (now >= due_) {
        packet_ = DeliveryStatus::lost;
    }
}

}  // namespace quorate::net
