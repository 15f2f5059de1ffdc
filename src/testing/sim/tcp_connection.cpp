#include "testing/sim/tcp_connection.h"

#include <algorithm>
#include <utility>

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {
constexpr std::size_t tcp_ethernet_segment = 1460;
constexpr std::size_t tcp_timestamp_bytes = 12;
constexpr std::uint64_t tcp_unsent_bytes = 128 << 10;
constexpr Nanos tcp_least_timeout = 200ms;
constexpr Nanos tcp_timer_tick = 4ms;
/// Host number n shifts its timer ticks by n times this offset, so that the hosts' timers do not
/// all fire at the same instants. The offset must not be a multiple of tcp_timer_tick.
constexpr Nanos tcp_wheel_offset = 11ms;
constexpr int tcp_most_timeouts = 8;
}  // namespace

void TcpConnection::dial(const std::string& endpoint, std::optional<std::size_t> segment_limit) {
    segment_bytes_ = segment_limit.value_or(tcp_ethernet_segment) - tcp_timestamp_bytes;
    const std::optional<Node> home = network_.home(endpoint);
    if (!home) return;
    to_ = *home;
    network_.carry({from_, to_, lan_}, [this, self = shared_from_this(), endpoint, start = now()] {
        if (receiver_ == 0) receiver_ = network_.listener(endpoint);
        if (!network_.accepts(receiver_)) return reject();
        network_.carry({to_, from_, lan_}, [this, self, start] {
            if (state_ != State::dialling) return;
            state_ = State::greeting;
            round_trip_ = now() - start;
            variation_ = round_trip_ / 2;
            margin_ = std::max(tcp_least_timeout, 4 * variation_);
            write(1, [](Life) {});
            transmit();
        });
    });
}

void TcpConnection::write(std::size_t bytes, Arrival arrival) {
    written_ += bytes;
    written_at_ = now();
    writes_.push_back({written_, std::move(arrival)});
}

void TcpConnection::close() {
    write(1, ended_);
    transmit();
}

void TcpConnection::abort(bool silently) {
    state_ = State::closed;
    if (!silently && receiver_ != 0)
        network_.carry({from_, to_, lan_}, std::bind_front(ended_, receiver_));
}

void TcpConnection::reject() {
    network_.carry({to_, from_, lan_}, [this, self = shared_from_this()] {
        if (!has_ended()) change_to(state_ == State::dialling ? State::refused : State::closed);
    });
}

void TcpConnection::change_to(State state) {
    state_ = state;
    changed_();
}

bool TcpConnection::is_dead() const {
    const Nanos silence = now() - last_sent_at_;
    return is_retransmitting() && silence >= std::max(tcp_least_timeout, 2 * round_trip_) &&
           timeout() - timeout() / (1 << timeouts_) + silence >= 2s;
}

std::size_t TcpConnection::backlog() const {
    return static_cast<std::size_t>(
        writes_.end() -
        std::ranges::upper_bound(writes_, sent_ + tcp_unsent_bytes, {}, &Write::end));
}

// ---- segments ----

std::int64_t TcpConnection::in_flight() const {
    return std::ranges::count_if(
        segments_, [](const Segment& each) { return !each.is_acknowledged && !each.is_lost; });
}

TcpConnection::Segment& TcpConnection::next_segment() {
    const std::uint64_t begin = std::exchange(sent_, std::min(written_, sent_ + segment_bytes_));
    return segments_.emplace_back(Segment{.begin = begin, .end = sent_});
}

/// Merges the following unacknowledged segments into `lost` while they fit into one packet, as
/// Linux does when it retransmits (tcp_retrans_collapse).
TcpConnection::Segment& TcpConnection::merge_with_next(std::deque<Segment>::iterator lost) {
    auto next = std::next(lost);
    for (; next != segments_.end(); ++next) {
        if (next->is_acknowledged || next->end - lost->begin > segment_bytes_) break;
        lost->end = next->end;
        const bool have_arrived = lost->arrived_as != 0 && next->arrived_as != 0;
        lost->arrived_as = have_arrived ? std::max(lost->arrived_as, next->arrived_as) : 0;
    }
    return *std::prev(segments_.erase(std::next(lost), next));
}

void TcpConnection::transmit() {
    if (state_ == State::dialling || has_ended()) return;
    for (std::int64_t count = in_flight(); count < window_; used_ = std::max(used_, ++count)) {
        const auto lost = std::ranges::find_if(segments_, &Segment::is_lost);
        if (lost == segments_.end() && sent_ == written_) return;
        if (segments_.empty()) used_ = 0;
        send(lost != segments_.end() ? merge_with_next(lost) : next_segment());
        arm_timer(segments_.front().sent_at + timeout(), true);
    }
}

