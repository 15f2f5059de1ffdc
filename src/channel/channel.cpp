#include "channel/channel.h"

#include <utility>

namespace quorate::channel {

namespace {

/// If more bytes than this are unacknowledged, send() passes the frames to TCP.
constexpr std::size_t largest_backlog = 32 << 10;
constexpr std::size_t max_sent_packets = 512;
/// If the frames waiting for transmit() need more datagrams than this, they go over TCP to save CPU
/// time, unless TCP is impaired.
constexpr std::size_t segments_per_batch = 2;
constexpr Nanos oldest_repeated_heartbeat = std::chrono::milliseconds(100);
constexpr std::uint64_t kept_in_an_outage = 1 << 20;
/// report_no_progress() trips the breaker only if every path that is up has at least this loss
/// rate. Each trip reduces the load, and once the loss is just below this rate, no more links
/// follow. An election over TCP must therefore be able to succeed at this loss rate.
constexpr double collapse_loss = 0.1;

}  // namespace

void Channel::start(std::size_t path_count, Nanos now) {
    stop_keeping(now);
    paths_ = Paths(std::min(path_count, max_paths));
    breaker_ = {};
    speed_ = {};
    timers_ = {};
    incoming_ = {};
    sent_packets_.clear();
    stream_failures_ = 0;
    announced_route_ = Route::datagrams;
    confirmed_ = sent_;
    silent_since_ = base::never;
}

void Channel::probe(Nanos now) {
    if (!keeps_frames()) silent_since_ = base::never;
    timers_.probe.start(now);
}

void Channel::monitor(Nanos now) {
    const bool is_due = now >= sent_at_ + keepalive_interval || paths_.any_is_unconfirmed();
    if (is_due && timers_.probe.is_stopped()) timers_.probe.start(now);
}

void Channel::report_no_progress(Nanos now) {
    // Wait four election timeouts, in case the loss is just random. With random loss, an election
    // soon succeeds over datagrams, but might never succeed over TCP.
    if (!timers_.stuck.is_running(now) || !is_up() || !paths_.all_lose(collapse_loss))
        timers_.collapse.start(now + std::max<Nanos>(std::chrono::seconds(1), 12 * heartbeat_));
    timers_.stuck.start(now + 3 * heartbeat_);
    if (!timers_.collapse.has_expired(now)) return;
    breaker_.trip(now, std::chrono::seconds(8));  // Lets the backlog drain and an election end.
    stop_keeping(now);
}

void Channel::connected(std::span<base::OutgoingFrame> unsent, Nanos now) {
    state_ = keeps_frames() ? State::active : State::fallback;
    queue_.rewind(unsent);
    mark();
    stream_all(now);
}

void Channel::redialled() {
    if (!is_up()) return;
    state_ = State::redialling;
    routed_ = std::max(routed_, queue_.repairable_end());
    has_work_ = true;
}

void Channel::suspend(Nanos now) {
    has_work_ = true;
    transmit(now);
    stop_keeping(now);
    state_ = State::suspended;
}

void Channel::stream_failed(Nanos now) {
    // Count the failure only while datagrams work. Otherwise the network is down, not just TCP.
    if (!is_up() || age_of(silent_since_, now) >= keepalive_interval) return;
    // After three connections without progress, discard the frames instead of resending them again.
    if (++stream_failures_ < 3) return;
    breaker_.trip(now);
    stop_keeping(now);
}

void Channel::send(base::OutgoingFrame frame, Nanos now) {
    // A busy leader sends log entries in place of heartbeats.
    if (timers_.heartbeats.is_running(now)) timers_.heartbeats.start(now + 6 * heartbeat_);
    const bool is_bulk = frame.size() > max_repaired_frame;
    // A long frame can fill a slow link's queues and delay the next heartbeat. A duplicate of the
    // previous one restarts the peer's election timer, which gives the next one more time.
    const Nanos heartbeat_age = age_of(last_heartbeat_.first_sent_at, now);
    if (is_bulk && last_heartbeat_.position < queue_.begin() && is_up() &&
        heartbeat_age > ack_delay() && heartbeat_age < oldest_repeated_heartbeat)
        repeat_heartbeat(now);
    queue_.push(std::move(frame));
    ++queued_frames_;
    has_work_ = true;
    // Only an acknowledgement ends the fallback, and the caller does not monitor() every link.
    if (state_ == State::fallback && now >= sent_at_ + keepalive_interval) timers_.probe.start(now);
    if (is_bulk || waits_for_stream() || kept_bytes() > largest_backlog || !is_up() ||
        prefers_tcp(now))
        stream_all(now);
}

/// Returns whether one datagram may carry `frame` past the queued frames.
bool Channel::may_overtake(const base::OutgoingFrame& frame, Nanos now) const {
    return is_up() && frame.size() > 0 && frame.size() <= size_.data_bytes(now) && !is_blocked();
}

bool Channel::send_ahead(const base::OutgoingFrame& frame, Nanos now) {
    const bool probed_slowly =
        silent_since_ != base::never && !timers_.heartbeats.is_running(silent_since_);
    timers_.heartbeats.start(now + 6 * heartbeat_);  // two lease periods
    if (probed_slowly && !timers_.probe.is_stopped())
        timers_.probe.advance(now + probe_interval(now));
    if (!may_overtake(frame, now) ||
        window_.in_flight() >= CongestionWindow::full_size + 2 * max_packet_bytes)
        return false;
    // Overtake only a backlog. is_held_up() detects one by an overdue acknowledgement, which takes
    // longer than a heartbeat interval on a slow link.
    if (!is_held_up(now) && (mode(now) != Mode::slow || kept_bytes() <= max_repaired_frame)) {
        last_heartbeat_ = {queue_.end(), frame.size(), frame.whole(), now};
        return false;
    }
    send_segment({.size = frame.size(), .ahead = frame.whole()}, now);
    return age_of(silent_since_, now) < stall_time(now);
}

void Channel::send_copy_ahead(const base::OutgoingFrame& frame, Nanos now) {
    if (may_overtake(frame, now) && may_send_data(now))
        send_segment({.size = frame.size(), .ahead = frame.whole()}, now);
}

void Channel::repeat_heartbeat(Nanos now) {
    const Segment heartbeat = std::exchange(last_heartbeat_, {});
    send_segment({.size = heartbeat.size, .ahead = heartbeat.ahead}, now);
}

Nanos Channel::deadline() const {
    if (has_work_) return base::long_ago;
    return std::min({timers_.ack.expiry(), timers_.probe.expiry(), timers_.loss.expiry()});
}

void Channel::transmit(Nanos now) {
    if (now < deadline()) return;
    if (timers_.loss.has_expired(now)) detect_losses(now);
    if (keeps_frames()) choose_route(now);
    send_segments(now);
    send_spare_copies(now);
    if (timers_.probe.has_expired(now) || timers_.ack.has_expired(now)) send_packet({}, {}, now);
    const bool awaits_delivery =
        keeps_frames() && queue_.acknowledged() < queue_.end() &&
        (confirmed_ < awaited_ || window_.in_flight() == 0 || queue_.is_all_streamed());
    if (awaits_delivery) stalled_since_ = std::min(stalled_since_, now);
    const bool awaits_ack = confirmed_ < awaited_ && state_ != State::suspended &&
                            (keeps_frames() || age_of(silent_since_, now) < longest_outage);
    if (timers_.probe.is_stopped() && (awaits_delivery || awaits_ack))
        timers_.probe.start(now + probe_interval(now));
    has_work_ = false;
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
                              window_.in_flight() + batch > CongestionWindow::full_size;
        if (is_burst && mode(now) != Mode::impaired) return stream_all(now);
        routed_ = queue_.end();
    }
    // Without recent loss, the datagrams are probably just queued, and a repair would add to the
    // queue. The margin is short, so that the lease survives if a firewall starts to block UDP.
    const Nanos margin = is_lossy(now) ? Nanos{} : heartbeat_ / 5;
    if (age_of(stalled_since_, now) >= stall_time(now) + margin) stream_all(now);
}

