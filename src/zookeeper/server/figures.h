// How much comes and goes, for people who ask (words.h).
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace quorate::zookeeper {

/// Of one connection, or of all.
struct Figures {
    std::uint64_t received = 0;  ///< requests, pings among them
    std::uint64_t sent = 0;      ///< answers and events
    std::uint64_t answered = 0;  ///< requests whose time was taken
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

/// Since the server began: no word sets them back.
struct Counts {
    std::uint64_t greetings = 0;
    std::uint64_t turned_away = 0;    ///< connections of hosts that had too many
    std::uint64_t never_greeted = 0;  ///< connections that got no session in time
    std::uint64_t failed_logins = 0;
    std::uint64_t bytes_received = 0;
    std::uint64_t bytes_sent = 0;
    Figures changes;  ///< until their outcome was known
};

}  // namespace quorate::zookeeper
