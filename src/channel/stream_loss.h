// Estimates a path's packet loss from TCP's retransmission counts.
//
// Path::loss is measured with datagrams. On a slow link, TCP carries the frames and only a few
// datagrams are sent per second, so Path::loss can take ten seconds to show a loss of 5%. By then
// TCP's congestion window has collapsed.
#pragma once

#include <array>

#include "channel/carrier.h"

namespace quorate::channel {

class Channel;

/// Counts the data segments that one TCP connection has sent. The counters may wrap around.
struct SegmentCounts {
    std::uint32_t sent = 0;  ///< includes the retransmitted segments
    std::uint32_t retransmitted = 0;
};

class StreamLoss {
public:
    /// Reports that a new connection has opened, whose counters start at zero.
    void connected() { last_ = {}; }
    /// Records the counters of the connection, which uses `path`. Call it about twice a second.
    void update(const Channel& channel, std::size_t path, SegmentCounts counts, Nanos now);
    /// Returns the loss of `path` as a fraction, or 0 if the evidence is weak or old. An estimate
    /// outlasts the connection by a minute, so that TCP does not return to a path that it just
    /// left.
    double fraction(std::size_t path, Nanos now) const;

private:
    /// Moving sums, which decay with each update() of their path.
    struct Sums {
        double sent = 0;
        double retransmitted = 0;
        /// Like `retransmitted`, but the increase per update() is capped. A high value therefore
        /// indicates persistent loss rather than a single burst.
        double evidence = 0;
        Nanos expires_at = base::long_ago;
    };

    SegmentCounts last_;
    std::array<Sums, max_paths> sums_ = {};
};

}  // namespace quorate::channel
