// Discovers the largest request that an ensemble accepts (jute.maxbuffer). Servers do not report
// that limit, so it is probed with padded read requests: a server closes the connection if a
// request is too large.
//
//   if (!limit.accepts(body.size())) …
#pragma once

#include <cstddef>
#include <limits>

#include "zookeeper/copying/sides.h"

namespace quorate::copying {

class RequestLimit {
public:
    /// Probes the target ensemble, `sides.to`.
    explicit RequestLimit(Sides& sides) : sides_(sides) {}

    /// Returns true if the target accepts a request whose body has `body_bytes` bytes. May wait for
    /// the server.
    bool accepts(std::size_t body_bytes);
    /// Forgets which sizes were rejected, because an operator may raise the limit during a copy.
    void forget_rejections() { shortest_rejected_ = unknown; }

private:
    static constexpr std::size_t unknown = std::numeric_limits<std::size_t>::max();

    void probe(std::size_t body_bytes);

    Sides& sides_;
    // The bounds that the probes have found for the size of a request body, in bytes.
    // Invariant: longest_accepted_ < shortest_rejected_.
    std::size_t longest_accepted_ = 0;
    std::size_t shortest_rejected_ = unknown;
};

}  // namespace quorate::copying
