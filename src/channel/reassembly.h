// Merges the bytes from datagrams with the frames from TCP, and delivers each frame once, in order.
#pragma once

#include "base/recycling.h"
#include "channel/carrier.h"

namespace quorate::channel {

class Reassembly {
public:
    Position delivered() const { return delivered_; }

    /// Adds the data of a packet. Returns false, and stores nothing, if the data starts beyond
    /// receive_window, or if it is out of order and the buffer for such data is full.
    bool add_bytes(Position position, std::string_view bytes, Carrier& carrier);
    /// Delivers a frame that arrived over TCP, unless it is a duplicate. There is no need to wait
    /// for missing datagrams: before sending this frame, the sender also sent all earlier
    /// unacknowledged frames over TCP.
    void add_frame(Position position, Payload frame, Carrier& carrier);
    /// Stops waiting for the frames before `position`, which the sender no longer has. If they
    /// still arrive on an older TCP connection, they are delivered, possibly after later frames.
    void skip_to(Position position, Carrier& carrier);

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    Position contiguous_end() const { return delivered_ + partial_.size(); }
    void append(Position position, std::string_view bytes);
    void advance_to(Position position);
    void deliver_complete_frames(Carrier& carrier);

    Position delivered_ = 0;
    base::RecyclingString partial_;                ///< the bytes from delivered_ to the first gap
    base::RecyclingMap<Position, Payload> early_;  ///< out-of-order bytes, by position
    Position skipped_begin_ = 0;
    Position skipped_end_ = 0;
};

}  // namespace quorate::channel
