// Chooses how much data a packet carries, and detects a path that silently drops long packets (RFC
// 8899, section 4.3).
#pragma once

#include <algorithm>

#include "base/time.h"
#include "channel/packet.h"

namespace quorate::channel {

class PacketSize {
public:
    /// With all headers, this much data fits into the 576 bytes that every IPv4 host accepts.
    static constexpr std::size_t base_data = 576 - 28 - datagram_overhead - max_header_bytes;
    /// The TCP segment size that fits into the same 576 bytes (RFC 9293, section 3.7.1).
    static constexpr std::size_t base_segment = 536;

    void set_limit(std::size_t packet_bytes) {
        full_data_ =
            std::clamp(packet_bytes, 2 * max_header_bytes, max_packet_bytes) - max_header_bytes;
    }
    /// Returns the most data that a packet may carry now.
    std::size_t data_bytes(base::Nanos now) const {
        return has_black_hole(now) ? base_data : full_data_;
    }
    /// Returns whether the path seems to drop full-size packets silently (an MTU black hole).
    bool has_black_hole(base::Nanos now) const {
        return now < reduced_until_ && full_data_ > base_data;
    }
    /// Like has_black_hole(), but returns false if short packets have recently been lost too.
    /// Random loss or overload is then the likelier cause.
    bool loses_only_long_packets(base::Nanos now) const {
        return has_black_hole(now) && now >= short_lost_at_ + std::chrono::seconds(5);
    }

    /// Reports that a packet with this much data was lost, although a later packet has arrived.
    void note_loss(std::size_t data, base::Nanos now) {
        if (data <= base_data) {
            short_lost_at_ = now;
            return;
        }
        shortest_lost_ = losses_ == 0 ? data : std::min(shortest_lost_, data);
        if (++losses_ < max_losses) return;
        reduced_until_ = now + std::chrono::seconds(15);
    }
    void note_arrival(std::size_t data) {
        if (data >= shortest_lost_) forget_losses();
    }
    void forget_losses() {
        losses_ = 0;
        reduced_until_ = base::long_ago;
    }

private:
    static constexpr std::size_t max_losses = 3;  ///< the RFC's MAX_PROBES

    std::size_t full_data_ = max_packet_bytes - max_header_bytes;
    /// The number of long packets (more data than base_data) that were lost. At max_losses, the
    /// path counts as a black hole. The count is reset when a packet arrives that is at least as
    /// long as one of the lost ones.
    std::size_t losses_ = 0;
    std::size_t shortest_lost_ = 0;
    base::Nanos reduced_until_ = base::long_ago;
    base::Nanos short_lost_at_ = base::long_ago;
};

}  // namespace quorate::channel
