// Handles a Channel's incoming frames, packets and acknowledgements, and detects lost packets.
#include <utility>

#include "channel/channel.h"

#include "base/shared_array.h"

namespace quorate::channel {

namespace {

/// Frames from TCP are acknowledged at once per this many bytes, so that a fast sender can free its
/// copies.
constexpr Position bytes_per_ack = 256 << 10;
/// If datagrams get more than this many bytes ahead of TCP, the receiver ignores spare copies. The
/// sender then slows down to the rate of TCP's path. Otherwise TCP's backlog would grow without
/// limit and delay the next long frame, which only TCP can carry.
constexpr Position largest_stream_lag = 32 << 10;
/// The duration of Timers::lossy and Timers::backoff.
constexpr Nanos loss_memory = std::chrono::seconds(5);
constexpr Nanos throttled_for = std::chrono::seconds(60);

}  // namespace

void Channel::receive_frame(Position& position, Payload frame, Nanos now) {
    const Position begin = std::exchange(position, position + length_bytes + frame.size());
    incoming_.reassembly.add_frame(begin, std::move(frame), carrier_);
    incoming_.stream_lags = incoming_.reassembly.delivered() > position + largest_stream_lag;
    // If TCP works while datagrams go unanswered, UDP is blocked or throttled.
    if (keeps_frames() && age_of(silent_since_, now) >= stall_time(now) &&
        std::exchange(outrun_, sent_) != sent_)
        note_losses(CongestionWindow::burst / 2, now);
    schedule_stream_ack(begin / bytes_per_ack != position / bytes_per_ack, now);
}

void Channel::receive_marker(Position position) {
    incoming_.stream_lags = false;
    incoming_.reassembly.skip_to(position, carrier_);
}

/// Schedules the acknowledgement of a frame from TCP, without a delay if `is_due` is true.
void Channel::schedule_stream_ack(bool is_due, Nanos now) {
    if (!paths_.any_is_up() || incoming_.route == Route::tcp_only) return;
    if (is_due || timers_.ack.is_stopped())
        timers_.ack.start(is_due || is_hurried(now) ? now : now + ack_delay(incoming_.route));
}

bool Channel::receive_packet(std::string_view bytes, Nanos now) {
    const std::optional<Packet> packet = decode(bytes);
    if (!packet || packet->newest > sent_ || packet->delivered > queue_.end()) return false;
    paths_.receive(*packet, now);
    if (const std::uint64_t age = incoming_.newest - packet->number;
        packet->number <= incoming_.newest &&
        (age >= replay_window || (incoming_.received >> age & 1) != 0))
        return true;
    if (incoming_.stream_lags && is_spare_copy(*packet)) return true;
    if (packet->is_ahead) {
        carrier_.deliver(base::copy_of(packet->data));
    } else if (!packet->data.empty() &&
               !incoming_.reassembly.add_bytes(packet->position, packet->data, carrier_)) {
        return true;
    }
    record_arrival(*packet, now);
    apply_acknowledgement(*packet, now);
    has_work_ = true;
    return true;
}

bool Channel::expects_copies() const {
    return incoming_.route == Route::tcp_first && paths_.peer_uses_several();
}

bool Channel::is_spare_copy(const Packet& packet) const {
    return expects_copies() && !packet.is_ahead && !packet.data.empty() &&
           packet.ack == Packet::Ack::not_needed;
}

void Channel::record_arrival(const Packet& packet, Nanos now) {
    if (packet.number > incoming_.newest) {
        const std::uint64_t step = packet.number - incoming_.newest;
        // A gap means that a packet was lost. That of a spare copy does not affect TCP's path.
        if (step > 1 && !expects_copies() && incoming_.newest != 0) {
            timers_.lossy.start(now + loss_memory);
            timers_.ack.advance(is_hurried(now) ? now : now + ack_delay());
        }
        incoming_.received = step < replay_window ? incoming_.received << step : 0;
        incoming_.newest = packet.number;
        incoming_.owes_ack |= packet.ack != Packet::Ack::not_needed;
        if (packet.is_ahead || packet.data.empty()) {
            incoming_.route = static_cast<Route>(packet.position);
        } else if (is_spare_copy(packet)) {
            // Acknowledge it like the original. This also detects a failure of TCP's path, because
            // acknowledgements go out on every path.
            schedule_stream_ack(false, now);
        } else {
            incoming_.route = Route::datagrams;
        }
    }
    incoming_.received |= std::uint64_t{1} << (incoming_.newest - packet.number);
    if (packet.ack == Packet::Ack::soon) timers_.ack.advance(now + ack_delay());
    if (packet.ack == Packet::Ack::immediately) timers_.ack.start(now);
}

void Channel::apply_acknowledgement(const Packet& packet, Nanos now) {
    const Position before = queue_.acknowledged();
    const std::size_t in_flight = window_.in_flight();
    const bool was_repeated_by_stream =
        before < std::min(routed_, queue_.streamed()) && stall_probe_ != 0 && in_flight > 0;
    queue_.acknowledge(packet.delivered);
    settle_arrivals(packet, now);
    if (queue_.acknowledged() > before) {
        next_ = std::max(next_, queue_.acknowledged());
        routed_ = std::max(routed_, next_);
        stall_probe_ = stream_failures_ = 0;
        stalled_since_ = base::never;
        timers_.probe.stop();
        // If TCP has delivered frames whose datagrams are still missing, UDP may be throttled.
        if (was_repeated_by_stream && window_.in_flight() == in_flight && is_lossy(now))
            note_losses(CongestionWindow::burst, now);
    }
    if (packet.newest <= confirmed_) return;
    confirmed_ = packet.newest;
    const Nanos silence = age_of(silent_since_, now);
    const bool was_silent = silence >= stall_time(now) && !breaker_.is_open(now);
    silent_since_ = confirmed_ < awaited_ ? now : base::never;
    // Keep the probe only if it is the first after unacknowledged TCP frames (see is_overtaken).
    if (!waits_for_stream() || stall_probe_ != 0 || !keeps_frames()) timers_.probe.stop();
    if (state_ == State::fallback && !breaker_.is_open(now)) state_ = State::active;

    speed_.measure(paths_.of_stream(), now);
    detect_losses(now);
    // stall_probe_ was sent after the stalled TCP frames. If it or a later packet has reached the
    // peer before them, assume that TCP has lost the frames, and resend them as datagrams.
    const bool is_overtaken = stall_probe_ != 0 && confirmed_ >= stall_probe_;
    if ((is_overtaken || !lost_.empty()) && waits_for_stream() && keeps_frames()) {
        routed_ = std::max(routed_, queue_.repairable_end());
        if (is_overtaken && next_ == queue_.acknowledged() && next_ < routed_)
            timers_.throttled.stop();
    }
    if (!was_silent) return;
    size_.forget_losses();  // An outage drops packets of every size.
    carrier_.restored(silence);
}

/// Records the packets that `packet` acknowledges.
void Channel::settle_arrivals(const Packet& packet, Nanos now) {
    for (Sent& sent : sent_packets_) {
        if (sent.number > packet.newest) break;
        if (sent.has_arrived) continue;
        const Segment& segment = sent.segment;
        const std::uint64_t age = packet.newest - sent.number;
        sent.has_arrived = age < replay_window
                               ? (packet.received >> age & 1) != 0
                               : segment.size > 0 && segment.ahead.size() == 0 &&
                                     segment.position + segment.size <= packet.delivered;
        if (!sent.has_arrived) continue;
        // While TCP carries the frames, packets with data are too rare to measure the loss rate.
        if (segment.size > 0 || prefers_tcp(now)) window_.note_delivery();
        if (segment.size == 0) continue;
        size_.note_arrival(segment.size);
        window_.remove(std::exchange(sent.segment, {}).size);
    }
}

/// Declares a packet lost if the peer has received a later one, and 9/8 of a round trip have passed
/// since it was sent (RFC 9002, section 6.1.2).
void Channel::detect_losses(Nanos now) {
    const Path& path = paths_.fastest();
    Nanos threshold = std::max(path.round_trip, path.latest_round_trip) * 9 / 8;
    // On a slow link, each loss moves frames from TCP to datagrams on all paths. Jitter must not
    // count as loss there, or those datagrams would cause the next one.
    if (mode(now) == Mode::slow) threshold = std::max(threshold, path.timeout());
    timers_.loss.stop();
    int losses = 0;
    for (; !sent_packets_.empty() && sent_packets_.front().number <= confirmed_;
         sent_packets_.pop_front()) {
        Sent& sent = sent_packets_.front();
        if (sent.has_arrived) continue;
        if (now < sent.at + threshold) {
            timers_.loss.start(sent.at + threshold);
            break;
        }
        size_.note_loss(sent.segment.size, now);
        if (sent.segment.size == 0) continue;
        ++losses;
        handle_loss(std::move(sent.segment), now);
    }
    note_losses(losses, now);
}

void Channel::handle_loss(Segment segment, Nanos now) {
    window_.remove(segment.size);
    timers_.lossy.start(now + loss_memory);
    // Random loss rarely delays a segment this long (compare RFC 9002, section 7.6). Do not extend
    // a back-off: it makes segments overdue itself, so random loss could keep it going forever.
    const Nanos age = now - segment.first_sent_at;
    if (++segment.losses >= 3 && !timers_.backoff.is_running(now) &&
        age > 3 * paths_.fastest().timeout() + std::chrono::milliseconds(10))
        timers_.backoff.start(now + loss_memory);
    // Do not try TCP if the loss seems random: it would lose packets too, and a frame would stall.
    if (!is_hurried(now) && !timers_.tcp_tried.is_running(now)) {
        timers_.throttled.start(now + throttled_for);
        timers_.tcp_tried.start(now + throttled_for);
    }
    // Resend a frame from send_ahead() only until the next heartbeat supersedes it.
    if (segment.ahead.size() == 0 || (age < heartbeat_ && lost_.size() < replay_window))
        lost_.push_back(std::move(segment));
}

void Channel::note_losses(int count, Nanos now) {
    if (!window_.note_losses(count)) return;
    breaker_.trip(now);
    stop_keeping(now);
}

}  // namespace quorate::channel
