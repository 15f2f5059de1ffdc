// Defines the interface through which a Channel reaches sockets or a simulated network.
#pragma once

#include <string_view>

#include "base/outgoing_frame.h"
#include "base/time.h"
#include "channel/packet.h"

namespace quorate::channel {

using base::Nanos;

/// The callbacks through which a Channel sends and delivers data. Channel is not reentrant, so a
/// callback may call only the const functions of its Channel.
class Carrier {
public:
    virtual ~Carrier() = default;
    /// Queues a frame on the TCP link. Its position follows that of the previous frame.
    virtual void stream(base::OutgoingFrame frame) = 0;
    /// Queues a marker on the TCP link: a control frame that gives the next frame's Position.
    virtual void stream_marker(Position position) = 0;
    /// Sends one datagram to the peer's endpoint with the index `path`. It may be lost.
    virtual void send_packet(std::size_t path, std::string_view packet) = 0;
    /// Delivers a frame received from the peer to the layer above the channel.
    virtual void deliver(Payload frame) = 0;
    /// Reports that the peer responds again after an outage that lasted for `silence`.
    virtual void restored(Nanos silence) = 0;
};

}  // namespace quorate::channel
