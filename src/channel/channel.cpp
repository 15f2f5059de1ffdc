#include "channel/channel.h"

#include <algorithm>
#include <utility>

namespace quorate::channel {

namespace {

/// If more bytes than this are unacknowledged, send() passes the frames to TCP.
constexpr std::size_t largest_backlog = 32 << 10;
/// The limit on bytes in flight as datagrams. It is well below the size of Path::bucket, so that
/// tokens remain for retransmissions after an outage.
constexpr std::size_t most_in_flight = 12 << 10;
/// Replaces most_in_flight under Route::tcp_first, where a burst of retransmitted datagrams would
/// fill the slow link's queue.
constexpr std::size_t repairs_in_flight = 2 * max_packet_bytes;
/// Under heavy loss, 1 + round_trip / round_trip_per_packet packets may be in flight. A fixed limit
/// would starve a high-latency link that loses packets at random.
constexpr Nanos round_trip_per_packet = std::chrono::milliseconds(15);
/// Frames from TCP are acknowledged at least once per this many bytes.
constexpr Position bytes_per_ack = 256 << 10;
/// A shorter queueing delay does not stop spare copies: on a narrow link, one burst can cause it.
constexpr Nanos least_overload_delay = std::chrono::milliseconds(200);
constexpr std::size_t max_sent_packets = 512;
/// The most losses that one burst adds to the breaker. This many are also added if TCP delivers a
/// frame after its datagrams have stalled.
constexpr int max_losses_per_event = 8;
/// A batch that needs more datagrams than this goes over TCP to save CPU time, unless the link is
/// lossy.
constexpr std::size_t segments_per_batch = 2;
/// The number of packets that one acknowledgement describes.
constexpr std::uint64_t replay_window = 64;
constexpr Nanos oldest_repeated_heartbeat = std::chrono::milliseconds(100);
constexpr std::uint64_t kept_in_an_outage = 1 << 20;
/// How long a link counts as lossy after a loss, and how long retransmissions stay slowed after
/// repeated losses (backs_off_until_).
constexpr Nanos loss_memory = std::chrono::seconds(5);
/// Random loss rarely delays a segment by three timeouts plus this margin. A longer delay counts as
/// persistent congestion, much as in RFC 9002, section 7.6.
constexpr Nanos congestion_margin = std::chrono::milliseconds(10);
constexpr int persistent_losses = 3;  ///< that segment must also have been lost this often
/// From this heartbeat interval on, as in the `wan` profile, acknowledgements stay delayed under
/// loss. Such a group gains little from faster repairs, and its link may have little capacity.
constexpr Nanos wan_heartbeat = std::chrono::milliseconds(250);
/// How long TCP carries the frames of a fast link whose datagrams are being lost.
constexpr Nanos stream_preference = std::chrono::seconds(60);
constexpr Nanos reordering_memory = std::chrono::seconds(30);
constexpr Nanos keepalive_interval = std::chrono::seconds(1);

/// Returns the time elapsed since `since`, or 0 if `since` is in the future or base::never.
Nanos age_of(Nanos since, Nanos now) {
    return since < now ? now - since : Nanos{};
}

}  // namespace

void Channel::set_heartbeat(Nanos heartbeat) {
    heartbeat_ = heartbeat;
    ack_delay_ = std::clamp<Nanos>(heartbeat / 5, std::chrono::milliseconds(1),
                                   std::chrono::milliseconds(5));
}

void Channel::set_packet_limit(std::size_t bytes, Nanos now) {
    const bool was_too_long = size_.loses_only_long_packets(now);
    size_.set_limit(bytes);
    // Only oversized packets were lost, and the new limit prevents them. Stop treating the link as
    // lossy, so that bursts use TCP again.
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
    peer_route_ = Route::datagrams;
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
    // After three failures without progress, stop retransmitting: tripping the breaker discards the
    // kept frames, as a failed plain TCP connection would.
    if (++stream_failures_ > 2) {
        breaker_.trip(now);
        follow_breaker(now);
    }
    // The link will try its other networks, and spare copies could then take the failed one.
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
    const bool is_bulk = frame.size() > max_repaired_frame;
    // On a slow link, bulk data fills the network's queues, so the next heartbeat may be late or
    // lost. Resend the last heartbeat first, to restart the peer's election timer.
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

bool Channel::send_ahead(const base::OutgoingFrame& frame, Nanos now) {
    if (!is_up() || frame.size() == 0 || frame.size() > size_.data_bytes(now) || is_blocked() ||
        in_flight_bytes_ >= most_in_flight + 2 * max_packet_bytes)
        return false;
    // On a slow link, is_held_up() takes over a heartbeat interval to notice a backlog, so also
    // check the backlog's size.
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
    // If acknowledgements are overdue, UDP may be blocked, so the caller must send the frame too.
    return age_of(silent_since_, now) < stall_time(now);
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
    // Without recent loss, the datagrams are probably just queued in the network, and a copy over
    // TCP would lengthen that queue, so wait a little longer. The margin must be short, or the
    // lease would expire if UDP has just been blocked.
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

bool Channel::may_send_data(Nanos now) const {
    return in_flight_bytes_ < window(now) && paths_.has_tokens(&Path::bucket);
}

/// Returns the congestion window: a further packet may be sent while fewer bytes are in flight.
std::size_t Channel::window(Nanos now) const {
    const std::size_t usual = route(now) == Route::tcp_first ? repairs_in_flight : most_in_flight;
    // Send less under heavy loss: if a rate limiter drops the packets, resending a whole window
    // would raise the loss, for TCP as well. A LAN is exempt until a segment is lost repeatedly
    // (backs_off_until_), because a short burst of losses may be random.
    if (!breaker_.has_heavy_loss() || is_hurried(now)) return usual;
    const auto packets =
        static_cast<std::size_t>(paths_.fastest().round_trip / round_trip_per_packet);
    return std::min(usual, packets * max_packet_bytes + 1);
}

bool Channel::is_lossy(Nanos now) const {
    // A slow link does not count as lossy if it has a lossless path. Moving TCP to that path, or
    // resending TCP's lost frames on it, takes less bandwidth than datagrams on all paths.
    return now < lossy_until_ && now >= prefers_stream_until_ && !speed_.is_congested(now) &&
           !(speed_.is_slow(now) && paths_.has_lossless_alternative());
}

/// Returns whether TCP would probably deliver a frame much later than datagrams.
bool Channel::is_stream_impaired(Nanos now) const {
    return is_redialling_ || is_lossy(now) || size_.has_black_hole(now);
}

/// Returns whether even a short frame travels over TCP first.
bool Channel::streams_new_frames(Nanos now) const {
    return route(now) != Route::datagrams ||
           (now < prefers_stream_until_ && !is_stream_impaired(now));
}

Route Channel::route(Nanos now) const {
    if (!breaker_.is_closed()) return Route::tcp_only;
    return speed_.is_slow(now) && !is_stream_impaired(now) ? Route::tcp_first : Route::datagrams;
}

/// Returns whether packets are acknowledged immediately, to detect losses sooner. The extra packets
/// pay off only on a lossy LAN with tight timing and little queueing delay, and not before
/// backs_off_until_.
bool Channel::is_hurried(Nanos now) const {
    const Path& path = paths_.fastest();
    return is_lossy(now) && now >= backs_off_until_ && heartbeat_ < wan_heartbeat &&
           path.least_round_trip <= LinkSpeed::lan_round_trip && path.round_trip < 4 * ack_delay_;
}

/// Returns how long the receiver may delay the acknowledgement of a frame from TCP.
Nanos Channel::ack_delay_for(Route route) const {
    return route == Route::tcp_first ? std::max(heartbeat_, ack_delay_) : ack_delay_;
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

/// Sends spare copies of the frames that were queued since the last call. Repairs alone would be
/// too slow here: with delayed acknowledgements, detecting a failed network outlasts the lease.
void Channel::send_spare_copies(Nanos now) {
    Position position = std::max({std::exchange(copied_, queue_.end()), queue_.begin(), routed_});
    // The limit on the backlog also excludes every frame that is too long for datagrams.
    if (!is_up() || route(now) != Route::tcp_first || kept_bytes() > max_repaired_frame) return;
    const auto is_overloaded = [this](const Path& path) {
        return LinkSpeed::has_queue(path) &&
               path.round_trip > path.least_round_trip + std::max(heartbeat_, least_overload_delay);
    };
    while (position < queue_.end()) {
        // Copies must not overload the spare path. Nor may they hide an overload of TCP's path,
        // because the sender would then never slow down, and TCP's backlog would keep growing.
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
        // Copies request no acknowledgement. If the spare path would be declared down before the
        // peer's delayed one arrives, schedule an empty packet, which requests one.
        if (paths()[*spare].down_at < now + paths_.timeout() + ack_delay_for(Route::tcp_first))
            ack_at_ = std::min(ack_at_, now + ack_delay_);
    }
}

void Channel::send_probe_or_ack(Nanos now) {
    Packet packet;
    std::array<char, max_packet_bytes> padding;
    const bool is_trial = now >= probe_at_ && breaker_.wants_trial(now);
    if (is_trial) {
        // The padding is sent as data at position 0, which the peer drops as a duplicate. A peer
        // that has just reset its channel reads 0xffff as a frame length, and delivers nothing.
        padding.fill('\xff');
        packet.data = {padding.data(), static_cast<std::size_t>(std::min<Position>(
                                           size_.data_bytes(now), reported_delivered_))};
    }
    send_packet(packet, now).is_trial = is_trial;
}

/// Gives `packet` the next number, and the acknowledgement of all that has arrived.
void Channel::fill_header(Packet& packet) {
    packet.number = ++sent_;
    packet.newest = newest_;
    packet.received = received_;
    packet.delivered = reassembly_.delivered();
}

Channel::Sent& Channel::send_packet(Packet& packet, Nanos now) {
    if (packet.is_ahead || packet.data.empty()) packet.position = static_cast<Position>(route(now));
    fill_header(packet);
    const bool is_probe = now >= probe_at_;
    // A response to a waiting peer need not request an acknowledgement: if it is lost, the peer
    // probes, and the reply to that probe requests one. On an idle link, a heartbeat and its
    // response therefore take only two datagrams.
    const bool is_response = peer_waits_ && !is_hurried(now);
    // Request an acknowledgement at most once per segment. Otherwise the two sides would
    // acknowledge each other's acknowledgements forever.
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
    // Drop the records of packets without a segment, because probes accumulate in an outage.
    if (sent_packets_.size() >= max_sent_packets)
        std::erase_if(sent_packets_, [](const Sent& sent) { return sent.segment.size == 0; });
    return sent_packets_.emplace_back(
        Sent{.number = sent_, .at = now, .only_path = only_path, .sequence = packet.sequence});
}

/// Returns how long to wait for an acknowledgement before probing. The interval backs off (RFC
/// 9002, section 6.2) only up to a fifth of a heartbeat, or 1/64 of the outage if that is more. The
/// end of a short outage is thus detected before the lease expires.
Nanos Channel::probe_interval(Nanos now) const {
    const Nanos silence = age_of(silent_since_, now);
    if (!breaker_.is_closed()) return keepalive_interval;
    // Probe slowly while TCP alone carries the frames: no frame waits for the probe, and the round
    // trip of a new link is still unknown.
    if (!keeps_frames_) return std::max({paths_.timeout(), heartbeat_ / 2, silence / 2});
    // The peer responds, and TCP is merely slow.
    if (silent_since_ == base::never && stall_probe_ != 0) return stall_time(now);
    const Nanos delay = silent_since_ == base::never ? ack_delay_for(route(now)) : ack_delay_;
    const Nanos timeout =
        (route(now) == Route::tcp_first ? paths_.of_stream().timeout() : paths_.timeout()) +
        (is_hurried(now) ? Nanos{} : delay);
    // Without recent loss, the peer is more likely busy than unreachable.
    Nanos back_off = is_lossy(now) ? silence / 4 : std::max(silence, heartbeat_ / 10);
    if (now < backs_off_until_) back_off = std::max(silence, 2 * timeout);
    return std::max({timeout, std::min(back_off, heartbeat_ / 5), silence / 64});
}

/// Returns how long datagrams may go without progress before they count as stalled.
Nanos Channel::stall_time(Nanos now) const {
    return 2 * paths_.timeout() + 3 * ack_delay_ + ack_delay_for(route(now)) +
           (now < backs_off_until_ ? heartbeat_ : Nanos{});
}

// ---- receiving ----

void Channel::receive_frame(Position& position, Payload frame, Nanos now) {
    const Position begin = std::exchange(position, position + length_bytes + frame.size());
    reassembly_.add_frame(begin, std::move(frame), carrier_);
    // TCP works while datagrams go unanswered, so UDP is blocked or throttled.
    if (keeps_frames_ && age_of(silent_since_, now) >= stall_time(now) &&
        std::exchange(outrun_, sent_at_) != sent_at_) {
        breaker_.note_losses(max_losses_per_event / 2, now);
        follow_breaker(now);
    }
    // Acknowledge immediately after every bytes_per_ack bytes, so that a fast sender can free its
    // copies of the frames.
    schedule_stream_ack(begin / bytes_per_ack != position / bytes_per_ack, now);
}

/// Schedules the acknowledgement of a frame that the peer sent over TCP: at once if `is_due`.
void Channel::schedule_stream_ack(bool is_due, Nanos now) {
    const bool was_idle = now > std::exchange(frame_at_, now) + 2 * heartbeat_;
    if (!paths_.any_is_up() || peer_route_ == Route::tcp_only) return;
    if (ack_at_ != base::never && !is_due) return;
    // Halve the delay on an idle link, so that the acknowledgement arrives before the peer probes,
    // even if it is queued in the network. Otherwise a large group's hundreds of idle links would
    // all probe at once, and add to the congestion.
    const Nanos delay = std::max(ack_delay_for(peer_route_) / (was_idle ? 2 : 1), ack_delay_);
    ack_at_ = is_due || is_hurried(now) ? now : now + delay;
    deadline_ = std::min(deadline_, ack_at_);
}

bool Channel::receive_packet(std::string_view bytes, Nanos now) {
    const std::optional<Packet> packet = decode(bytes);
    if (!packet || packet->newest > sent_ || packet->delivered > queue_.end()) return false;
    if (paths_.receive(*packet, now)) note_reordering(now);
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
        // Spare copies take a single path, so a gap among them does not show that TCP's is lossy.
        const bool expects_copies = peer_route_ == Route::tcp_first && paths_.peer_uses_several();
        if (step > 1 && !expects_copies && newest_ != 0 && now >= reorders_until_) {
            lossy_until_ = now + loss_memory;
            ack_at_ = is_hurried(now) ? now : std::min(ack_at_, now + ack_delay_);
        }
        received_ = step < replay_window ? received_ << step : 0;
        newest_ = packet.number;
        peer_waits_ |= packet.ack != Packet::Ack::not_needed;
        if (packet.is_ahead || packet.data.empty()) {
            peer_route_ = static_cast<Route>(packet.position);
        } else if (expects_copies && packet.ack == Packet::Ack::not_needed) {
            // This is a spare copy. Its acknowledgement takes all paths, and so tests TCP's too.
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
    if (was_silent) outage_ended_at_ = now;
    silent_since_ = confirmed_ < awaited_ ? now : base::never;
    // While TCP is stalled, other traffic must not postpone the probe that starts the repair.
    if (!waits_for_stream() || stall_probe_ != 0 || !keeps_frames_) probe_at_ = base::never;
    if (breaker_.is_closed()) keeps_frames_ = !is_suspended_;

    speed_.measure(paths_.of_stream(), now);
    detect_losses(now);
    // If the peer has received the probe but not the earlier TCP frames, assume that TCP has lost
    // them, and resend them as datagrams.
    const bool is_overtaken = stall_probe_ != 0 && confirmed_ >= stall_probe_;
    if (speed_.is_congested(now) && LinkSpeed::has_queue(paths_.fastest()) &&
        !size_.has_black_hole(now)) {
        // TCP loses frames because the link is congested. Do not resend them as datagrams, which
        // would halve the link's throughput.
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

/// Returns whether `sent` took a single path, on which no later packet is known to have arrived.
/// `sent` may still be queued there, even if later packets have arrived on other paths.
bool Channel::may_be_queued(const Sent& sent) const {
    if (!sent.only_path) return false;
    const Path& path = paths()[*sent.only_path];
    return path.state == PathState::up &&
           static_cast<std::int32_t>(sent.sequence - path.confirmed) > 0;
}

/// Handles the loss of the packet that carried `segment` at `sent_at`.
void Channel::adapt_to_loss(Segment& segment, Nanos sent_at, Nanos now) {
    lossy_until_ = now + loss_memory;
    // A stalled process also delays a segment, so require several losses. A back-off must not renew
    // itself: it slows the repairs so much that random loss would then seem persistent.
    if (++segment.losses >= persistent_losses && now >= backs_off_until_ &&
        now - segment.first_sent_at > 3 * paths_.fastest().timeout() + congestion_margin)
        backs_off_until_ = now + loss_memory;
    // Delayed acknowledgements make repairs slow, so find out whether TCP loses packets too.
    if (!is_hurried(now) && !speed_.is_slow(now) && sent_at >= outage_ended_at_ &&
        now >= may_prefer_stream_at_)
        prefers_stream_until_ = may_prefer_stream_at_ = now + stream_preference;
}

/// Declares a packet lost if a later one has arrived, and 9/8 of a round trip have passed (RFC
/// 9002, section 6.1.2). On a link that reorders, it waits for a whole timeout.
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
        // Losses during an outage or congestion are no evidence of an MTU black hole. A full queue
        // also drops long packets first.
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