void Channel::stream_all(Nanos now) {
    queue_.stream_all(carrier_, now);
    queued_frames_ = 0;
    if (!keeps_frames()) queue_.discard();
}

void Channel::stop_keeping(Nanos now) {
    if (keeps_frames()) state_ = State::fallback;
    stream_all(now);
    stalled_since_ = base::never;
    next_ = routed_ = queue_.acknowledged();
    for (Sent& sent : sent_packets_) sent.segment = {};
    lost_.clear();
    last_heartbeat_ = {};
    window_ = {};
}

void Channel::send_segments(Nanos now) {
    const auto repeat_if_held_up = [&] {
        if (last_heartbeat_.position > queue_.begin() && is_held_up(now) && !is_blocked())
            repeat_heartbeat(now);
    };
    // New frames count as held up until the loops below have sent them. On a clean link, that is no
    // reason for a duplicate. On any other link, an earlier frame may well be lost.
    if (mode(now) != Mode::clean) repeat_if_held_up();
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
    repeat_if_held_up();
}

void Channel::send_segment(Segment segment, Nanos now) {
    std::array<char, max_packet_bytes> bytes;
    Packet packet{.is_ahead = segment.ahead.size() > 0, .position = segment.position};
    if (!packet.is_ahead) queue_.read(segment.position, std::span(bytes).first(segment.size));
    packet.data =
        packet.is_ahead ? segment.ahead.view() : std::string_view(bytes.data(), segment.size);
    segment.first_sent_at = std::min(segment.first_sent_at, now);
    last_data_ = sent_ + 1;
    has_work_ = true;
    send_packet(packet, std::move(segment), now);
}

