// Keeps a channel's ordered frames until the peer acknowledges them or discard() drops them, and
// tracks which of them were passed to TCP.
//
// Invariant: before a frame is passed to TCP, every earlier frame has been passed to TCP,
// acknowledged or discarded. So when a frame arrives over TCP, the receiver can deliver it at once,
// without waiting for earlier frames to arrive by datagram.
#pragma once

#include <span>

#include "base/recycling.h"
#include "channel/carrier.h"

namespace quorate::channel {

class SendQueue {
public:
    Position acknowledged() const { return acknowledged_; }
    /// Returns the position of the first queued frame. It exceeds acknowledged() after discard().
    Position begin() const { return frames_.empty() ? end_ : frames_.front().position; }
    Position end() const { return end_; }
    /// Returns the end of the last frame that was passed to TCP.
    Position streamed() const { return streamed_; }
    bool is_all_streamed() const { return streamed_frames_ == frames_.size(); }
    /// Returns when the first frame in this queue was passed to TCP, or base::never if it was not.
    Nanos streaming_since() const;
    /// Returns the position up to which datagrams may carry the unacknowledged frames. This is the
    /// start of the first frame that was discarded, is longer than max_repaired_frame, or ends
    /// beyond receive_window. Returns end() if there is no such frame.
    Position repairable_end() const;
    /// Fills `into` with the queued bytes that start at `position`.
    void read(Position position, std::span<char> into) const;

    void push(base::OutgoingFrame frame);
    void acknowledge(Position position);
    /// Passes to TCP each queued frame that has not been passed yet.
    void stream_all(Carrier& carrier, Nanos now);
    /// Drops all frames without waiting for their acknowledgement, leaving their delivery to TCP
    /// alone. The caller must have called stream_all().
    void discard();
    /// Returns the position of the next frame that will be passed to TCP. From then on,
    /// stream_all() assumes that the peer knows this position, so the caller must send it with
    /// Carrier::stream_marker().
    Position take_marker();
    /// Prepares to resend all queued frames on a new connection. `unsent` holds the frames that the
    /// old connection accepted but never wrote to its socket. This function uses them to recover
    /// unacknowledged frames that discard() has dropped.
    void rewind(std::span<base::OutgoingFrame> unsent);

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    struct Kept {
        base::OutgoingFrame frame;
        Position position = 0;
        Nanos streamed_at{};
        Position end() const { return position + length_bytes + frame.size(); }
    };

    base::RecyclingDeque<Kept> frames_;
    std::size_t streamed_frames_ = 0;  ///< how many of frames_ were passed to TCP
    Position acknowledged_ = 0;
    Position streamed_ = 0;
    Position end_ = 0;
};

}  // namespace quorate::channel
