#include "channel/channel.h"

#include <algorithm>
#include <utility>

namespace quorate::channel {

namespace {

constexpr std::size_t least_window = 4 * max_packet_bytes;
/// A loss halves the window down to this size instead if the link is congested, not just noisy.
constexpr std::size_t least_congested_window = 2 * max_packet_bytes;
constexpr Nanos congested_delay = std::chrono::milliseconds(10);
/// The limit on the congestion window, and on the backlog that waits for datagrams.
constexpr std::size_t largest_window = 32 << 10;
/// On a network without loss, TCP sends a larger batch with less processor time.
constexpr std::size_t segments_per_batch = 2;
/// The number of packets that one acknowledgement describes.
constexpr std::uint64_t replay_window = 64;
/// A frame from send_ahead() is dropped after this many losses, because its sender repeats it.
constexpr int heartbeat_attempts = 6;
constexpr Nanos oldest_repeated_heartbeat = std::chrono::milliseconds(100);
constexpr std::uint64_t kept_in_an_outage = 1 << 20;
/// For this long after a loss, every packet is acknowledged immediately.
constexpr Nanos loss_memory = std::chrono::seconds(5);
constexpr Nanos keepalive_interval = std::chrono::seconds(1);

/// Returns the time from `since`, which may be base::never, until `now`.
Nanos age_of(Nanos since, Nanos now) {
    return since < now ? now - since : Nanos{};
}

}  // namespace

void Channel::set_heartbeat(Nanos heartbeat) {
    ack_delay_ = std::clamp<Nanos>(heartbeat / 5, std::chrono::milliseconds(1),
                                   std::chrono::milliseconds(5));
}

void Channel::set_packet_limit(std::size_t bytes) {
    segment_bytes_ = std::clamp(bytes, 2 * max_header_bytes, max_packet_bytes) - max_header_bytes;
}

void Channel::start(std::size_t path_count, Nanos now) {
    stop_keeping(now);
    paths_ = Paths(std::min(path_count, max_paths));
    reassembly_ = {};
    newest_ = received_ = 0;
    confirmed_ = sent_;
    silent_since_ = probe_at_ = ack_at_ = base::never;
}

void Channel::probe(Nanos now) {
    if (!keeps_frames_) silent_since_ = base::never;
    deadline_ = probe_at_ = now;
}

void Channel::monitor(Nanos now) {
    if (probe_at_ != base::never) return;
    if (now >= sent_at_ + keepalive_interval || paths_.any_is_unconfirmed())
        deadline_ = probe_at_ = now;
}

void Channel::connected(std::span<base::OutgoingFrame> unsent, Nanos now) {
    is_suspended_ = false;
    queue_.rewind(unsent);
    mark();
    stream_all(now);
}

void Channel::suspend(Nanos now) {
    deadline_ = next_batch_at_ = now;
    transmit(now);
    is_suspended_ = true;
    stop_keeping(now);
}

bool Channel::waits_for_stream() const {
    return std::max(queue_.acknowledged(), routed_) < queue_.streamed();
}

bool Channel::is_held_up(Nanos now) const {
    if (!keeps_frames_ || kept_bytes() == 0) return false;
    // On a congested link, any earlier frame may be lost, and its repair takes long.
    return next_ < routed_ || batching_pause() > Nanos{} ||
           age_of(queue_.streaming_since(), now) > 2 * ack_delay_ + paths_.propagation_delay();
}

// ---- sending ----

void Channel::send(base::OutgoingFrame frame, Nanos now) {
    const bool is_bulk = frame.size() > max_repaired_frame;
    // On a slow link, bulk data fills the queues at once, and the next heartbeat is late or lost.
    // Repeating the last one first gives the peer's election timer its full length.
    const Nanos heartbeat_age = now - heartbeat_at_;
    if (is_bulk && queued_heartbeat_.size > 0 && queued_heartbeat_.position < queue_.begin() &&
        is_up() && heartbeat_age > ack_delay_ && heartbeat_age < oldest_repeated_heartbeat) {
        send_segment(std::exchange(queued_heartbeat_, {}), now);
    }
    queue_.push(std::move(frame));
    ++queued_frames_;
    deadline_ = base::long_ago;
    if (!keeps_frames_ && !is_suspended_ && now >= sent_at_ + keepalive_interval) probe_at_ = now;
    if (is_bulk || waits_for_stream() || kept_bytes() > largest_window || !is_up()) stream_all(now);
}

bool Channel::send_ahead(const base::OutgoingFrame& frame, Nanos now) {
    if (!is_up() || frame.size() == 0 || frame.size() > segment_bytes_ ||
        in_flight_bytes_ >= window_ + 2 * least_window) {
        return false;
    }
    if (!is_held_up(now)) {
        heartbeat_at_ = now;
        queued_heartbeat_ = {queue_.end(), frame.size(), frame.whole()};
        return false;
    }
    send_segment({.size = frame.size(), .ahead = frame.whole()}, now);
    deadline_ = base::long_ago;
    // If datagrams go unanswered, UDP may just have been blocked.
    return age_of(silent_since_, now) < stall_time();
}

void Channel::transmit(Nanos now) {
    if (now < deadline_) return;
    if (now < next_batch_at_) {
        deadline_ = next_batch_at_;
        return;
    }
    const std::uint64_t sent_before = sent_;
    if (keeps_frames_) choose_route(now);
    send_segments(now);
    if (now >= std::min(probe_at_, ack_at_)) {
        Packet empty;
        send_packet(empty, now);
    }
    if (sent_ != sent_before) next_batch_at_ = now + batching_pause();
    const bool awaits_delivery =
        keeps_frames_ && queue_.acknowledged() < queue_.end() &&
        (confirmed_ < awaited_ || in_flight_.empty() || queue_.is_all_streamed());
    if (awaits_delivery) stalled_since_ = std::min(stalled_since_, now);
    const bool awaits_ack = confirmed_ < awaited_ && !is_suspended_ &&
                            (keeps_frames_ || age_of(silent_since_, now) < longest_outage);
    if (probe_at_ == base::never && (awaits_delivery || awaits_ack))
        probe_at_ = now + probe_interval(now);
    deadline_ = std::min(probe_at_, ack_at_);
}

/// Assigns the new frames to datagrams or to TCP, and repeats stalled frames over TCP.
void Channel::choose_route(Nanos now) {
    if (!is_up() &&
        (age_of(silent_since_, now) >= longest_outage || kept_bytes() > kept_in_an_outage)) {
        return stop_keeping(now);
    }
    if (std::exchange(queued_frames_, 0) > 0) {
        const Position batch = queue_.end() - next_;
        const bool is_burst =
            batch > segments_per_batch * segment_bytes_ || in_flight_bytes_ + batch > window_;
        if (is_burst && !is_lossy(now)) return stream_all(now);
        routed_ = queue_.end();
    }
    if (stalled_since_ < now && now - stalled_since_ >= stall_time()) stream_all(now);
}

void Channel::stream_all(Nanos now) {
    queue_.stream_all(carrier_, now);
    queued_frames_ = 0;
    if (!keeps_frames_) queue_.discard();
}

void Channel::stop_keeping(Nanos now) {
    keeps_frames_ = false;
    stream_all(now);
    next_ = routed_ = queue_.acknowledged();
    in_flight_.clear();
    lost_.clear();
    queued_heartbeat_ = {};
    in_flight_bytes_ = 0;
    stalled_since_ = base::never;
}

void Channel::send_segments(Nanos now) {
    if (queued_heartbeat_.position > queue_.begin() && is_held_up(now))
        send_segment(std::exchange(queued_heartbeat_, {}), now);
    while (!lost_.empty() && in_flight_bytes_ < window_) {
        Segment segment = std::move(lost_.front());
        lost_.pop_front();
        if (segment.ahead.size() == 0) {
            const Position end = segment.position + segment.size;
            if (end <= queue_.begin()) continue;
            segment.position = std::max(segment.position, queue_.begin());
            segment.size = static_cast<std::size_t>(end - segment.position);
        }
        send_segment(std::move(segment), now);
    }
    while (next_ < routed_ && in_flight_bytes_ < window_) {
        const auto size = std::min(static_cast<std::size_t>(routed_ - next_), segment_bytes_);
        send_segment({std::exchange(next_, next_ + size), size}, now);
    }
}

void Channel::send_segment(Segment segment, Nanos now) {
    std::array<char, max_packet_bytes> bytes;
    Packet packet;
    packet.is_ahead = segment.ahead.size() > 0;
    packet.position = segment.position;
    if (!packet.is_ahead) queue_.read(segment.position, std::span(bytes).first(segment.size));
    packet.data =
        packet.is_ahead ? segment.ahead.view() : std::string_view(bytes.data(), segment.size);
    in_flight_bytes_ += max_header_bytes + segment.size;
    send_packet(packet, now);
    segment.number = packet.number;
    in_flight_.push_back(std::move(segment));
}

void Channel::send_packet(Packet& packet, Nanos now) {
    packet.number = ++sent_;
    packet.newest = newest_;
    packet.received = received_;
    packet.delivered = reassembly_.delivered();
    const bool is_probe = now >= probe_at_;
    // A lone response needs no acknowledgement: if it is lost, the peer probes, and the reply to
    // that probe requests one. An idle heartbeat therefore takes only two datagrams.
    const bool is_response = peer_waits_ && !is_lossy(now);
    const bool needs_ack =
        is_probe || !in_flight_.empty() || (!packet.data.empty() && !is_response) ||
        sent_ - std::max(confirmed_, awaited_) >= Paths::doubtful_after || !paths_.any_is_up();
    if (needs_ack) {
        const bool is_urgent = is_probe || is_lossy(now) || in_flight_bytes_ > window_ / 2 ||
                               in_flight_.size() > replay_window / 2;
        packet.ack = is_urgent ? Packet::Ack::immediately : Packet::Ack::soon;
        awaited_ = sent_;
        silent_since_ = std::min(silent_since_, now);
    }
    if (is_probe) {
        probe_at_ = base::never;
        if (stall_probe_ == 0 && stalled_since_ != base::never) stall_probe_ = sent_;
    }
    ack_at_ = base::never;
    peer_waits_ = false;
    sent_at_ = now;
    paths_.send(packet, carrier_, now);
}

/// Returns how long to wait for an acknowledgement before probing. Probes carry no data, so they
/// add little to a congested link. They back off slowly, to end an outage soon after the network.
Nanos Channel::probe_interval(Nanos now) const {
    const Nanos silence = age_of(silent_since_, now);
    if (!keeps_frames_) return std::max({paths_.timeout(), ack_delay_, silence / 2});
    // The peer responds, and TCP is merely slow.
    if (silent_since_ == base::never && stall_probe_ != 0) return stall_time();
    const Nanos timeout =
        paths_.timeout() + batching_pause() + (is_lossy(now) ? Nanos{} : ack_delay_);
    return std::max({timeout, std::min(silence / 4, ack_delay_), silence / 64});
}

/// Returns how long to collect frames and acknowledgements, so that a congested link carries fewer
/// and fuller packets. It is zero on any other link.
Nanos Channel::batching_pause() const {
    const Nanos delay = paths_.queueing_delay();
    return delay < congested_delay ? Nanos{} : std::min(delay / 3, 3 * ack_delay_);
}

/// Returns how long datagrams may fail to deliver a frame before TCP repeats it.
Nanos Channel::stall_time() const {
    return 2 * paths_.timeout() + 4 * ack_delay_;
}

// ---- receiving ----

void Channel::receive_frame(Position& position, Payload frame, Nanos now) {
    const Position begin = std::exchange(position, position + length_bytes + frame.size());
    reassembly_.add_frame(begin, std::move(frame), carrier_);
    if (ack_at_ != base::never || !paths_.any_is_up()) return;
    ack_at_ = is_lossy(now) ? now : now + ack_delay_;
    deadline_ = std::min(deadline_, ack_at_);
}

bool Channel::receive_packet(std::string_view bytes, Nanos now) {
    const std::optional<Packet> packet = decode(bytes);
    if (!packet || packet->newest > sent_ || packet->delivered > queue_.end()) return false;
    paths_.receive(*packet, now);
    if (!is_new(packet->number)) return true;
    if (packet->is_ahead) {
        carrier_.deliver(copy_of(packet->data));
    } else if (!packet->data.empty() &&
               !reassembly_.add_bytes(packet->position, packet->data, carrier_)) {
        return true;
    }
    record_arrival(*packet, now);
    apply_acknowledgement(*packet, now);
    deadline_ = base::long_ago;
    return true;
}

bool Channel::is_new(std::uint64_t number) const {
    if (number > newest_) return true;
    return newest_ - number < replay_window && (received_ >> (newest_ - number) & 1) == 0;
}

void Channel::record_arrival(const Packet& packet, Nanos now) {
    if (packet.number > newest_) {
        const std::uint64_t step = packet.number - newest_;
        if (step > 1 && newest_ != 0) {
            lossy_until_ = now + loss_memory;
            ack_at_ = now;
        }
        received_ = step < replay_window ? received_ << step : 0;
        newest_ = packet.number;
        peer_waits_ |= packet.ack != Packet::Ack::not_needed;
    }
    received_ |= std::uint64_t{1} << (newest_ - packet.number);
    if (packet.ack == Packet::Ack::soon) ack_at_ = std::min(ack_at_, now + ack_delay_);
    if (packet.ack == Packet::Ack::immediately) ack_at_ = now;
}

void Channel::apply_acknowledgement(const Packet& packet, Nanos now) {
    const Position before = queue_.acknowledged();
    queue_.acknowledge(packet.delivered);
    if (queue_.acknowledged() > before) {
        next_ = std::max(next_, queue_.acknowledged());
        routed_ = std::max(routed_, next_);
        stall_probe_ = 0;
        stalled_since_ = probe_at_ = base::never;
    }
    if (packet.newest <= confirmed_) return;
    confirmed_ = packet.newest;
    const Nanos silence = age_of(silent_since_, now);
    silent_since_ = confirmed_ < awaited_ ? now : base::never;
    // While TCP is stalled, other traffic must not postpone the probe that starts the repair.
    if (!waits_for_stream() || stall_probe_ != 0 || !keeps_frames_) probe_at_ = base::never;
    keeps_frames_ = !is_suspended_;
    const bool any_lost = settle_segments(packet);
    if (any_lost) lossy_until_ = now + loss_memory;
    const bool was_silent = silence >= stall_time();
    // A probe has overtaken frames that were sent long before it, so TCP has lost them.
    const bool is_overtaken = stall_probe_ != 0 && confirmed_ >= stall_probe_;
    if ((is_overtaken || any_lost) && waits_for_stream())
        routed_ = std::max(routed_, queue_.repairable_end());
    if (was_silent) carrier_.restored(silence);
}

/// Removes the segments that `packet` acknowledges or shows to be lost, and adapts the congestion
/// window as TCP Reno does. Returns whether any segment was lost.
bool Channel::settle_segments(const Packet& packet) {
    const bool is_congested = batching_pause() > Nanos{};
    bool any_lost = false;
    while (!in_flight_.empty() && in_flight_.front().number <= packet.newest) {
        Segment& segment = in_flight_.front();
        const std::size_t bytes = max_header_bytes + segment.size;
        const std::uint64_t distance = packet.newest - segment.number;
        const bool arrived =
            distance < replay_window
                ? (packet.received >> distance & 1) != 0
                : segment.ahead.size() == 0 && segment.position + segment.size <= packet.delivered;
        if (arrived) {
            if (!is_congested)
                window_ = std::min(window_ + bytes * max_packet_bytes / window_, largest_window);
        } else {
            if (segment.number > window_halved_at_) {
                window_ =
                    std::max(window_ / 2, is_congested ? least_congested_window : least_window);
                window_halved_at_ = sent_;
            }
            any_lost = true;
            if (segment.ahead.size() == 0 ||
                (++segment.losses < heartbeat_attempts && lost_.size() < replay_window))
                lost_.push_back(std::move(segment));
        }
        in_flight_bytes_ -= bytes;
        in_flight_.pop_front();
    }
    return any_lost;
}

}  // namespace quorate::channel
