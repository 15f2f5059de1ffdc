#include "tests/sim/world/link_model.h"

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {

/// Ethernet, IP and TCP with timestamps. UDP with Quorate's datagram header is about as long.
constexpr std::uint64_t packet_overhead = 66;
constexpr std::uint64_t hole_mtu = 1000;
constexpr std::uint64_t link_burst_bytes = 10'000;
constexpr Nanos route_lifetime = 4s;

}  // namespace

std::string LinkConditions::describe() const {
    std::string text;
    if (bits_per_second > 0) {
        text += ", " + std::to_string(bits_per_second / 1000) + " kbit/s";
        text += shared ? " shared" : " per link";
        if (limits_udp_only) text += " for UDP";
        text += queue > 0s ? " with a queue of " + std::to_string(queue / 1ms) + " ms" : " policed";
    }
    if (reorders) text += ", reordering";
    if (route_changes) text += ", changing routes";
    if (first_lan_loss_one_in > 0) text += ", a lossy first LAN";
    if (mtu_hole) text += ", an MTU hole at n" + std::to_string(*mtu_hole);
    return text;
}

LinkModel::LinkModel(Network& network, const LinkConditions& conditions, std::uint64_t seed)
    : network_(network), conditions_(conditions), random_(seed) {
    network.route = [this](const Packet& packet) { return route(packet); };
}

std::optional<Nanos> LinkModel::limit_rate(const Packet& packet, std::uint64_t bytes) {
    if (conditions_.bits_per_second == 0 || (conditions_.limits_udp_only && !packet.is_datagram))
        return 0s;
    const auto time_for = [&](std::uint64_t count) {
        return Nanos(count * 8'000'000'000 / conditions_.bits_per_second);
    };
    const Nanos now = network_.scheduler().now();
    Nanos& busy_until = busy_until_[conditions_.shared ? Link{0, 0, packet.lan}
                                                       : Link{packet.from, packet.to, packet.lan}];
    if (busy_until - now > std::max(conditions_.queue, time_for(link_burst_bytes)))
        return std::nullopt;
    busy_until = std::max(busy_until, now) + time_for(bytes);
    return conditions_.queue > 0s ? busy_until - now : 0s;
}

std::optional<Nanos> LinkModel::route(const Packet& packet) {
    const std::uint64_t bytes = packet.bytes + packet_overhead;
    bytes_sent_.at(packet.lan) += bytes;
    if (packet.from == conditions_.mtu_hole && bytes > hole_mtu) return std::nullopt;
    if (packet.lan == 0 && random_.one_in(conditions_.first_lan_loss_one_in)) return std::nullopt;
    const std::optional<Nanos> queued = limit_rate(packet, bytes);
    if (!queued) return std::nullopt;

    const Nanos now = network_.scheduler().now();
    Nanos delay = random_.between(network_.weather.delay_min, network_.weather.delay_max);
    if (conditions_.route_changes && now / route_lifetime % 2 == 0) delay /= 10;
    // Linux adapts to reordering, but TcpConnection would take it for loss. Delivering its segments
    // in order gives the application the same timing as Linux does.
    if (conditions_.reorders && packet.is_datagram) return *queued + delay;
    Nanos& last = last_arrival_[{packet.from, packet.to, packet.lan}];
    last = std::max(last, now + *queued + delay);
    return last - now;
}

}  // namespace quorate::sim
