// Simulates both ends of a one-way TCP connection, packet by packet, with Linux's loss recovery:
// SACK, RACK and tail loss probes (RFC 8985), proportional rate reduction (RFC 6937), and
// retransmission timeouts of at least 200 ms.
//
// The congestion window is simulated because it affects even light traffic, such as heartbeats.
// During loss recovery, the window may have room only for the retransmitted segment. If that
// segment is lost again, the connection stalls until the retransmission timeout.
//
// The round-trip estimate is simulated because it determines the retransmission timeout. If an ACK
// is lost, the segment may be acknowledged only after a stall, which inflates the estimate. So
// under heavy loss, the timeout is often far above 200 ms even before exponential backoff.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "testing/sim/network.h"

namespace quorate::sim {

/// Pending packets and timers share ownership of this object, so it can outlive the simulated
/// process, as a kernel socket does.
class TcpConnection : public std::enable_shared_from_this<TcpConnection> {
public:
    enum class State : std::uint8_t { dialling, greeting, open, refused, closed };
    using Arrival = std::function<void(Life receiver)>;

    /// The connection calls `changed` when the sender sees it open or fail. It calls `ended` when
    /// the FIN of close() or the reset of abort() reaches the receiver.
    TcpConnection(Network& network, Node from, std::size_t lan, Scheduler::Action changed,
                  Arrival ended)
        : network_(network),
          from_(from),
          lan_(lan),
          changed_(std::move(changed)),
          ended_(std::move(ended)) {}

    /// Sends one SYN. It is never retransmitted, because a link redials before TCP's SYN timeout.
    void dial(const std::string& endpoint, std::optional<std::size_t> segment_limit = {});
    /// Queues `bytes` bytes for transmit() to send. `arrival` is called when these bytes and all
    /// earlier ones have reached the receiver.
    void write(std::size_t bytes, Arrival arrival);
    void transmit();
    /// Ends the connection after the queued data.
    void close();
    /// Discards the queued data, and sends a reset unless `silently` is set.
    void abort(bool silently = false);
    /// Sends a reset from the receiver's host.
    void reject();

    State state() const { return state_; }
    std::size_t segment_bytes() const { return segment_bytes_; }
    Life receiver() const { return receiver_; }
    Nanos written_at() const { return written_at_; }
    bool is_retransmitting() const { return timeouts_ > 0; }
    /// Returns whether retransmissions have gone unanswered for so long that
    /// net::is_dead_connection() would return true.
    bool is_dead() const;
    /// Returns the number of queued writes that would not fit into a real socket's send buffer.
    std::size_t backlog() const;

private:
    enum class Recovery : std::uint8_t { none, fast, timeout };
    struct Write {
        std::uint64_t end;
        Arrival arrival;
    };
    struct Segment {
        std::uint64_t begin = 0;
        std::uint64_t end = 0;
        Nanos sent_at{};
        /// The serial number of this segment's latest transmission, counted by transmissions_.
        std::uint64_t sent_as = 0;
        /// The arrival order: 1 for the first segment to reach the receiver, 2 for the next, and so
        /// on. 0 until this segment arrives.
        std::uint64_t arrived_as = 0;
        bool is_acknowledged = false;
        bool is_lost = false;
        bool is_retransmitted = false;
        /// True if a tail loss probe resent this segment while the original had not arrived. The
        /// sender then treats the original as lost, and enters fast recovery when the segment is
        /// acknowledged.
        bool needed_probe = false;
    };

    Nanos now() const { return network_.scheduler().now(); }
    bool has_ended() const { return state_ > State::open; }
    void change_to(State state);
    std::int64_t in_flight() const;
    Segment& next_segment();
    Segment& merge_with_next(std::deque<Segment>::iterator lost);
    void send(Segment& segment);
    void receive(const Segment& packet);
    void acknowledge(std::uint64_t arrivals, std::uint64_t transmission, Nanos echo);
    std::optional<Nanos> sample_round_trip(std::uint64_t arrivals, Nanos echo) const;
    void update_round_trip(Nanos sample);
    void begin_recovery(Recovery kind);
    void adapt_window(std::int64_t delivered, bool may_grow);
    Nanos timeout() const;
    void arm_timer(Nanos timeout_at, bool may_probe);
    void schedule_timer();
    void expire();

    Network& network_;
    const Node from_;
    const std::size_t lan_;
    const Scheduler::Action changed_;
    const Arrival ended_;
    Node to_ = 0;
    Life receiver_ = 0;
    State state_ = State::dialling;
    std::size_t segment_bytes_ = 0;  ///< the most data in one segment

    std::deque<Write> writes_;      ///< not yet delivered
    std::deque<Segment> segments_;  ///< sent segments, from the oldest unacknowledged one on
    std::uint64_t written_ = 0;
    std::uint64_t sent_ = 0;
    std::uint64_t transmissions_ = 0;
    std::uint64_t arrivals_ = 0;
    std::uint64_t received_ = 0;  ///< the receiver has all bytes before this stream offset
    Nanos echo_{};  ///< the timestamp that the receiver echoes (TS.Recent in RFC 7323)

    // The congestion window and the slow-start threshold, both in segments.
    std::int64_t window_ = 10;
    std::int64_t threshold_ = 1000;
    std::int64_t growth_ = 0;  ///< segments acknowledged towards the next increase of window_
    /// The peak number of segments in flight since the connection was last idle. It keeps window_
    /// from growing while the sender uses too little of the window.
    std::int64_t used_ = 0;
    /// Segments acknowledged minus segments sent since loss recovery began. Proportional rate
    /// reduction uses it to size the window.
    std::int64_t credit_ = 0;
    Nanos grows_at_{};
    Recovery recovery_ = Recovery::none;
    std::uint64_t recovery_end_ = 0;

    Nanos round_trip_{};
    Nanos variation_{};
    Nanos margin_{};          ///< the retransmission timeout minus round_trip_
    Nanos peak_variation_{};  ///< the maximum of variation_ in this round trip
    /// The current round trip ends when a byte at or after this stream offset is acknowledged.
    std::uint64_t round_end_ = 0;
    Nanos written_at_{};
    Nanos last_sent_at_{};
    Nanos timer_at_ = base::never;
    Nanos scheduled_at_ = base::never;
    bool timer_probes_ = false;
    bool has_probed_ = false;
    int greetings_ = 0;
    int timeouts_ = 0;
};

}  // namespace quorate::sim