void TcpConnection::send(Segment& segment) {
    segment.sent_at = last_sent_at_ = now();
    segment.is_retransmitted = segment.sent_as != 0;
    segment.sent_as = ++transmissions_;
    segment.is_lost = false;
    --credit_;
    network_.carry({from_, to_, lan_, segment.end - segment.begin},
                   std::bind_front(&TcpConnection::receive, shared_from_this(), segment));
}

/// Handles `packet` on the receiver's host, and sends an ACK. The ACK covers all segments that have
/// arrived so far, including those after a gap (SACK).
void TcpConnection::receive(const Segment& packet) {
    if (!network_.accepts(receiver_)) return reject();
    if (packet.begin <= received_ && received_ <= packet.end)
        echo_ = std::max(echo_, packet.sent_at);
    const auto arrived = std::ranges::find(segments_, packet.end, &Segment::end);
    if (arrived != segments_.end() && arrived->begin == packet.begin && arrived->arrived_as == 0)
        arrived->arrived_as = ++arrivals_;
    const auto gap = std::ranges::find(segments_, 0U, &Segment::arrived_as);
    if (gap != segments_.begin()) received_ = std::max(received_, std::prev(gap)->end);
    for (; !writes_.empty() && writes_.front().end <= received_; writes_.pop_front())
        writes_.front().arrival(receiver_);
    network_.carry({to_, from_, lan_},
                   std::bind_front(&TcpConnection::acknowledge, shared_from_this(), arrivals_,
                                   packet.sent_as, echo_));
}

void TcpConnection::acknowledge(std::uint64_t arrivals, std::uint64_t transmission, Nanos echo) {
    if (has_ended()) return;
    const std::optional<Nanos> sample = sample_round_trip(arrivals, echo);
    std::int64_t delivered = 0;
    bool any_lost = false;
    for (Segment& segment : segments_) {
        if (segment.is_acknowledged) continue;
        segment.is_acknowledged = segment.arrived_as != 0 && segment.arrived_as <= arrivals;
        if (segment.is_acknowledged) {
            segment.is_lost = false;
            if (segment.needed_probe && recovery_ == Recovery::none) begin_recovery(Recovery::fast);
            ++delivered;
        } else if (segment.sent_as < transmission && !segment.is_lost) {
            any_lost = segment.is_lost = true;
        }
    }
    const bool advances = !segments_.empty() && segments_.front().is_acknowledged;
    for (; !segments_.empty() && segments_.front().is_acknowledged; segments_.pop_front()) {
        if (segments_.front().end < recovery_end_) continue;
        if (std::exchange(recovery_, Recovery::none) == Recovery::fast) window_ = threshold_;
    }
    if (sample) update_round_trip(*sample);
    if (any_lost && recovery_ == Recovery::none) begin_recovery(Recovery::fast);
    if (delivered > 0 || any_lost) adapt_window(delivered, advances && !any_lost);
    if (advances) {
        timeouts_ = 0;
        has_probed_ = false;
        arm_timer(now() + timeout(), true);
        // Model ZeroMQ's (ZMTP) handshake as two round trips of one dummy byte each. dial() sent
        // the first byte. Its ACK triggers the second byte, whose ACK opens the connection.
        if (state_ == State::greeting)
            ++greetings_ < 2 ? write(
                                   1, [](Life) {})
                             : change_to(State::open);
    }
    transmit();
}

// ---- the congestion window ----

void TcpConnection::begin_recovery(Recovery kind) {
    if (recovery_ == Recovery::none) threshold_ = std::max<std::int64_t>(window_ * 7 / 10, 2);
    recovery_ = kind;
    recovery_end_ = sent_;
    credit_ = growth_ = 0;
}

void TcpConnection::adapt_window(std::int64_t delivered, bool may_grow) {
    if (recovery_ == Recovery::fast) {
        credit_ += delivered;
        const std::int64_t allowed = std::max(credit_, delivered) + (may_grow ? 1 : 0);
        window_ = std::clamp<std::int64_t>(in_flight() + allowed, 1, threshold_);
    } else if (window_ < threshold_) {
        if (window_ < 2 * used_) window_ = std::min(window_ + delivered, threshold_);
    } else if (used_ >= window_) {
        // On a LAN, CUBIC adds one segment to the window after two round trips or 32 ms, whichever
        // is longer.
        if (growth_ == 0) grows_at_ = now() + 32ms;
        growth_ += delivered;
        if (growth_ < 2 * window_ || now() < grows_at_) return;
        growth_ = 0;
        ++window_;
    }
}

