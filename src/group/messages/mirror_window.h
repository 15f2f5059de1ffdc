// Limits the bytes of mirror blocks in flight to one peer by their delivery time, so that log
// entries and heartbeats do not wait behind them (docs/internals/replicas.md, Mirrors).
//
//   while (const std::size_t bytes = window.next_piece(now, remaining))
//       send(bytes, window.add(now, bytes));
//   window.acknowledge(now, number, delay);
//
// Unlike base::SendWindow, it serves an endless stream that must not lag on a good link: it begins
// open, keeps its size over pauses, and shrinks in one step. It is a plain value, without a clock.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/recycling.h"
#include "base/time.h"

namespace quorate::group {

class MirrorWindow {
public:
    /// Returns how many of a block's `remaining` bytes may be sent now, or 0 if the window is full.
    std::size_t next_piece(base::Nanos now, std::size_t remaining) const;
    /// Records a piece of `bytes`. Returns the number that the peer must acknowledge, or 0 if a
    /// later piece's acknowledgement will do. An empty piece, a *probe*, always gets a number.
    std::uint16_t add(base::Nanos now, std::size_t bytes);
    /// Frees the pieces up to `number`, and resizes the window so that a piece takes at most
    /// `delay` longer than the path's round trip. Ignores an unknown number.
    void acknowledge(base::Nanos now, std::uint16_t number, base::Nanos delay);

    /// Returns true until the first piece. That should be a probe, which measures the round trip.
    bool is_unused() const { return probes_ == 0; }
    /// Returns whether the link is idle, and the round trip rests on too few probes to exclude an
    /// outlier.
    bool wants_probe() const { return awaited_.empty() && probes_ < 8; }
    /// Return when the oldest and the newest piece that awaits an acknowledgement was sent, or
    /// `never` if there is none.
    base::Nanos oldest_sent_at() const {
        return awaited_.empty() ? base::never : awaited_.front().sent_at;
    }
    base::Nanos newest_sent_at() const {
        return awaited_.empty() ? base::never : awaited_.back().sent_at;
    }

private:
    struct Piece {
        std::uint16_t number = 0;
        std::size_t bytes = 0;      ///< including the unnumbered pieces directly before it
        std::size_t in_flight = 0;  ///< when it was sent, including itself
        base::Nanos sent_at{};
    };

    base::RecyclingVector<Piece> awaited_;  ///< the numbered pieces in flight, oldest first
    std::size_t unnumbered_ = 0;            ///< the bytes sent since the last numbered piece
    std::size_t in_flight_ = 0;             ///< `unnumbered_` plus the bytes of `awaited_`
    std::size_t size_ = 128 << 10;
    base::Nanos round_trip_ = base::never;       ///< the delivery time without a queue of blocks
    base::Nanos delivered_at_ = base::long_ago;  ///< when data was last acknowledged
    std::uint64_t probes_ = 0;
    std::uint16_t last_number_ = 0;
};

}  // namespace quorate::group
