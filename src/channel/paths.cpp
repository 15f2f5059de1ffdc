#include "channel/paths.h"

#include <algorithm>
#include <bit>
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
constexpr Nanos overload_delay = std::chrono::milliseconds(200);
constexpr double total_loss = 65535;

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

std::ptrdiff_t Paths::count_up() const {
    return std::ranges::count(all(), PathState::up, &Path::state);
}

bool Paths::peer_uses_several() const {
    return std::ranges::count_if(incoming_, [](const Arrivals& from) { return from.number > 0; }) >
           1;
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

std::optional<std::size_t> Paths::beside_stream() const {
    std::optional<std::size_t> best;
    for (std::size_t i = 0; i < count_; ++i) {
        const Path& path = outgoing_[i];
        const bool is_overloaded = path.round_trip > path.least_round_trip + overload_delay;
        if (i != stream_path_ && path.state == PathState::up && !is_overloaded &&
            (!best || path.loss < outgoing_[*best].loss))
            best = i;
    }
    return best;
}

void Paths::send(Packet& packet, Carrier& carrier, Nanos now,
                 std::optional<std::size_t> only_path) {
    packet.sent_us = wrapped_us(now);
    for (std::size_t i = 0; i < max_paths; ++i) {
        const Arrivals& from = incoming_[i];
        if (from.number == 0) continue;
        packet.report_count = static_cast<std::uint8_t>(i + 1);
        // On a path that reorders, the latest gaps are probably packets that are still on their
        // way.
        const std::uint64_t recent = (std::uint64_t{1} << std::min(2 * from.reordering, 63U)) - 1;
        const double lost = std::max(from.missed - std::popcount(from.missing & recent), 0.0);
        packet.reports[i] = {from.sequence, packet.sent_us + from.clock_offset_us,
                             static_cast<std::uint16_t>(total_loss * lost / from.expected)};
    }
    const bool any_up = any_is_up();
    std::array<char, max_packet_bytes> buffer;
    for (std::size_t i = 0; i < count_; ++i) {
        Path& path = outgoing_[i];
        if (any_up && path.state == PathState::down && now < path.sent_at + down_path_interval)
            continue;
        if (only_path && i != *only_path) continue;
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

void Paths::receive(const Packet& packet, Nanos now) {
    Arrivals& from = incoming_[packet.path];
    if (packet.number <= from.number) {
        // If this late packet was counted as lost, remove it from the loss count.
        const std::uint32_t age = from.sequence - packet.sequence;
        if (age >= 64 || (from.missing >> age & 1) == 0) return;
        from.missing ^= std::uint64_t{1} << age;
        from.reordering = std::max(from.reordering, age);
        from.missed = std::max(from.missed - 1, 0.0);
        return;
    }
    if (now >= from.decay_at) {
        from.decay_at = now + loss_half_life;
        from.expected /= 2;
        from.missed /= 2;
        from.reordering /= 2;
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
}

}  // namespace quorate::channel
