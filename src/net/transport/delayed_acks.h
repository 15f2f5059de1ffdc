// Halves the number of TCP acknowledgements that a busy incoming connection sends.
//
// A connection carries frames in one direction only, so ACKs cannot piggyback on data, and Linux
// sends an ACK from every recv(). That costs as much as sending a frame, and delays the handling of
// the frame. With TCP_QUICKACK off, Linux acknowledges every second segment. This class turns the
// option back on when the connection is no longer busy. Linux does so by itself only after about 40
// ms without traffic, and the heartbeats of the `rt` timing profile are more frequent than that.
//
// Not thread-safe. Never blocks.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <chrono>
#include <utility>

#include "base/time.h"
#include "io/monotonic_clock.h"

namespace quorate::net {

class DelayedAcks {
public:
    /// A connection is busy if it is read `busy_reads` times within `busy_within`. The heartbeats
    /// of every timing profile are slower. Delaying their ACKs would inflate the sender's estimate
    /// of the round-trip time.
    static constexpr int busy_reads = 64;
    static constexpr base::Nanos busy_within = std::chrono::milliseconds(64);

    /// Counts a read and switches TCP_QUICKACK if needed. Call this after each successful recv().
    void note_read(int socket) {
        if (++reads_ < busy_reads) return;
        reads_ = 0;
        const base::Nanos now = io::read_monotonic();
        const bool busy = now < std::exchange(since_, now) + busy_within;
        if (!std::exchange(delayed_, busy) && !busy) return;
        const int quick = busy ? 0 : 1;
        setsockopt(socket, IPPROTO_TCP, TCP_QUICKACK, &quick, sizeof quick);
    }

private:
    int reads_ = 0;
    bool delayed_ = false;
    base::Nanos since_ = base::long_ago;  ///< when the current count of reads began
};

}  // namespace quorate::net