/// Sends each new frame of a slow link once more, in datagrams on a path that TCP does not use.
/// Such a link delays its acknowledgements, so a repair could come too late to renew the lease.
void Channel::send_spare_copies(Nanos now) {
    Position position = std::max({std::exchange(copied_, queue_.end()), queue_.begin(), routed_});
    // More unacknowledged bytes than this mean a backlog, or a frame too long for datagrams.
    if (!is_up() || mode(now) != Mode::slow || kept_bytes() > max_repaired_frame) return;
    const auto spare = paths_.beside_stream();
    while (spare && position < queue_.end()) {
        std::array<char, max_packet_bytes> bytes;
        const auto size =
            std::min(static_cast<std::size_t>(queue_.end() - position), size_.data_bytes(now));
        queue_.read(position, std::span(bytes).first(size));
        emit({.position = std::exchange(position, position + size), .data = {bytes.data(), size}},
             spare, now);
        // A copy can neither request an acknowledgement nor announce the route, so an empty packet
        // must: before the spare path is declared down, and so that the peer recognises copies.
        const bool needs_ack =
            confirmed_ >= awaited_ &&
            paths()[*spare].down_at < now + paths_.timeout() + ack_delay(Route::tcp_first);
        if (needs_ack || announced_route_ != Route::tcp_first)
            timers_.ack.advance(now + ack_delay());
    }
}

/// Sends `packet`, whose data is `segment`, on all paths. An empty one acknowledges or probes.
void Channel::send_packet(Packet packet, Segment segment, Nanos now) {
    const std::uint64_t number = sent_ + 1;
    const bool has_route_field = packet.is_ahead || packet.data.empty();
    announced_route_ = has_route_field ? route(now) : Route::datagrams;
    if (has_route_field) packet.position = static_cast<Position>(announced_route_);
    const bool is_probe = timers_.probe.has_expired(now);
    const bool has_earlier_data = window_.in_flight() > 0;
    if (segment.size > 0) window_.add(segment.size);
    // A packet that the peer awaits as an acknowledgement need not request one itself: if it is
    // lost, the peer probes. A heartbeat and its response thus take two datagrams instead of three.
    // The exception is a packet that fills the window, which only an acknowledgement reopens.
    const bool is_response =
        std::exchange(incoming_.owes_ack, false) && !is_hurried(now) && may_send_data(now);
    // Request an acknowledgement only for new data. Otherwise both sides would acknowledge each
    // other's acknowledgements while data is in flight.
    const bool asks_for_data =
        awaited_ < last_data_ && (has_earlier_data || (!packet.data.empty() && !is_response));
    if (is_probe || asks_for_data || !paths_.any_is_up() ||
        number - std::max(confirmed_, awaited_) >= Paths::doubtful_after) {
        const bool is_urgent = is_probe || (asks_for_data && is_hurried(now));
        packet.ack = is_urgent ? Packet::Ack::immediately : Packet::Ack::soon;
        awaited_ = number;
        silent_since_ = std::min(silent_since_, now);
    }
    if (is_probe) {
        timers_.probe.stop();
        if (stall_probe_ == 0 && stalled_since_ != base::never) stall_probe_ = number;
    }
    timers_.ack.stop();
    sent_at_ = now;
    emit(packet, std::nullopt, now);
    // Records of probes accumulate in an outage. They have no data to retransmit.
    if (sent_packets_.size() >= max_sent_packets)
        std::erase_if(sent_packets_, [](const Sent& sent) { return sent.segment.size == 0; });
    sent_packets_.push_back({number, now, std::move(segment)});
}

/// Numbers `packet`, adds the acknowledgement, and sends it on `only_path` or else on all paths.
void Channel::emit(Packet packet, std::optional<std::size_t> only_path, Nanos now) {
    packet.number = ++sent_;
    packet.newest = incoming_.newest;
    packet.received = incoming_.received;
    packet.delivered = incoming_.reassembly.delivered();
    paths_.send(packet, carrier_, now, only_path);
}

}  // namespace quorate::channel