// ---- the timer ----

/// Returns the round-trip time sample from an ACK, or nullopt if there is none. Like Linux,
/// measures from the first of these that is available:
/// 1. the oldest cumulatively acknowledged segment, unless any such segment was retransmitted;
/// 2. a selectively acknowledged segment that was not retransmitted;
/// 3. `echo`, the timestamp that the receiver echoed.
std::optional<Nanos> TcpConnection::sample_round_trip(std::uint64_t arrivals, Nanos echo) const {
    const auto is_covered = [&](const Segment& each) {
        return each.arrived_as != 0 && each.arrived_as <= arrivals;
    };
    const auto gap = std::ranges::find_if_not(segments_, is_covered);
    const bool is_ambiguous =
        std::ranges::any_of(segments_.begin(), gap, &Segment::is_retransmitted);
    for (auto each = is_ambiguous ? gap : segments_.begin(); each != segments_.end(); ++each) {
        if (is_covered(*each) && !each->is_acknowledged && !each->is_retransmitted)
            return now() - each->sent_at;
    }
    return is_ambiguous ? std::optional(now() - echo) : std::nullopt;
}

/// Updates the round-trip estimate as in RFC 6298, with two changes that Linux makes. A sample far
/// below the estimate has less weight in `variation_` (RTTVAR). And `margin_`, the amount by which
/// the retransmission timeout exceeds the estimate, shrinks only once per round trip.
void TcpConnection::update_round_trip(Nanos sample) {
    const Nanos error = sample - round_trip_;
    round_trip_ += error / 8;
    variation_ += (std::chrono::abs(error) - variation_) / (error < -variation_ ? 32 : 4);
    peak_variation_ = std::max(peak_variation_, variation_);
    const Nanos needed = std::max(tcp_least_timeout, 4 * peak_variation_);
    margin_ = std::max(margin_, needed);
    if ((segments_.empty() ? sent_ : segments_.front().begin) <= round_end_) return;
    margin_ -= (margin_ - needed) / 4;
    peak_variation_ = {};
    round_end_ = sent_;
}

Nanos TcpConnection::timeout() const {
    return (round_trip_ + margin_) * (1 << timeouts_);
}

void TcpConnection::arm_timer(Nanos timeout_at, bool may_probe) {
    timer_probes_ = may_probe && recovery_ == Recovery::none;
    // Schedule the tail loss probe (RFC 8985) after two round trips. With only one segment
    // outstanding, wait longer, because the receiver might delay its ACK.
    const Nanos probe_at =
        now() + 2 * round_trip_ + (segments_.size() > 1 ? 2ms : tcp_least_timeout);
    const Nanos due = timer_probes_ ? std::min(probe_at, timeout_at) : timeout_at;
    // Round the deadline up to a multiple of `step`, as Linux's timer wheel does. The step starts
    // at one tick, and grows eightfold until the deadline is less than 63 steps away.
    Nanos step = tcp_timer_tick;
    while (due - now() >= 63 * step) step *= 8;
    const Nanos phase = from_ * tcp_wheel_offset;
    timer_at_ = ((std::max(due, now()) + phase + tcp_timer_tick) / step + 1) * step - phase;
    schedule_timer();
}

void TcpConnection::schedule_timer() {
    if (segments_.empty() || timer_at_ >= scheduled_at_) return;
    scheduled_at_ = timer_at_;
    network_.scheduler().at(timer_at_, [this, self = shared_from_this()] {
        if (scheduled_at_ != now()) return;
        scheduled_at_ = base::never;
        if (!has_ended() && !segments_.empty()) now() < timer_at_ ? schedule_timer() : expire();
    });
}

void TcpConnection::expire() {
    if (timer_probes_) {
        if (!std::exchange(has_probed_, true)) {
            segments_.back().needed_probe = sent_ == written_ && segments_.back().arrived_as == 0;
            send(sent_ < written_ ? next_segment() : segments_.back());
        }
        return arm_timer(now() + timeout(), false);
    }
    if (++timeouts_ > tcp_most_timeouts) return change_to(State::closed);
    begin_recovery(Recovery::timeout);
    window_ = 1;
    for (Segment& segment : segments_) segment.is_lost = !segment.is_acknowledged;
    transmit();
}

}  // namespace quorate::sim
