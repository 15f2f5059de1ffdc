// Limits a channel's datagrams. The window bounds the data in flight, and shrinks under heavy loss.
// If that loss persists, the circuit breaker (RFC 8085, section 3.1.10) leaves all data to TCP
// for a time.
#pragma once

#include "channel/packet.h"
#include "channel/timers.h"

namespace quorate::channel {

class CongestionWindow {
public:
    static constexpr std::size_t full_size = 12 << 10;
    /// The most losses that one event counts as, so that a lost burst cannot trip the breaker.
    static constexpr int burst = 8;

    std::size_t in_flight() const { return in_flight_; }
    /// Returns whether more data may be sent. Under heavy loss, the window is one packet, plus one
    /// for each 15 ms of `round_trip`: a fixed size would starve a long link with random loss.
    bool has_room(Nanos round_trip, bool loss_is_random) const {
        const auto packets = static_cast<std::size_t>(round_trip / std::chrono::milliseconds(15));
        const bool is_reduced = excess_losses_ >= 3 && !loss_is_random;
        return in_flight_ < full_size && (!is_reduced || in_flight_ <= packets * max_packet_bytes);
    }
    void add(std::size_t data_bytes) { in_flight_ += max_header_bytes + data_bytes; }
    void remove(std::size_t data_bytes) { in_flight_ -= max_header_bytes + data_bytes; }

    void note_delivery() { excess_losses_ = std::max(excess_losses_ - 2, 0); }
    /// Returns true if the loss rate has stayed above two thirds. Random loss of 50% does so about
    /// once in 10^8 packets.
    bool note_losses(int count) {
        excess_losses_ += std::min(count, burst);
        return excess_losses_ >= 40;
    }

private:
    std::size_t in_flight_ = 0;  ///< in bytes, including headers
    int excess_losses_ = 0;      ///< each loss adds 1, and each delivery subtracts 2
};

class Breaker {
public:
    bool is_open(Nanos now) const { return now < closes_at_; }
    /// Opens the breaker for `least_time`. That time doubles, up to 64 s, with each trip that comes
    /// within 64 s of the breaker's closing.
    void trip(Nanos now, Nanos least_time = std::chrono::seconds(2)) {
        constexpr Nanos longest = std::chrono::seconds(64);
        open_for_ =
            std::clamp(now < closes_at_ + longest ? 2 * open_for_ : Nanos{}, least_time, longest);
        closes_at_ = now + open_for_;
    }

private:
    Nanos open_for_{};
    Nanos closes_at_ = base::long_ago;
};

}  // namespace quorate::channel
