// Estimates the loss on a slow link's paths from TCP's retransmissions. While TCP carries the
// frames, its path gets only a few datagrams a second, so Path::loss can take ten seconds to show a
// loss of 5%. TCP's congestion window collapses sooner than that.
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
        /// Shows whether the loss is persistent. Counts retransmissions, but only a few per
        /// update(), so that a single burst adds little.
        double evidence = 0;
        Nanos expires_at = base::long_ago;
    };

    SegmentCounts last_;
    std::array<Sums, max_paths> sums_ = {};
};

}  // namespace quorate::channel
