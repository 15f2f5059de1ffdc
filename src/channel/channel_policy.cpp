// Derives a Channel's route, window and timeouts from what it has measured.
#include <algorithm>

#include "channel/channel.h"
#include "channel/channel_shared.h"

namespace quorate::channel {

namespace {

/// The limit on datagram bytes in flight on a slow link (Route::tcp_first), where datagrams resend
/// stalled TCP frames. A burst of most_in_flight bytes would fill such a link's queue.
constexpr std::size_t repairs_in_flight = 2 * max_packet_bytes;
/// Under heavy loss, the congestion window is one packet, plus one for each 15 ms of round-trip
/// time. A fixed window would starve a high-latency link that loses packets at random.
constexpr Nanos round_trip_per_packet = std::chrono::milliseconds(15);
/// A heartbeat interval of at least this length, as in the `wan` profile, turns off the immediate
/// acknowledgements of is_hurried(). They gain little when timeouts are so long, and a WAN may lack
/// the bandwidth for them.
constexpr Nanos wan_heartbeat = std::chrono::milliseconds(250);

}  // namespace

bool Channel::is_lossy(Nanos now) const {
    // A lossy link sends its frames as datagrams on all paths, which costs bandwidth. A slow link
    // therefore does not count as lossy while one of its paths is lossless: it is cheaper to move
    // TCP to that path, or to resend only the lost frames on it.
    return now < lossy_until_ && now >= prefers_stream_until_ && !speed_.is_congested(now) &&
           !(speed_.is_slow(now) && paths_.has_lossless_alternative());
}

/// Returns whether TCP would probably deliver a frame much later than datagrams.
bool Channel::is_stream_impaired(Nanos now) const {
    return is_redialling_ || is_lossy(now) || size_.has_black_hole(now);
}

/// Returns whether all new frames go over TCP, including short ones that normally use datagrams.
bool Channel::streams_new_frames(Nanos now) const {
    return route(now) != Route::datagrams ||
           (now < prefers_stream_until_ && !is_stream_impaired(now));
}

Route Channel::route(Nanos now) const {
    if (!breaker_.is_closed()) return Route::tcp_only;
    return speed_.is_slow(now) && !is_stream_impaired(now) ? Route::tcp_first : Route::datagrams;
}

/// Returns whether packets are acknowledged immediately, to detect losses sooner. This costs extra
/// packets, so it is done only on a lossy LAN with a short heartbeat interval and little queueing
/// delay, and never while a rate limiter is suspected (backs_off_until_).
bool Channel::is_hurried(Nanos now) const {
    const Path& path = paths_.fastest();
    return is_lossy(now) && now >= backs_off_until_ && heartbeat_ < wan_heartbeat &&
           path.least_round_trip <= LinkSpeed::lan_round_trip && path.round_trip < 4 * ack_delay_;
}

bool Channel::may_send_data(Nanos now) const {
    return in_flight_bytes_ < window(now) && paths_.has_tokens(&Path::bucket);
}

/// Returns the congestion window in bytes. Data may be sent while in_flight_bytes_ is below it.
std::size_t Channel::window(Nanos now) const {
    const std::size_t usual = route(now) == Route::tcp_first ? repairs_in_flight : most_in_flight;
    // Shrink the window under heavy loss. A rate limiter may be the cause, and resending a whole
    // window would make it drop more packets, including TCP's. The exception is a LAN with no sign
    // of a rate limiter (is_hurried()), where the loss is assumed to be random.
    if (!breaker_.has_heavy_loss() || is_hurried(now)) return usual;
    const auto packets =
        static_cast<std::size_t>(paths_.fastest().round_trip / round_trip_per_packet);
    return std::min(usual, packets * max_packet_bytes + 1);
}

/// Returns how long the receiver may delay the acknowledgement of a frame from TCP.
Nanos Channel::ack_delay_for(Route route) const {
    return route == Route::tcp_first ? std::max(heartbeat_, ack_delay_) : ack_delay_;
}

/// Returns whether a lease or an election may depend on this channel at the time `at`. This becomes
/// true when a heartbeat or vote is sent, and stays true until no frame has been sent for two lease
/// periods. Any frame counts, because a busy leader sends log entries in place of heartbeats.
bool Channel::carries_heartbeats(Nanos at) const {
    return urgent_frame_at_ + 6 * heartbeat_ >= at;
}

/// Returns how long to wait for an acknowledgement before probing. The wait grows while the peer is
/// silent (RFC 9002, section 6.2).
Nanos Channel::probe_interval(Nanos now) const {
    const Nanos silence = age_of(silent_since_, now);
    if (!breaker_.is_closed()) return keepalive_interval;
    // Probe slowly while TCP alone carries the frames, because their delivery does not depend on
    // probes. Wait at least half a heartbeat interval, because paths_.timeout() can be far too
    // short until the first round trip has been measured.
    if (!keeps_frames_) return std::max({paths_.timeout(), heartbeat_ / 2, silence / 2});
    // Probe less often if the peer has acknowledged a probe since delivery stalled: the peer is
    // reachable, and TCP is merely slow.
    if (silent_since_ == base::never && stall_probe_ != 0) return stall_time(now);
    const Nanos delay = silent_since_ == base::never ? ack_delay_for(route(now)) : ack_delay_;
    const Nanos timeout =
        (route(now) == Route::tcp_first ? paths_.of_stream().timeout() : paths_.timeout()) +
        (is_hurried(now) ? Nanos{} : delay);
    // No lease depends on a link without heartbeats, so repeat its probes only slowly. A large
    // group has hundreds of such links, and their probes would prolong any overload of a shared
    // network.
    if (silence > Nanos{} && !carries_heartbeats(silent_since_) && !is_hurried(now))
        return std::max({timeout, heartbeat_, silence / 4});
    // Lengthen the interval faster if the link is not lossy: a silent peer is then probably just
    // busy, and more probes would not help.
    Nanos back_off = is_lossy(now) ? silence / 4 : std::max(silence, heartbeat_ / 10);
    if (now < backs_off_until_) back_off = std::max({silence, 2 * timeout, heartbeat_ / 10});
    // Cap the back-off, so that a probe detects the end of a short outage before the leader's lease
    // expires. In a long outage, `silence / 64` exceeds the cap and slows the probes further.
    return std::max({timeout, std::min(back_off, heartbeat_ / 5), silence / 64});
}

/// Returns how long datagrams may go without progress before they count as stalled.
Nanos Channel::stall_time(Nanos now) const {
    return 2 * paths_.timeout() + 3 * ack_delay_ + ack_delay_for(route(now)) +
           (now < backs_off_until_ ? heartbeat_ : Nanos{});
}

}  // namespace quorate::channel
