// Limits the unacknowledged bytes of a bulk transfer by their delivery time, so that heartbeats and
// commits do not wait behind them in the network's queues (docs/internals/transfers.md).
//
//   while (const std::size_t bytes = window.next_piece(now, limits)) {
//       send(offset, bytes);
//       window.sent(now, offset += bytes, bytes);
//   }
//   window.acknowledge(now, received, limits);
//
// A *position* is any number that grows with each piece, such as a byte offset or a log index. The
// window never asks for a retransmission. It is a plain value, without a clock of its own.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/recycling.h"
#include "base/time.h"

namespace quorate::base {

/// Returns the queueing delay that a transfer may cause in a group with this election_min. A lease
/// survives a round trip of about two thirds of election_min.
constexpr Nanos transfer_delay(Nanos election_min) {
    return election_min / 5;
}

/// Returns how long a sender waits for progress before it repeats data whose loss it cannot detect
/// otherwise. `delivery_time` is the time that it has observed for such data.
constexpr Nanos retry_timeout(Nanos least, Nanos delivery_time) {
    return std::max(least, 4 * delivery_time);
}

class SendWindow {
public:
    /// The smallest window, and so the smallest piece unless the limits are lower.
    static constexpr std::size_t smallest_piece_bytes = 512;

    struct Limits {
        Nanos delay{};  ///< how much longer than the fastest piece a piece may take
        std::size_t max_piece_bytes = 0;
        std::size_t max_bytes = 0;  ///< in flight; one piece may exceed it
        std::size_t copies = 1;     ///< how often each piece crosses the sender's link
        /// The path's round trip without a transfer, if it is known. Otherwise the fastest piece
        /// stands for it, although that piece may itself have waited in a queue.
        Nanos round_trip = never;
    };

    /// Returns the size of the next piece, or 0 while the window is full. After a second without
    /// data in flight, a new transfer begins with a small window, because the link may have
    /// changed.
    std::size_t next_piece(Nanos now, const Limits& limits);
    /// Records a piece of `bytes` that ends at `position`.
    void sent(Nanos now, std::uint64_t position, std::size_t bytes);
    /// Records that all pieces up to `position` have arrived, and resizes the window.
    void acknowledge(Nanos now, std::uint64_t position, const Limits& limits);
    /// Forgets the pieces in flight and restarts the statistics, but keeps the window's size.
    void clear();

    /// Returns when the oldest piece in flight was sent, or `never` if there is none.
    Nanos oldest_sent_at() const { return pieces_.empty() ? never : pieces_.front().sent_at; }
    /// Returns how long the last acknowledged piece took, or 0 if there is none.
    Nanos delivery_time() const { return delivery_time_; }
    std::uint64_t delivered_bytes() const { return delivered_bytes_; }
    /// Returns the mean rate of this transfer.
    double bytes_per_second(Nanos now) const;

private:
    struct Piece {
        std::uint64_t position = 0;
        std::size_t bytes = 0;
        std::size_t in_flight = 0;  ///< when it was sent, including itself
        Nanos sent_at{};
    };

    RecyclingVector<Piece> pieces_;  ///< in flight, oldest first
    std::size_t in_flight_ = 0;      ///< the sum of the bytes of `pieces_`
    std::size_t size_ = 0;
    /// The most bytes in flight that have arrived in time. The window keeps an eighth of them, so
    /// that a delay with another cause cannot starve the transfer.
    std::size_t proven_ = 0;
    Nanos least_delivery_time_ = never;
    Nanos delivery_time_{};
    Nanos began_at_{};
    Nanos used_at_ = long_ago;  ///< the time of the last sent() or acknowledged piece
    std::uint64_t delivered_bytes_ = 0;
};

}  // namespace quorate::base
