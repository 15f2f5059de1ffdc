// Opens one TCP connection to a member to test whether the member is reachable and whether a
// full-size packet gets through.
//
//   TestConnection call(addresses, now);
//   while (!call.is_over()) { … some ms later:  call.advance(now); }
//
// The listening side sends its ZMTP greeting first (zmtp.h). TestConnection replies with one
// full-size segment: a greeting that names a mechanism that no member supports. The remote kernel
// acknowledges the segment, and the member closes the connection without logging or counting it,
// regardless of its keys and protocol level. No data is sent to a program that sends no greeting.
//
// Not thread-safe. No call blocks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "net/addresses/address.h"

namespace quorate::net {

/// The outcome of sending a test packet or query.
enum class DeliveryStatus : std::uint8_t { untried, under_way, arrived, lost };

class TestConnection {
public:
    enum class Answer : std::uint8_t {
        none_yet,
        silence,
        refused,
        unreachable,  ///< error() returns the reason
        no_greeting,  ///< the connection was accepted, but no ZMTP greeting arrived
        greeted,
    };
    /// The timeout of each step. It is long enough for TCP to retransmit lost packets.
    static constexpr base::Nanos step_timeout = std::chrono::seconds(2);

    /// Dials all addresses at once, and keeps the first connection that succeeds.
    TestConnection(const std::vector<SocketAddress>& addresses, base::Nanos now);

    void advance(base::Nanos now);
    bool is_over() const {
        return answer_ != Answer::none_yet && packet_ != DeliveryStatus::under_way;
    }
    Answer answer() const { return answer_; }
    /// Returns the errno value of a failed connection attempt, or 0 if none has failed. If several
    /// have failed, ECONNREFUSED takes precedence.
    int error() const { return error_; }
    DeliveryStatus long_packet() const { return packet_; }
    /// Returns whether the member uses CURVE, or nullopt if that part of its greeting was not
    /// received.
    std::optional<bool> has_keys() const;

private:
    void await_connection(base::Nanos now);
    void await_greeting(base::Nanos now);
    void send_long_packet(base::Nanos now);
    void await_acknowledgement(base::Nanos now);

    std::vector<Fd> dials_;
    Fd socket_;  ///< the established connection
    base::Nanos due_;
    Answer answer_ = Answer::none_yet;
    int error_ = 0;
    std::string greeting_;
    DeliveryStatus packet_ = DeliveryStatus::untried;
    int sent_ = 0;  ///< the size of the test packet, in bytes
};

}  // namespace quorate::net
