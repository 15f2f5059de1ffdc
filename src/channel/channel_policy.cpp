// Derives a Channel's mode and timeouts from what it has measured.
#include "channel/channel.h"

namespace quorate::channel {

bool Channel::is_lossy(Nanos now) const {
    if (!timers_.lossy.is_running(now) || timers_.throttled.is_running(now) ||
        speed_.is_congested(now))
        return false;
    // A slow link with a lossless path keeps its frames on TCP, which can move to that path. A gap
    // may also be just a spare copy that waits in the other path's queue.
    return !speed_.is_slow(now) || paths_.count_up() < 2 || paths_.all_lose(0.005);
}

Channel::Mode Channel::mode(Nanos now) const {
    if (breaker_.is_open(now)) return Mode::tripped;
    if (state_ == State::redialling || is_lossy(now) || size_.has_black_hole(now))
        return Mode::impaired;
    if (speed_.is_slow(now)) return Mode::slow;
    return timers_.throttled.is_running(now) ? Mode::throttled : Mode::clean;
}

Route Channel::route(Nanos now) const {
    const Mode current = mode(now);
    if (current == Mode::tripped) return Route::tcp_only;
    return current == Mode::slow ? Route::tcp_first : Route::datagrams;
}

/// Returns whether the loss seems random, so that immediate acknowledgements speed up the repair.
/// With a heartbeat as long as that of `wan` they gain little, and may exceed the bandwidth.
bool Channel::is_hurried(Nanos now) const {
    return is_lossy(now) && !timers_.backoff.is_running(now) &&
           heartbeat_ < std::chrono::milliseconds(250);
}

bool Channel::may_send_data(Nanos now) const {
    return paths_.any_is_up() && window_.has_room(paths_.fastest().round_trip, is_hurried(now));
}

/// Returns how long a receiver may delay an acknowledgement. `route` is that of a frame from TCP.
Nanos Channel::ack_delay(Route route) const {
    using std::chrono::milliseconds;
    const Nanos usual = std::clamp<Nanos>(heartbeat_ / 5, milliseconds(1), milliseconds(5));
    return route == Route::tcp_first ? std::max(heartbeat_, usual) : usual;
}

/// Returns how long to wait for an acknowledgement before probing. The wait grows while the peer is
/// silent (RFC 9002, section 6.2).
Nanos Channel::probe_interval(Nanos now) const {
    if (breaker_.is_open(now)) return keepalive_interval;
    const Nanos silence = age_of(silent_since_, now);
    // No frame depends on these probes, and the round trip may not have been measured yet.
    if (!keeps_frames()) return std::max({paths_.timeout(), heartbeat_ / 2, silence / 2});
    // The peer has acknowledged a probe since delivery stalled, so TCP is merely slow.
    if (silent_since_ == base::never && stall_probe_ != 0) return stall_time(now);
    const Nanos delay = silent_since_ == base::never ? ack_delay(route(now)) : ack_delay();
    const Nanos timeout =
        (mode(now) == Mode::slow ? paths_.of_stream().timeout() : paths_.timeout()) +
        (is_hurried(now) ? Nanos{} : delay);
    // No lease depends on a link without heartbeats. A large group has hundreds of such links, and
    // their probes would prolong any overload of a shared network.
    if (silence > Nanos{} && !timers_.heartbeats.is_running(silent_since_) && !is_hurried(now))
        return std::max({timeout, heartbeat_, silence / 4});
    // Without recent loss, the packets are probably just queued, and probes would add to the queue.
    Nanos backoff = is_lossy(now) ? silence / 4 : std::max(silence, heartbeat_ / 10);
    if (timers_.backoff.is_running(now))
        backoff = std::max({silence, 2 * timeout, heartbeat_ / 10});
    // Cap the back-off, so that a probe detects the end of a short outage before the leader's lease
    // expires. In a long outage, `silence / 64` exceeds the cap and slows the probes further.
    return std::max({timeout, std::min(backoff, heartbeat_ / 5), silence / 64});
}

/// Returns how long datagrams may go without progress before they count as stalled.
Nanos Channel::stall_time(Nanos now) const {
    return 2 * paths_.timeout() + 3 * ack_delay() + ack_delay(route(now)) +
           (timers_.backoff.is_running(now) ? heartbeat_ : Nanos{});
}

bool Channel::is_held_up(Nanos now) const {
    if (!keeps_frames() || kept_bytes() == 0) return false;
    return next_ < routed_ || age_of(queue_.streaming_since(), now) >
                                  paths_.timeout() + ack_delay() + ack_delay(route(now));
}

bool Channel::may_be_held_up(Nanos now) const {
    const bool has_burst = !prefers_tcp(now) || kept_bytes() > max_repaired_frame;
    return is_held_up(now) || (is_up() && waits_for_stream() && has_burst);
}

}  // namespace quorate::channel
