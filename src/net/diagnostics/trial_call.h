// One TCP connection to a member, which shows whether TCP gets there, and whether a packet of full
// size does.
//
//   TrialCall call(addresses, now);
//   while (!call.is_over()) { … some ms later:  call.go_on(now); }
//
// Whoever listens greets first (zmtp.h). The call answers with one segment of full size: a greeting
// that names no mechanism that a member has. The other host's kernel acknowledges it, and the
// member hangs up without a notice or a count, whatever its keys and its level. Nothing is sent to
// a program that doesn't greet.
//
// One thread; no call blocks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "net/addresses/address.h"

namespace quorate::net {

/// What became of something that was sent.
enum class Passage : std::uint8_t { untried, under_way, arrived, lost };

class TrialCall {
public:
    enum class Answer : std::uint8_t {
        none_yet,
        silence,
        refused,
        unreachable,  ///< error() says why
        no_greeting,  ///< somebody's kernel took the call, and no member did
        greeted,
    };
    /// For each step. Lost packets are sent again within it.
    static constexpr base::Nanos patience = std::chrono::seconds(2);

    /// Dials all addresses, and goes on with the first that takes the call.
    TrialCall(const std::vector<SocketAddress>& addresses, base::Nanos now);

    void go_on(base::Nanos now);
    bool is_over() const { return answer_ != Answer::none_yet && packet_ != Passage::under_way; }
    Answer answer() const { return answer_; }
    /// As errno has it.
    int error() const { return error_; }
    Passage long_packet() const { return packet_; }
    /// Whether the member speaks CURVE; nothing: its greeting has not said.
    std::optional<bool> has_keys() const;

private:
    void await_connection(base::Nanos now);
    void await_greeting(base::Nanos now);
    void send_long_packet(base::Nanos now);
    void await_acknowledgement(base::Nanos now);

    std::vector<Fd> dials_;
    Fd socket_;  ///< the one that was taken
    base::Nanos due_;
    Answer answer_ = Answer::none_yet;
    int error_ = 0;
    std::string greeting_;
    Passage packet_ = Passage::untried;
    int sent_ = 0;  ///< bytes
};

}  // namespace quorate::net
