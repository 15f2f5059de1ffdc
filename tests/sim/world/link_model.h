// Models the lasting properties of links, packet by packet: rate limits, queues, reordering and
// loss.
#pragma once

#include <algorithm>
#include <array>
#include <map>
#include <tuple>

#include "testing/sim/network.h"

namespace quorate::sim {

/// The delay and its jitter come from the Weather.
struct LinkConditions {
    std::uint64_t bits_per_second = 0;  ///< 0 means unlimited
    bool shared = false;  ///< true if the rate is that of a whole LAN, and not of each link
    bool limits_udp_only = false;
    Nanos queue{};  ///< the longest wait for the link; 0 makes it a policer, which only drops
    bool reorders = false;       ///< true if jitter lets datagrams overtake each other
    bool route_changes = false;  ///< true if a much shorter route is used half of the time
    std::uint64_t first_lan_loss_one_in = 0;
    std::optional<Node> mtu_hole = {};  ///< the machine whose long packets vanish

    /// Returns the conditions that are set, each after a comma.
    std::string describe() const;
};

/// Applies `conditions` to `network` for as long as it exists.
class LinkModel {
public:
    LinkModel(Network& network, const LinkConditions& conditions, std::uint64_t seed);
    LinkModel(const LinkModel&) = delete;
    ~LinkModel() { network_.route = nullptr; }

    /// Returns the bytes that all machines have sent on the busiest network, including headers and
    /// dropped packets. Each network has its own rate limit.
    std::uint64_t bytes_sent() const { return std::ranges::max(bytes_sent_); }

private:
    using Link = std::tuple<Node, Node, std::size_t>;

    std::optional<Nanos> route(const Packet& packet);
    /// Returns the time until the packet has passed the bottleneck, or nullopt if it is dropped
    /// there.
    std::optional<Nanos> limit_rate(const Packet& packet, std::uint64_t bytes);

    Network& network_;
    const LinkConditions conditions_;
    base::Random random_;
    std::map<Link, Nanos> busy_until_;
    std::map<Link, Nanos> last_arrival_;
    std::array<std::uint64_t, 2> bytes_sent_ = {};
};

}  // namespace quorate::sim
