#include "channel/paths.h"

#include <algorithm>
#include <utility>

namespace quorate::channel {

namespace {

/// Allows for the time that the peer's worker needs to wake up and respond.
constexpr Nanos least_timeout_margin = std::chrono::milliseconds(1);
/// The number of unconfirmed packets (not covered by a PathReport) at which a path is declared
/// down. So that a burst of packets cannot cause this, the peer also gets at least `least_outage`
/// to respond, counted from when Paths::doubtful_after packets were unconfirmed.
constexpr std::uint32_t down_after = 2 * Paths::doubtful_after;
constexpr Nanos least_outage = std::chrono::milliseconds(100);
constexpr Nanos down_path_interval = std::chrono::milliseconds(100);
constexpr Nanos loss_half_life = std::chrono::seconds(5);
constexpr Nanos minimum_period = std::chrono::seconds(15);
constexpr double total_loss = 65535;
/// The bytes that a packet adds to its data: Ethernet, IP and UDP headers (42), datagram_overhead,
/// and a Packet header with one PathReport (61).
constexpr std::size_t wire_overhead = 42 + datagram_overhead + 61;
/// The number of bytes that a path may send for each byte that the peer acknowledges. It is above 1
/// to allow for retransmissions under heavy loss.
constexpr double tokens_per_delivered_byte = 3;
constexpr double least_bytes_per_second = 2000;
/// The bytes that Path::reserve gains per heartbeat interval: enough for a heartbeat, its
/// retransmission and a few probes.
constexpr double reserve_per_heartbeat = 1200;

std::uint32_t wrapped_us(Nanos time) {
    return static_cast<std::uint32_t>(time / std::chrono::microseconds(1));
}

void apply_report(Path& path, const PathReport& report, Nanos now) {
    const std::uint32_t advance = report.sequence - path.confirmed;
    if (advance == 0 || advance > path.sent - path.confirmed) return;
    path.confirmed = report.sequence;
    path.state = PathState::up;
    path.down_at = base::never;
    path.loss = report.loss / total_loss;
    Nanos sample = std::chrono::microseconds(
        std::max(static_cast<std::int32_t>(wrapped_us(now) - report.echo_us), 1));
    path.latest_round_trip = sample;
    if (path.round_trip == Nanos{}) {
        path.round_trip = std::min<Nanos>(sample, std::chrono::seconds(1));
        path.variation = path.round_trip / 2;
        path.least_round_trip = path.round_trip;
        return;
    }
    // Cap the sample, or one stall of a process would inflate the retransmission timeout.
    sample = std::min(sample, 2 * path.timeout());
    path.variation += (std::chrono::abs(sample - path.round_trip) - path.variation) / 4;
    path.round_trip += (sample - path.round_trip) / 8;
    // Once per minimum_period, reset least_round_trip to the minimum of the period just ended. An
    // older minimum would be too low if the network route has become longer.
    if (now >= path.period_ends_at) {
        path.period_ends_at = now + minimum_period;
        path.least_round_trip = std::exchange(path.least_in_period, base::never);
    }
    path.least_in_period = std::min(path.least_in_period, sample);
    path.least_round_trip = std::min(path.least_round_trip, sample);
}

}  // namespace

Nanos Path::timeout() const {
    return round_trip + std::max(4 * variation, least_timeout_margin);
}

bool Paths::any_is_up() const {
    return std::ranges::count(all(), PathState::up, &Path::state) > 0;
}

bool Paths::several_are_up() const {
    return std::ranges::count(all(), PathState::up, &Path::state) > 1;
}

bool Paths::peer_uses_several() const {
    return std::ranges::count_if(incoming_, [](const Arrivals& from) { return from.number > 0; }) >
           1;
}

bool Paths::has_lossless_alternative() const {
    return several_are_up() && std::ranges::any_of(all(), [](const Path& path) {
               return path.state == PathState::up && path.loss < 0.005;
           });
}

bool Paths::all_lose(double fraction) const {
    return std::ranges::all_of(all(), [fraction](const Path& path) {
        return path.state != PathState::up || path.loss >= fraction;
    });
}

const Path& Paths::of_stream() const {
    return stream_path_ < count_ && outgoing_[stream_path_].state == PathState::up
               ? outgoing_[stream_path_]
               : fastest();
}

bool Paths::any_is_unconfirmed() const {
    // Allow one unconfirmed packet, because a final acknowledgement is not itself acknowledged.
    return std::ranges::any_of(all(), [](const Path& path) {
        return path.state != PathState::down && path.sent - path.confirmed > 1;
    });
}

Nanos Paths::timeout() const {
    const bool any_up = any_is_up();
    Nanos shortest = base::never;
    for (const Path& path : all()) {
        if (any_up ? path.state == PathState::up : path.round_trip > Nanos{})
            shortest = std::min(shortest, path.timeout());
    }
    return shortest == base::never ? least_timeout_margin : shortest;
}

const Path& Paths::fastest() const {
    const Path* best = nullptr;
    for (const Path& path : all()) {
        if (path.state == PathState::up && (best == nullptr || path.round_trip < best->round_trip))
            best = &path;
    }
    return best != nullptr ? *best : outgoing_[0];
}

void Paths::refill(Nanos heartbeat, Nanos now) {
    const double seconds = std::min(std::chrono::duration<double>(heartbeat).count(), 0.5);
    for (Path& path : std::span(outgoing_).first(count_)) {
        path.bucket.refill(least_bytes_per_second, now);
        path.reserve.refill(reserve_per_heartbeat / seconds, now);
    }
}

void Paths::credit(std::size_t data_bytes) {
    // An acknowledgement does not show which path delivered the packet, so credit each path in
    // proportion to its reported delivery rate.
    double least_loss = 0.99;
    for (const Path& path : all()) {
        if (path.state == PathState::up) least_loss = std::min(least_loss, path.loss);
    }
    const double tokens =
        tokens_per_delivered_byte * static_cast<double>(wire_overhead + data_bytes);
    for (Path& path : std::span(outgoing_).first(count_)) {
        if (path.state == PathState::up)
            path.bucket.add(tokens * (1 - path.loss) / (1 - least_loss));
    }
}

bool Paths::has_tokens(TokenBucket Path::*source) const {
    return std::ranges::any_of(all(), [source](const Path& path) {
        return path.state == PathState::up && (path.*source).has_tokens();
    });
}

std::optional<std::size_t> Paths::beside_stream() const {
    std::optional<std::size_t> best;
    for (std::size_t i = 0; i < count_; ++i) {
        const Path& path = outgoing_[i];
        if (i != stream_path_ && path.state == PathState::up && path.bucket.has_tokens() &&
            (!best || path.loss < outgoing_[*best].loss))
            best = i;
    }
    return best;
}

void Paths::send(Packet& packet, Carrier& carrier, Nanos now,
                 std::optional<std::size_t> only_path) {
    const std::size_t bytes = wire_overhead + packet.data.size();
    const bool may_use_reserve = packet.is_ahead || packet.data.empty();
    packet.sent_us = wrapped_us(now);
    for (std::size_t i = 0; i < max_paths; ++i) {
        const Arrivals& from = incoming_[i];
        if (from.number == 0) continue;
        packet.report_count = static_cast<std::uint8_t>(i + 1);
        packet.reports[i] = {from.sequence, packet.sent_us + from.clock_offset_us,
                             static_cast<std::uint16_t>(total_loss * from.missed / from.expected)};
    }
    const bool any_up = any_is_up();
    std::array<char, max_packet_bytes> buffer;
    for (std::size_t i = 0; i < count_; ++i) {
        Path& path = outgoing_[i];
        if (any_up && path.state == PathState::down && now < path.sent_at + down_path_interval)
            continue;
        if (only_path && i != *only_path) continue;
        const bool is_paid =
            path.bucket.take(bytes) || (may_use_reserve && path.reserve.take(bytes));
        if (!is_paid) continue;
        path.sent_at = now;
        const std::uint32_t unconfirmed = ++path.sent - path.confirmed;
        if (unconfirmed >= doubtful_after && path.down_at == base::never)
            path.down_at = now + std::max(least_outage, 4 * path.timeout());
        if (unconfirmed >= down_after && now >= path.down_at) path.state = PathState::down;
        packet.path = static_cast<std::uint8_t>(i);
        packet.sequence = path.sent;
        carrier.send_packet(i, encode(packet, buffer));
    }
}

bool Paths::receive(const Packet& packet, Nanos now) {
    Arrivals& from = incoming_[packet.path];
    if (packet.number <= from.number) {
        // If this late packet was counted as lost, remove it from the loss count.
        const std::uint32_t age = from.sequence - packet.sequence;
        if (age >= 64 || (from.missing >> age & 1) == 0) return false;
        from.missing ^= std::uint64_t{1} << age;
        from.missed = std::max(from.missed - 1, 0.0);
        return true;
    }
    if (now >= from.decay_at) {
        from.decay_at = now + loss_half_life;
        from.expected /= 2;
        from.missed /= 2;
    }
    // A long gap is an outage, which Path::state reflects. Exclude it from the loss rate.
    const std::uint32_t gap = packet.sequence - from.sequence - 1;
    const std::uint32_t missed = from.number == 0 || gap >= down_after ? 0 : gap;
    from.missed += missed;
    from.missing = (gap < 63 ? from.missing << (gap + 1) : 0) | ((std::uint64_t{1} << missed) - 1)
                                                                    << 1;
    from.expected += missed + 1;
    from.number = packet.number;
    from.sequence = packet.sequence;
    from.clock_offset_us = packet.sent_us - wrapped_us(now);
    for (std::size_t i = 0; i < std::min<std::size_t>(packet.report_count, count_); ++i)
        apply_report(outgoing_[i], packet.reports[i], now);
    return false;
}

}  // namespace quorate::channel
