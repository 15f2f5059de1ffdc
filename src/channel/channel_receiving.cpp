// Handles a Channel's incoming frames, packets and acknowledgements, and detects lost packets.
#include <algorithm>
#include <utility>

#include "channel/channel.h"
#include "channel/channel_shared.h"

namespace quorate::channel {

namespace {

/// Frames from TCP are acknowledged at least once per this many bytes.
constexpr Position bytes_per_ack = 256 << 10;
/// Bounds the sender's TCP backlog. If datagrams get more than this many bytes ahead of TCP, the
/// receiver ignores spare copies. Frames are then acknowledged only as fast as TCP delivers them,
/// which slows the sender down.
constexpr Position largest_stream_lag = 32 << 10;
/// One event, such as the loss of a whole burst, counts as at most this many losses in the circuit
/// breaker (breaker.h). A single event thus cannot move a healthy link to TCP.
constexpr int max_losses_per_event = 8;
/// How long a link counts as lossy after a loss. Also the duration of the back-off that follows
/// repeated losses (see backs_off_until_).
constexpr Nanos loss_memory = std::chrono::seconds(5);
/// The channel backs off if a segment has been lost persistent_losses times and is older than three
/// timeouts plus congestion_margin. Random loss rarely delays a segment that long. RFC 9002,
/// section 7.6, has a similar test for persistent congestion.
constexpr Nanos congestion_margin = std::chrono::milliseconds(10);
constexpr int persistent_losses = 3;
/// If a LAN loses at least this fraction of its datagrams, adapt_to_loss() suspects a UDP rate
/// limiter and tries TCP. The value is high because TCP slows commits if the loss is just random.
constexpr double policed_loss = 0.3;
/// How long new frames go over TCP after a datagram loss that does not look random.
constexpr Nanos stream_preference = std::chrono::seconds(60);
constexpr Nanos reordering_memory = std::chrono::seconds(30);
/// Repeated outages indicate congestion collapse only if every path loses at least this fraction.
constexpr double collapse_loss = 0.3;

}  // namespace

void Channel::receive_frame(Position& position, Payload frame, Nanos now) {
    const Position begin = std::exchange(position, position + length_bytes + frame.size());
    reassembly_.add_frame(begin, std::move(frame), carrier_);
    stream_lags_ = reassembly_.delivered() > position + largest_stream_lag;
    // If TCP works while datagrams go unanswered, UDP is blocked or throttled. Report that to the
    // breaker as losses, at most once per packet sent.
    if (keeps_frames_ && age_of(silent_since_, now) >= stall_time(now) &&
        std::exchange(outrun_, sent_at_) != sent_at_) {
        breaker_.note_losses(max_losses_per_event / 2, now);
        follow_breaker(now);
    }
    // Acknowledge immediately after every bytes_per_ack bytes, so that a fast sender can free its
    // copies of the frames.
    schedule_stream_ack(begin / bytes_per_ack != position / bytes_per_ack, now);
}

void Channel::receive_marker(Position position) {
    stream_lags_ = false;
    reassembly_.skip_to(position, carrier_);
}

/// Schedules an acknowledgement for a frame that the peer sent over TCP. If `is_due` is true, the
/// acknowledgement is not delayed.
void Channel::schedule_stream_ack(bool is_due, Nanos now) {
    const bool was_idle = now > std::exchange(frame_at_, now) + 2 * heartbeat_;
    if (!paths_.any_is_up() || peer_route_ == Route::tcp_only) return;
    if (ack_at_ != base::never && !is_due) return;
    // On an idle link, halve the delay, so that even under congestion the acknowledgement arrives
    // before the peer sends a probe. A large group has hundreds of idle links, and their probes
    // would worsen the congestion.
    const Nanos delay = std::max(ack_delay_for(peer_route_) / (was_idle ? 2 : 1), ack_delay_);
    ack_at_ = is_due || is_hurried(now) ? now : now + delay;
    deadline_ = std::min(deadline_, ack_at_);
}

bool Channel::receive_packet(std::string_view bytes, Nanos now) {
    const std::optional<Packet> packet = decode(bytes);
    if (!packet || packet->newest > sent_ || packet->delivered > queue_.end()) return false;
    if (paths_.receive(*packet, now)) note_reordering(now);
    if (!is_new(packet->number)) return true;
    // Ignore spare copies (datagram duplicates of TCP frames) while TCP lags far behind.
    // Acknowledging them would let the peer keep sending faster than TCP's path allows. TCP's
    // backlog would grow without limit and delay the next long frame, which only TCP can carry.
    if (stream_lags_ && is_spare_copy(*packet)) return true;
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

/// Returns whether the peer probably sends spare copies (see send_spare_copies()).
bool Channel::expects_copies() const {
    return peer_route_ == Route::tcp_first && paths_.peer_uses_several();
}

bool Channel::is_spare_copy(const Packet& packet) const {
    return expects_copies() && !packet.is_ahead && !packet.data.empty() &&
           packet.ack == Packet::Ack::not_needed;
}

void Channel::record_arrival(const Packet& packet, Nanos now) {
    if (packet.number > newest_) {
        const std::uint64_t step = packet.number - newest_;
        // A gap in the packet numbers means that a packet was lost, so mark the link as lossy.
        // Ignore gaps while the peer sends over TCP with spare copies on another path: the missing
        // packet is probably such a copy, and its loss does not affect TCP's path.
        if (step > 1 && !expects_copies() && newest_ != 0 && now >= reorders_until_) {
            lossy_until_ = now + loss_memory;
            ack_at_ = is_hurried(now) ? now : std::min(ack_at_, now + ack_delay_);
        }
        received_ = step < replay_window ? received_ << step : 0;
        newest_ = packet.number;
        peer_waits_ |= packet.ack != Packet::Ack::not_needed;
        if (packet.is_ahead || packet.data.empty()) {
            peer_route_ = static_cast<Route>(packet.position);
        } else if (is_spare_copy(packet)) {
            // Acknowledge a spare copy as if the original frame had arrived over TCP. This also
            // detects a failure of TCP's path: acknowledgements go out on every path, and a path
            // that stops delivering them is declared down.
            schedule_stream_ack(false, now);
        } else if (packet.position > 0) {
            peer_route_ = Route::datagrams;
        }
    }
    received_ |= std::uint64_t{1} << (newest_ - packet.number);
    if (packet.ack == Packet::Ack::soon) ack_at_ = std::min(ack_at_, now + ack_delay_);
    if (packet.ack == Packet::Ack::immediately) ack_at_ = now;
}

void Channel::note_reordering(Nanos now) {
    // The link reorders packets, so the gaps that marked it as lossy may not have been losses.
    if (now >= reorders_until_) lossy_until_ = prefers_stream_until_ = base::long_ago;
    reorders_until_ = now + reordering_memory;
}

void Channel::apply_acknowledgement(const Packet& packet, Nanos now) {
    const Position before = queue_.acknowledged();
    const bool was_repeated_by_stream = before < std::min(routed_, queue_.streamed()) &&
                                        stall_probe_ != 0 && in_flight_segments_ > 0;
    const std::size_t segments_before = in_flight_segments_;
    reported_delivered_ = std::max(reported_delivered_, packet.delivered);
    queue_.acknowledge(packet.delivered);
    settle_arrivals(packet, now);
    if (queue_.acknowledged() > before) {
        // If TCP has delivered frames whose datagrams are still missing, UDP may be blocked.
        if (was_repeated_by_stream && in_flight_segments_ == segments_before && is_lossy(now))
            breaker_.note_losses(max_losses_per_event, now);
        next_ = std::max(next_, queue_.acknowledged());
        routed_ = std::max(routed_, next_);
        stall_probe_ = stream_failures_ = 0;
        stalled_since_ = probe_at_ = base::never;
    }
    if (packet.newest <= confirmed_) return follow_breaker(now);
    confirmed_ = packet.newest;
    const Nanos silence = age_of(silent_since_, now);
    const bool was_silent = silence >= stall_time(now) && breaker_.is_closed();
    if (was_silent) {
        outage_ended_at_ = now;
        breaker_.note_outage(silence, 3 * heartbeat_, paths_.all_lose(collapse_loss), now);
    }
    silent_since_ = confirmed_ < awaited_ ? now : base::never;
    // The peer has responded, so cancel the scheduled probe. Keep it only if TCP frames are
    // unacknowledged and no probe has followed them yet. That probe is needed to find out whether
    // TCP has lost them (see is_overtaken below).
    if (!waits_for_stream() || stall_probe_ != 0 || !keeps_frames_) probe_at_ = base::never;
    if (breaker_.is_closed()) keeps_frames_ = !is_suspended_;

    speed_.measure(paths_.of_stream(), now);
    detect_losses(now);
    // stall_probe_ was sent after the stalled TCP frames. If it or a later packet has reached the
    // peer before them, assume that TCP has lost the frames, and resend them as datagrams.
    const bool is_overtaken = stall_probe_ != 0 && confirmed_ >= stall_probe_;
    if (speed_.is_congested(now) && LinkSpeed::has_queue(paths_.fastest()) &&
        !size_.has_black_hole(now)) {
        // The link is congested, so leave retransmission to TCP. Sending the same frames as
        // datagrams too would halve the link's useful throughput.
        if (routed_ <= queue_.streamed()) routed_ = next_;
    } else if ((is_overtaken || !lost_.empty()) && waits_for_stream() && breaker_.is_closed()) {
        routed_ = std::max(routed_, queue_.repairable_end());
        if (next_ < routed_ && route(now) == Route::tcp_first) lossy_until_ = now + loss_memory;
        if (is_overtaken && next_ == queue_.acknowledged() && next_ < routed_)
            prefers_stream_until_ = base::long_ago;
    }
    if (breaker_.wants_trial(now) && confirmed_ >= awaited_) probe_at_ = now;
    if (was_silent) carrier_.restored(silence);
}

/// Records the packets that `packet` acknowledges.
void Channel::settle_arrivals(const Packet& packet, Nanos now) {
    for (Sent& sent : sent_packets_) {
        if (sent.number > packet.newest) break;
        if (sent.state == Sent::State::arrived) continue;
        const Segment& segment = sent.segment;
        const std::uint64_t distance = packet.newest - sent.number;
        const bool has_arrived = distance < replay_window
                                     ? (packet.received >> distance & 1) != 0
                                     : segment.size > 0 && segment.ahead.size() == 0 &&
                                           segment.position + segment.size <= packet.delivered;
        if (!has_arrived) continue;
        if (std::exchange(sent.state, Sent::State::arrived) == Sent::State::lost) {
            note_reordering(now);
            size_.note_arrival(sent.lost_bytes);
        }
        paths_.credit(segment.size + sent.copied_bytes);
        if (sent.is_trial) breaker_.note_trial(true, now);
        if (segment.size > 0 || streams_new_frames(now)) breaker_.note_delivery();
        if (segment.size == 0) continue;
        size_.note_arrival(segment.size);
        in_flight_bytes_ -= max_header_bytes + std::exchange(sent.segment, {}).size;
        --in_flight_segments_;
    }
}

/// Returns whether `sent` may still be queued in the network, even if later packets have arrived.
/// That is possible if `sent` took only one path, and the later packets arrived on other paths.
bool Channel::may_be_queued(const Sent& sent) const {
    if (!sent.only_path) return false;
    const Path& path = paths()[*sent.only_path];
    return path.state == PathState::up &&
           static_cast<std::int32_t>(sent.sequence - path.confirmed) > 0;
}

/// Handles the loss of the packet that carried `segment` at `sent_at`.
void Channel::adapt_to_loss(Segment& segment, Nanos sent_at, Nanos now) {
    lossy_until_ = now + loss_memory;
    // Back off if `segment` was lost several times and is long overdue, which suggests a rate
    // limiter. Do not extend a back-off that is in progress: backing off itself makes segments
    // overdue, so random loss could keep it going forever.
    if (++segment.losses >= persistent_losses && now >= backs_off_until_ &&
        now - segment.first_sent_at > 3 * paths_.fastest().timeout() + congestion_margin)
        backs_off_until_ = now + loss_memory;
    // Treat the loss as random if there is no sign of another cause. On a LAN, heavy loss suggests
    // a rate limiter. On a slow link, queueing delay suggests congestion.
    const bool looks_random =
        (is_hurried(now) && !paths_.all_lose(policed_loss)) ||
        (speed_.is_slow(now) && !LinkSpeed::has_queueing_delay(paths_.fastest()));
    // Try TCP for new frames, in case the network limits only UDP or the datagrams overload it. Do
    // not try if the loss is random: TCP would lose packets too, and a frame would stall.
    if (!looks_random && sent_at >= outage_ended_at_ && now >= may_prefer_stream_at_)
        prefers_stream_until_ = may_prefer_stream_at_ = now + stream_preference;
}

/// Declares a packet lost if the peer has received a later packet and a waiting time has passed.
/// The wait starts when the packet is sent, and normally lasts 9/8 of a round trip (RFC 9002,
/// section 6.1.2). On a link that reorders packets, the wait is a little over Path::timeout(), so
/// that late packets have time to arrive.
void Channel::detect_losses(Nanos now) {
    const Path& path = paths_.fastest();
    const Nanos threshold = now < reorders_until_
                                ? path.timeout() + path.round_trip / 4
                                : std::max(path.round_trip, path.latest_round_trip) * 9 / 8;
    loss_at_ = base::never;
    int losses = 0;
    int losses_in_outage = 0;
    for (Sent& sent : sent_packets_) {
        if (sent.number >= confirmed_) break;
        if (sent.state != Sent::State::in_flight || may_be_queued(sent)) continue;
        if (now < sent.at + threshold) {
            loss_at_ = sent.at + threshold;
            break;
        }
        sent.state = Sent::State::lost;
        if (sent.is_trial) breaker_.note_trial(false, now);
        Segment segment = std::exchange(sent.segment, {});
        sent.lost_bytes = segment.size;
        if (segment.size == 0 && !sent.is_trial && sent.copied_bytes == 0) size_.note_loss(0, now);
        if (segment.size == 0) continue;
        in_flight_bytes_ -= max_header_bytes + segment.size;
        --in_flight_segments_;
        adapt_to_loss(segment, sent.at, now);
        ++(sent.at < outage_ended_at_ ? losses_in_outage : losses);
        // size_ infers an MTU black hole from the loss of long packets. Skip losses with another
        // cause: an outage drops all packets, and a full queue drops long packets first.
        if (sent.at >= outage_ended_at_ &&
            !(speed_.is_congested(now) && LinkSpeed::has_queue(path)))
            size_.note_loss(segment.size, now);
        // Resend a frame from send_ahead() for one heartbeat interval at most. After that, the next
        // heartbeat supersedes it.
        const bool is_current =
            now < segment.first_sent_at + heartbeat_ && lost_.size() < replay_window;
        if (is_current || segment.ahead.size() == 0) lost_.push_back(std::move(segment));
    }
    // Keep the record of a lost packet while a late acknowledgement could still cover it.
    const auto is_settled = [&](const Sent& sent) {
        return sent.state == Sent::State::arrived ||
               (sent.state == Sent::State::lost && sent.number + replay_window <= confirmed_);
    };
    while (!sent_packets_.empty() && is_settled(sent_packets_.front())) sent_packets_.pop_front();
    // Cap the counts, so that a single burst cannot trip the breaker. Losses during an outage count
    // even less, because falling back to TCP would not have helped.
    breaker_.note_losses(std::min(losses, max_losses_per_event) + std::min(losses_in_outage, 2),
                         now);
    follow_breaker(now);
}

}  // namespace quorate::channel
