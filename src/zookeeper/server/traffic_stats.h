// Traffic and latency statistics, as reported by the four-letter commands and the metrics.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace quorate::zookeeper {

/// Packet counts and request latencies of one connection, or of the whole server.
struct TrafficStats {
    std::uint64_t received = 0;  ///< Requests received, including pings.
    std::uint64_t sent = 0;      ///< Watch events sent, plus the responses counted in `answered`.
    std::uint64_t answered = 0;  ///< Requests whose latency was recorded.
    base::Nanos total{};
    base::Nanos least{};
    base::Nanos most{};

    void answer(base::Nanos took) {
        ++sent;
        least = answered == 0 ? took : std::min(least, took);
        most = std::max(most, took);
        total += took;
        ++answered;
    }
};

/// Totals since the server started. The `srst` and `crst` commands do not reset them.
struct Counts {
    std::uint64_t greetings = 0;
    std::uint64_t turned_away = 0;  ///< Connections rejected because of maxClientCnxns.
    /// Connections closed because they did not establish a session in time.
    std::uint64_t never_greeted = 0;
    std::uint64_t failed_logins = 0;
    std::uint64_t bytes_received = 0;
    std::uint64_t bytes_sent = 0;
    TrafficStats
        changes;  ///< The latency of writes, from receipt until the store returns the outcome.
};

}  // namespace quorate::zookeeper
