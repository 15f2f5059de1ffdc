#include "channel/channel.h"

#include <algorithm>
#include <utility>

#include "channel/channel_shared.h"

namespace quorate::channel {

namespace {

/// If more bytes than this are unacknowledged, send() passes the frames to TCP.
constexpr std::size_t largest_backlog = 32 << 10;
/// send_spare_copies() treats a path as overloaded only if its queueing delay exceeds this value.
/// The value is high so that a single burst on a low-bandwidth link does not count as overload.
constexpr Nanos least_overload_delay = std::chrono::milliseconds(200);
constexpr std::size_t max_sent_packets = 512;
/// If the frames waiting for transmit() need more datagrams than this, they go over TCP to save CPU
/// time, unless the link is lossy.
constexpr std::size_t segments_per_batch = 2;
constexpr Nanos oldest_repeated_heartbeat = std::chrono::milliseconds(100);
constexpr std::uint64_t kept_in_an_outage = 1 << 20;
/// report_no_progress() falls back to TCP only if every path that is up has at least this loss
/// rate. Each link that falls back reduces the load, and once the loss is just below this rate, no
/// more links follow. An election over TCP must therefore be able to succeed at this loss rate.
constexpr double overload_loss = 0.1;

}  // namespace

void Channel::set_heartbeat(Nanos heartbeat) {
    heartbeat_ = heartbeat;
    ack_delay_ = std::clamp<Nanos>(heartbeat / 5, std::chrono::milliseconds(1),
                                   std::chrono::milliseconds(5));
}

void Channel::set_packet_limit(std::size_t bytes, Nanos now) {
    const bool was_too_long = size_.loses_only_long_packets(now);
    size_.set_limit(bytes);
    // If only oversized packets were lost and the new limit prevents them, the link is no longer
    // lossy. Record that at once, so that bursts return to TCP, which uses less CPU time.
    if (was_too_long && !size_.has_black_hole(now)) lossy_until_ = base::long_ago;
}

void Channel::start(std::size_t path_count, Nanos now) {
    stop_keeping(now);
    paths_ = Paths(std::min(path_count, max_paths));
    reassembly_ = {};
    breaker_ = {};
    sent_packets_.clear();
    reported_delivered_ = 0;
    stream_failures_ = 0;
    peer_route_ = announced_route_ = Route::datagrams;
    stream_lags_ = false;
    speed_ = {};
    prefers_stream_until_ = may_prefer_stream_at_ = base::long_ago;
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

void Channel::report_no_progress(Nanos now) {
    const bool is_first = now > std::exchange(no_progress_at_, now) + 3 * heartbeat_;
    if (is_first || !is_up() || !paths_.all_lose(overload_loss)) overloaded_since_ = now;
    // Wait four election timeouts before falling back to TCP, in case the loss is just random. With
    // random loss, an election soon succeeds over datagrams, but might never succeed over TCP.
    const Nanos timeout = std::max<Nanos>(std::chrono::seconds(1), 12 * heartbeat_);
    // If this link has only just returned to datagrams, do not fall back again yet. The election
    // may be failing because other links are still on TCP, so give them time to return too.
    if (breaker_.has_settled(now) && now >= overloaded_since_ + timeout)
        breaker_.note_collapse(now);
}

void Channel::connected(std::span<base::OutgoingFrame> unsent, Nanos now) {
    is_suspended_ = is_redialling_ = false;
    queue_.rewind(unsent);
    mark();
    stream_all(now);
}

void Channel::redialled(Nanos now) {
    if (!is_up() || speed_.is_congested(now)) return;
    is_redialling_ = true;
    routed_ = std::max(routed_, queue_.repairable_end());
    deadline_ = now;
}

void Channel::suspend(Nanos now) {
    deadline_ = now;
    transmit(now);
    is_suspended_ = true;
    stop_keeping(now);
}

void Channel::stream_failed(Nanos now) {
    // Count the failure only while datagrams work. Otherwise the network is down, not just TCP.
    if (!is_up() || age_of(silent_since_, now) >= keepalive_interval) return;
    // If three connections in a row have failed without delivering a frame, stop resending the same
    // frames on each new connection. Tripping the breaker discards the channel's copies, so those
    // frames are lost.
    if (++stream_failures_ > 2) {
        breaker_.trip(now);
        follow_breaker(now);
    }
    // While TCP reconnects, send the frames as datagrams on all paths. Spare copies are not enough,
    // because they avoid TCP's path. For example, if path A fails and TCP reconnects on B, the
    // spare copies could all take the failed path A.
    if (paths_.several_are_up()) redialled(now);
}

bool Channel::waits_for_stream() const {
    return std::max(queue_.acknowledged(), routed_) < queue_.streamed();
}

bool Channel::is_held_up(Nanos now) const {
    if (!keeps_frames_ || kept_bytes() == 0) return false;
    return next_ < routed_ || age_of(queue_.streaming_since(), now) >
                                  paths_.timeout() + ack_delay_ + ack_delay_for(route(now));
}

bool Channel::may_be_held_up(Nanos now) const {
    const bool has_burst = !streams_new_frames(now) || kept_bytes() > max_repaired_frame;
    return is_held_up(now) || (is_up() && waits_for_stream() && has_burst);
}

// ---- sending ----

void Channel::send(base::OutgoingFrame frame, Nanos now) {
    if (carries_heartbeats(now)) urgent_frame_at_ = now;
    const bool is_bulk = frame.size() > max_repaired_frame;
    // A long frame can fill a slow link's queues and delay the next heartbeat. So before sending
    // the frame, send the previous heartbeat again, even though the peer already has it. The
    // duplicate restarts the peer's election timer, which gives the next heartbeat more time.
    const Nanos heartbeat_age = now - heartbeat_at_;
    if (is_bulk && queued_heartbeat_.size > 0 && queued_heartbeat_.position < queue_.begin() &&
        is_up() && heartbeat_age > ack_delay_ && heartbeat_age < oldest_repeated_heartbeat) {
        send_segment(std::exchange(queued_heartbeat_, {}), now);
    }
    queue_.push(std::move(frame));
    ++queued_frames_;
    deadline_ = base::long_ago;
    if (!keeps_frames_ && !is_suspended_ && now >= sent_at_ + keepalive_interval) probe_at_ = now;
    if (is_bulk || waits_for_stream() || kept_bytes() > largest_backlog || !is_up() ||
        streams_new_frames(now))
        stream_all(now);
}

/// Returns whether one datagram may carry `frame` past the queued frames.
bool Channel::may_overtake(const base::OutgoingFrame& frame, Nanos now) const {
    return is_up() && frame.size() > 0 && frame.size() <= size_.data_bytes(now) && !is_blocked();
}

bool Channel::send_ahead(const base::OutgoingFrame& frame, Nanos now) {
    const bool probed_slowly = silent_since_ != base::never && !carries_heartbeats(silent_since_);
    urgent_frame_at_ = now;
    if (probed_slowly && probe_at_ != base::never) {
        probe_at_ = std::min(probe_at_, now + probe_interval(now));
        deadline_ = std::min(deadline_, probe_at_);
    }
    if (!may_overtake(frame, now) || in_flight_bytes_ >= most_in_flight + 2 * max_packet_bytes)
        return false;
    // Let the frame overtake the queue only if there is a backlog. is_held_up() detects a backlog
    // once an acknowledgement is overdue. On a slow link, that takes longer than a heartbeat
    // interval. To react sooner on such a link, also check how many bytes are unacknowledged.
    const bool has_slow_backlog =
        route(now) == Route::tcp_first && kept_bytes() > max_repaired_frame;
    if (!is_held_up(now) && !has_slow_backlog) {
        heartbeat_at_ = now;
        queued_heartbeat_ = {queue_.end(), frame.size(), frame.whole()};
        return false;
    }
    paths_.refill(heartbeat_, now);
    if (!paths_.has_tokens(&Path::reserve) && !paths_.has_tokens(&Path::bucket)) return false;
    send_segment({.size = frame.size(), .ahead = frame.whole()}, now);
    deadline_ = base::long_ago;
    // If acknowledgements are overdue, UDP may be blocked. Return false in that case, so that the
    // caller also passes the frame to send().
    return age_of(silent_since_, now) < stall_time(now);
}

void Channel::send_copy_ahead(const base::OutgoingFrame& frame, Nanos now) {
    if (!may_overtake(frame, now)) return;
    paths_.refill(heartbeat_, now);
    if (!may_send_data(now)) return;
    send_segment({.size = frame.size(), .ahead = frame.whole()}, now);
    deadline_ = base::long_ago;
}

void Channel::transmit(Nanos now) {
    if (now < deadline_) return;
    paths_.refill(heartbeat_, now);
    if (now >= loss_at_) detect_losses(now);
    if (keeps_frames_) choose_route(now);
    send_segments(now);
    send_spare_copies(now);
    if (now >= std::min(probe_at_, ack_at_)) send_probe_or_ack(now);
    const bool awaits_delivery =
        keeps_frames_ && queue_.acknowledged() < queue_.end() &&
        (confirmed_ < awaited_ || in_flight_segments_ == 0 || queue_.is_all_streamed() ||
         std::ranges::any_of(sent_packets_, [this](const Sent& sent) {
             return sent.segment.size > 0 && may_be_queued(sent);
         }));
    if (awaits_delivery) stalled_since_ = std::min(stalled_since_, now);
    const bool awaits_ack = confirmed_ < awaited_ && !is_suspended_ &&
                            (keeps_frames_ || age_of(silent_since_, now) < longest_outage);
    if (probe_at_ == base::never && (awaits_delivery || awaits_ack))
        probe_at_ = now + probe_interval(now);
    deadline_ = std::min({probe_at_, ack_at_, loss_at_});
}

/// Assigns the new frames to datagrams or to TCP, and repeats stalled frames over TCP.
void Channel::choose_route(Nanos now) {
    if (!is_up() &&
        (age_of(silent_since_, now) >= longest_outage || kept_bytes() > kept_in_an_outage)) {
        stream_failures_ = 0;
        return stop_keeping(now);
    }
    if (std::exchange(queued_frames_, 0) > 0) {
        const Position batch = queue_.end() - next_;
        const bool is_burst = batch > segments_per_batch * size_.data_bytes(now) ||
                              in_flight_bytes_ + batch > most_in_flight;
        if (is_burst && !is_stream_impaired(now)) return stream_all(now);
        routed_ = queue_.end();
    }
    // If the datagrams have stalled, resend their frames over TCP. Without recent loss, the
    // datagrams are probably just queued in the network, so wait an extra `margin`. Keep it short:
    // if a firewall has started to block UDP, heartbeats must switch to TCP before the leader's
    // lease expires.
    const Nanos margin = is_lossy(now) ? Nanos{} : heartbeat_ / 5;
    if (age_of(stalled_since_, now) >= stall_time(now) + margin) stream_all(now);
}

void Channel::stream_all(Nanos now) {
    queue_.stream_all(carrier_, now);
    queued_frames_ = 0;
    if (!keeps_frames_) queue_.discard();
}

void Channel::stop_keeping(Nanos now) {
    keeps_frames_ = is_redialling_ = false;
    stream_all(now);
    stalled_since_ = base::never;
    next_ = routed_ = queue_.acknowledged();
    for (Sent& sent : sent_packets_) sent.segment = {};
    lost_.clear();
    queued_heartbeat_ = {};
    in_flight_bytes_ = in_flight_segments_ = 0;
}

void Channel::follow_breaker(Nanos now) {
    if (keeps_frames_ && !breaker_.is_closed()) stop_keeping(now);
}

void Channel::send_segments(Nanos now) {
    if (queued_heartbeat_.position > queue_.begin() && is_held_up(now) && !is_blocked())
        send_segment(std::exchange(queued_heartbeat_, {}), now);
    while (!lost_.empty() && may_send_data(now)) {
        Segment segment = std::move(lost_.front());
        lost_.pop_front();
        if (segment.ahead.size() == 0) {
            const Position end = segment.position + segment.size;
            if (end <= queue_.begin()) continue;
            segment.position = std::max(segment.position, queue_.begin());
            const auto rest = static_cast<std::size_t>(end - segment.position);
            segment.size = std::min(rest, size_.data_bytes(now));
            if (segment.size < rest)
                lost_.push_front({segment.position + segment.size, rest - segment.size});
        }
        send_segment(std::move(segment), now);
    }
    while (next_ < routed_ && may_send_data(now)) {
        const auto size =
            std::min(static_cast<std::size_t>(routed_ - next_), size_.data_bytes(now));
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
    segment.first_sent_at = std::min(segment.first_sent_at, now);
    last_data_ = sent_ + 1;
    send_packet(packet, now).segment = std::move(segment);
    ++in_flight_segments_;
}

/// Sends *spare copies*: on a slow link, each new TCP frame is also sent in datagrams on a path
/// that TCP does not use. A slow link delays its acknowledgements by up to a heartbeat interval, so
/// it detects losses late. Without the copy, a lost heartbeat could be resent too late to renew the
/// leader's lease.
void Channel::send_spare_copies(Nanos now) {
    Position position = std::max({std::exchange(copied_, queue_.end()), queue_.begin(), routed_});
    // Copy only light traffic. More than max_repaired_frame unacknowledged bytes means that there
    // is either a backlog or a frame too long for datagrams.
    if (!is_up() || route(now) != Route::tcp_first || kept_bytes() > max_repaired_frame) return;
    const auto is_overloaded = [this](const Path& path) {
        return LinkSpeed::has_queue(path) &&
               path.round_trip > path.least_round_trip + std::max(heartbeat_, least_overload_delay);
    };
    while (position < queue_.end()) {
        // Stop if either path is overloaded:
        // - The spare path: copies would add to its load.
        // - TCP's path: copies would get frames acknowledged faster than TCP can carry them, so the
        //   sender would not slow down, and TCP's backlog would keep growing.
        const auto spare = paths_.beside_stream();
        if (!spare || is_overloaded(paths()[*spare]) || is_overloaded(paths_.of_stream())) return;
        std::array<char, max_packet_bytes> bytes;
        const auto size =
            std::min(static_cast<std::size_t>(queue_.end() - position), size_.data_bytes(now));
        queue_.read(position, std::span(bytes).first(size));
        Packet packet;
        packet.position = std::exchange(position, position + size);
        packet.data = {bytes.data(), size};
        fill_header(packet);
        emit(packet, spare, now).copied_bytes = size;
        // The peer acknowledges spare copies only after a delay. If that delay could run past
        // `down_at`, a working spare path might be declared down, so a prompt acknowledgement is
        // needed (see Paths::doubtful_after).
        const bool needs_ack =
            confirmed_ >= awaited_ &&
            paths()[*spare].down_at < now + paths_.timeout() + ack_delay_for(Route::tcp_first);
        // A spare copy can neither request an acknowledgement nor announce the route, so schedule
        // an empty packet to do that. The peer recognises spare copies only after Route::tcp_first
        // has been announced.
        if (needs_ack || announced_route_ != Route::tcp_first)
            ack_at_ = std::min(ack_at_, now + ack_delay_);
    }
}

void Channel::send_probe_or_ack(Nanos now) {
    Packet packet;
    std::array<char, max_packet_bytes> padding;
    const bool is_trial = now >= probe_at_ && breaker_.wants_trial(now);
    if (is_trial) {
        // Pad the probe, to test whether full-size packets arrive. The padding poses as data that
        // the peer has already received (from position 0), so the peer drops it as a duplicate.
        //
        // A peer that has just reset its channel takes the padding for new data, but does not
        // deliver it: the 0xff bytes look like the start of an incomplete 65,535-byte frame.
        padding.fill('\xff');
        packet.data = {padding.data(), static_cast<std::size_t>(std::min<Position>(
                                           size_.data_bytes(now), reported_delivered_))};
    }
    send_packet(packet, now).is_trial = is_trial;
}

/// Assigns the next packet number to `packet`, and fills in its acknowledgement fields.
void Channel::fill_header(Packet& packet) {
    packet.number = ++sent_;
    packet.newest = newest_;
    packet.received = received_;
    packet.delivered = reassembly_.delivered();
}

Channel::Sent& Channel::send_packet(Packet& packet, Nanos now) {
    const bool has_route_field = packet.is_ahead || packet.data.empty();
    announced_route_ = has_route_field ? route(now) : Route::datagrams;
    if (has_route_field) packet.position = static_cast<Position>(announced_route_);
    fill_header(packet);
    const bool is_probe = now >= probe_at_;
    // If the peer is waiting for this packet as an acknowledgement, the packet need not request one
    // itself. Should it be lost, the peer times out and sends a probe, which leads to a
    // retransmission. A heartbeat and its response thus take two datagrams instead of three.
    const bool is_response = peer_waits_ && !is_hurried(now);
    // Request an acknowledgement for data only if new data was sent since the last request. Without
    // this check, every packet would carry a request while data is in flight, even a plain
    // acknowledgement. The two sides would then acknowledge each other's acknowledgements forever.
    const bool asks_for_data = awaited_ < last_data_ &&
                               (in_flight_segments_ > 0 || (!packet.data.empty() && !is_response));
    const bool needs_ack = is_probe || asks_for_data ||
                           sent_ - std::max(confirmed_, awaited_) >= Paths::doubtful_after ||
                           !paths_.any_is_up();
    if (needs_ack) {
        const bool is_pressing = is_hurried(now) || in_flight_bytes_ > most_in_flight / 2 ||
                                 in_flight_segments_ > replay_window / 2;
        const bool is_urgent = is_probe || (asks_for_data && is_pressing);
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
    // On a slow link, resend TCP's data on another path if possible. On TCP's own path, the copy
    // would queue behind the original.
    const bool repeats_stream =
        !packet.is_ahead && !packet.data.empty() && packet.position < queue_.streamed();
    const auto only_path =
        repeats_stream && speed_.is_slow(now) ? paths_.beside_stream() : std::nullopt;
    return emit(packet, only_path, now);
}

/// Sends `packet` on `only_path`, or else on all paths, and returns its new record.
Channel::Sent& Channel::emit(Packet& packet, std::optional<std::size_t> only_path, Nanos now) {
    paths_.send(packet, carrier_, now, only_path);
    // Records of unacknowledged probes accumulate in an outage. To bound memory, drop the records
    // without a segment: they have no data to retransmit.
    if (sent_packets_.size() >= max_sent_packets)
        std::erase_if(sent_packets_, [](const Sent& sent) { return sent.segment.size == 0; });
    return sent_packets_.emplace_back(
        Sent{.number = sent_, .at = now, .only_path = only_path, .sequence = packet.sequence});
}

}  // namespace quorate::channel
