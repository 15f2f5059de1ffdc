// Carries frames between two members over datagrams and TCP together, and repairs losses within
// milliseconds (docs/internals/datagrams.md).
//
// Short frames travel as datagrams on every path. Long frames and bursts travel over TCP (the
// *stream*). The sender *keeps* each frame until it is acknowledged, and if one transport stalls,
// resends (*repairs*) it over the other. A *probe* is a packet that requests an immediate
// acknowledgement. A *marker* is a TCP control frame that gives the Position of the next frame.
//
// On a slow link (link_speed.h), TCP carries short frames too. If there is a second path, each of
// them also crosses that path in a *spare copy*: a datagram that is never retransmitted.
//
// Token buckets (paths.h) limit the datagram rate, and a circuit breaker (breaker.h) falls back to
// TCP under heavy loss. The peer delivers each frame once, in order. Only frames in transit while a
// channel ends or restarts can arrive twice.
//
//   channel.start(2, now);                  // the peer has two endpoints
//   channel.connected({}, now);             // the TCP link is open
//   channel.send(frame, now);
//   channel.transmit(now);                  // after each batch of calls, and at deadline()
//   channel.receive_packet(bytes, now);     // calls Carrier::deliver()
//
// This class does no I/O and no authentication, so the simulator runs it unchanged.
#pragma once

#include "channel/breaker.h"
#include "channel/link_speed.h"
#include "channel/packet_size.h"
#include "channel/paths.h"
#include "channel/reassembly.h"
#include "channel/send_queue.h"

namespace quorate::channel {

class Channel {
public:
    /// After an outage of this length, the channel falls back to TCP (see stop_keeping()).
    static constexpr Nanos longest_outage = std::chrono::seconds(2);

    /// `carrier` must outlive the channel.
    explicit Channel(Carrier& carrier) : carrier_(carrier) {}

    /// Sets the heartbeat interval (a third of the leader's lease), which scales the timers.
    void set_heartbeat(Nanos heartbeat);
    /// Limits packets to `bytes`, so that they fit the path MTU. The caller derives the limit from
    /// the TCP connection's segment size.
    void set_packet_limit(std::size_t bytes, Nanos now);
    /// Resets the channel for a new process of the peer. That process has `path_count` endpoints.
    void start(std::size_t path_count, Nanos now);
    /// Requests an acknowledgement, and repeats the request until the peer responds or has been
    /// silent for longest_outage.
    void probe(Nanos now);
    /// Schedules probes on an idle channel, to keep each path's state and round trip up to date.
    /// Call it several times a second.
    void monitor(Nanos now);
    /// Reports that the group elects no leader or commits nothing. If these reports continue while
    /// every path is lossy, the channel assumes congestion collapse and falls back to TCP.
    void report_no_progress(Nanos now);

    // ---- the outgoing TCP link ----
    /// Reports that a new TCP connection is open. Queues a marker on it, and then all
    /// unacknowledged frames. The caller must first remove everything from the link's send queue.
    /// `unsent` holds the removed frames, except for markers.
    void connected(std::span<base::OutgoingFrame> unsent, Nanos now);
    /// Records which path the outgoing TCP connection uses.
    void set_stream_path(std::size_t path) { paths_.set_stream_path(path); }
    /// Reports that the link is replacing its connection. Datagrams carry the frames until
    /// connected(), because the handshakes take several round trips.
    void redialled(Nanos now);
    /// Stops sending frames as datagrams until the next connected(). Call it if the TCP link closes
    /// or cannot connect.
    void suspend(Nanos now);
    /// Reports that the TCP connection is dead: its retransmissions went unacknowledged.
    void stream_failed(Nanos now);
    /// Returns whether TCP keeps failing at the same frame while datagrams work. If so, the channel
    /// stops sending heartbeats ahead of that frame. This is deliberate: a leader that cannot
    /// replicate falls silent, so its followers time out and replace it.
    bool is_blocked() const { return stream_failures_ > 1 && paths_.any_is_up(); }
    /// Queues a marker on the TCP link, to give the peer the Position of the next TCP frame.
    void mark() { carrier_.stream_marker(queue_.take_marker()); }

    // ---- sending ----
    void send(base::OutgoingFrame frame, Nanos now);
    /// Lets an urgent frame, such as a heartbeat, overtake a backlog by sending it at once as a
    /// datagram. Returns false if the caller must still pass the frame to send(), because:
    /// - no datagram was sent (for example, there is no backlog), or
    /// - a datagram was sent, but UDP may be blocked. The peer may then receive the frame twice.
    bool send_ahead(const base::OutgoingFrame& frame, Nanos now);
    /// Sends a datagram with a copy of `frame`, which overtakes the backlog. Does nothing unless
    /// the window and the rate limit have room, because heartbeats take priority.
    void send_copy_ahead(const base::OutgoingFrame& frame, Nanos now);
    /// Sends the queued frames, and any retransmissions, acknowledgements and probes that are due.
    void transmit(Nanos now);
    /// Returns when transmit() is due next, or base::never.
    Nanos deadline() const { return deadline_; }

    // ---- receiving ----
    /// Handles a packet from the peer, ignoring duplicates. Returns false if the packet is invalid.
    bool receive_packet(std::string_view bytes, Nanos now);
    /// Handles a frame from TCP that starts at `position`, and advances `position` to the frame's
    /// end. The caller keeps one such position per connection.
    void receive_frame(Position& position, Payload frame, Nanos now);
    void receive_marker(Position position);

    /// Falls back to TCP: passes it all unacknowledged frames, and frees the channel's copies.
    /// Datagrams resume when the peer next acknowledges a packet, unless the breaker is open or the
    /// channel is suspended.
    void stop_keeping(Nanos now);

    // ---- state ----
    std::span<const Path> paths() const { return paths_.all(); }
    /// Returns whether datagrams are available to carry frames, even if TCP is currently preferred.
    bool is_up() const { return keeps_frames_ && paths_.any_is_up(); }
    /// Returns whether a new frame would wait noticeably behind earlier ones.
    bool is_held_up(Nanos now) const;
    /// Returns true if is_held_up(), or if a burst or long frame is still in transit on TCP and so
    /// might delay a new frame.
    bool may_be_held_up(Nanos now) const;
    /// Returns whether long datagrams are lost while short ones arrive (an MTU black hole).
    /// Full-size TCP segments are then probably lost too. Returns false once set_packet_limit() has
    /// limited the channel to short datagrams.
    bool loses_only_long_packets(Nanos now) const { return size_.loses_only_long_packets(now); }
    /// Returns whether the channel still has a copy of every unacknowledged frame, so that it could
    /// resend all of them on a new connection.
    bool keeps_all() const { return queue_.begin() == queue_.acknowledged(); }
    /// Returns whether any unacknowledged frames rely on TCP for their retransmission.
    bool waits_for_stream() const;
    Position acknowledged() const { return queue_.acknowledged(); }
    std::uint64_t kept_bytes() const { return queue_.end() - queue_.begin(); }
    /// Returns the size of the unacknowledged frames that have not been passed to TCP.
    std::uint64_t unstreamed_bytes() const {
        return queue_.end() - std::max(queue_.begin(), queue_.streamed());
    }
    /// Returns the number of frames that wait for the next transmit().
    std::size_t queued_frames() const { return queued_frames_; }

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    /// The data of one packet: either `size` bytes of queue_, starting at `position`, or one whole
    /// frame from send_ahead(), stored in `ahead`.
    struct Segment {
        Position position = 0;
        std::size_t size = 0;
        Payload ahead = {};
        Nanos first_sent_at = base::never;
        int losses = 0;
    };
    /// The record of a sent packet, kept while an acknowledgement may still cover it.
    struct Sent {
        enum class State : std::uint8_t { in_flight, arrived, lost } state = State::in_flight;
        std::uint64_t number = 0;
        Nanos at{};
        Segment segment = {};   ///< of size 0 if the packet has no data
        bool is_trial = false;  ///< true for a full-size probe
        /// The size of a lost packet's data, saved here because detect_losses() clears `segment`.
        /// If the packet arrives after all, PacketSize learns that the path can carry this size.
        std::size_t lost_bytes = 0;
        /// For a packet that took only one path: that path, and its Packet::sequence there.
        std::optional<std::size_t> only_path = std::nullopt;
        std::uint32_t sequence = 0;
        std::size_t copied_bytes = 0;  ///< the data size if the packet is a spare copy, else 0
    };

    void choose_route(Nanos now);
    void stream_all(Nanos now);
    void send_segments(Nanos now);
    void send_spare_copies(Nanos now);
    void send_segment(Segment segment, Nanos now);
    void send_probe_or_ack(Nanos now);
    Sent& send_packet(Packet& packet, Nanos now);
    void fill_header(Packet& packet);
    Sent& emit(Packet& packet, std::optional<std::size_t> only_path, Nanos now);
    void schedule_stream_ack(bool is_due, Nanos now);
    bool is_new(std::uint64_t number) const;
    bool expects_copies() const;
    bool is_spare_copy(const Packet& packet) const;
    void record_arrival(const Packet& packet, Nanos now);
    void apply_acknowledgement(const Packet& packet, Nanos now);
    void settle_arrivals(const Packet& packet, Nanos now);
    void detect_losses(Nanos now);
    void adapt_to_loss(Segment& segment, Nanos sent_at, Nanos now);
    bool may_be_queued(const Sent& sent) const;
    void note_reordering(Nanos now);
    void follow_breaker(Nanos now);
    bool may_overtake(const base::OutgoingFrame& frame, Nanos now) const;
    bool may_send_data(Nanos now) const;
    std::size_t window(Nanos now) const;
    bool carries_heartbeats(Nanos at) const;
    Nanos probe_interval(Nanos now) const;
    Nanos stall_time(Nanos now) const;
    Route route(Nanos now) const;
    Nanos ack_delay_for(Route route) const;
    bool is_hurried(Nanos now) const;
    bool is_lossy(Nanos now) const;
    bool is_stream_impaired(Nanos now) const;
    bool streams_new_frames(Nanos now) const;

    Carrier& carrier_;
    Paths paths_;
    Breaker breaker_;
    LinkSpeed speed_;
    Nanos heartbeat_ = std::chrono::milliseconds(50);
    Nanos ack_delay_ = std::chrono::milliseconds(5);
    PacketSize size_;
    Nanos deadline_ = base::never;
    Nanos lossy_until_ = base::long_ago;
    /// Until this time, the channel probes less often and lets acknowledgements be delayed. Set
    /// when one segment is lost repeatedly, which suggests that a rate limiter drops packets.
    /// Frequent probes and acknowledgements would use up the rate that the limiter allows.
    Nanos backs_off_until_ = base::long_ago;
    /// Until this time, new frames go over TCP. Set after a loss that does not look random (see
    /// adapt_to_loss()), in case the network drops only UDP. Cleared if TCP stalls too.
    Nanos prefers_stream_until_ = base::long_ago;
    Nanos may_prefer_stream_at_ = base::long_ago;  ///< when prefers_stream_until_ may be set again

    SendQueue queue_;
    std::size_t queued_frames_ = 0;
    bool is_suspended_ = true;
    bool is_redialling_ = false;
    /// If true, queue_ keeps each frame until it is acknowledged, so that it can be resent. If
    /// false, frames go only over TCP, and the channel keeps no copy.
    bool keeps_frames_ = false;
    Position next_ = 0;  ///< the bytes in [next_, routed_) are yet to be sent as datagrams
    Position routed_ = 0;
    Position copied_ = 0;  ///< send_spare_copies() has handled the bytes before this position
    /// Records of sent packets, ordered by number. The first is the oldest unacknowledged packet.
    base::RecyclingDeque<Sent> sent_packets_;
    base::RecyclingDeque<Segment> lost_;
    /// A copy of the last heartbeat that was queued in order with the other frames. If the queue
    /// then stalls, or a long frame follows, this copy is sent once as a datagram to restart the
    /// peer's election timer.
    Segment queued_heartbeat_;
    Nanos heartbeat_at_ = base::long_ago;
    /// When the caller last sent a heartbeat, a vote or a similar frame (see carries_heartbeats()).
    Nanos urgent_frame_at_ = base::long_ago;
    std::size_t in_flight_bytes_ = 0;
    std::size_t in_flight_segments_ = 0;
    /// The loss timer: when detect_losses() can next declare an unacknowledged packet lost.
    Nanos loss_at_ = base::never;
    /// The link is assumed to reorder packets until this time. Each late arrival extends it.
    Nanos reorders_until_ = base::long_ago;
    Nanos outage_ended_at_ = base::long_ago;
    Nanos no_progress_at_ = base::long_ago;  ///< the last call of report_no_progress()
    /// The start of the suspected overload. Since this time, report_no_progress() has been called
    /// regularly, and each call has found that all working paths are lossy.
    Nanos overloaded_since_ = base::long_ago;
    Position reported_delivered_ = 0;  ///< the highest Packet::delivered received since start()
    int stream_failures_ = 0;          ///< failed TCP connections since a frame was acknowledged

    std::uint64_t sent_ = 0;       ///< the number of the last packet sent; start() keeps it
    std::uint64_t last_data_ = 0;  ///< the last packet with a segment
    std::uint64_t awaited_ = 0;    ///< the last packet that requested an acknowledgement
    std::uint64_t confirmed_ = 0;  ///< the newest packet that the peer has received
    /// Limits receive_frame() to one loss report to the breaker per packet sent. Holds the value
    /// that sent_at_ had at the last report.
    Nanos outrun_ = base::long_ago;
    /// The packet number of the first probe sent after stalled_since_, or 0 if none was sent.
    std::uint64_t stall_probe_ = 0;
    /// When the channel began to wait for a requested acknowledgement; `never` if none is pending.
    /// Any newly acknowledged packet, even an empty one, restarts or ends the wait.
    Nanos silent_since_ = base::never;
    /// When the channel began to wait for acknowledged() to advance; `never` if it is not waiting.
    Nanos stalled_since_ = base::never;
    Nanos probe_at_ = base::never;
    /// The route that the peer believes this channel uses. Each packet sent updates it, except for
    /// spare copies.
    Route announced_route_ = Route::datagrams;
    Nanos sent_at_ = base::long_ago;  ///< when the last packet other than a spare copy was sent

    Reassembly reassembly_;
    /// The highest packet number received. Bit N of received_ is set if packet newest_ - N arrived.
    std::uint64_t newest_ = 0;
    std::uint64_t received_ = 0;
    Nanos ack_at_ = base::never;
    Nanos frame_at_ = base::long_ago;  ///< when the last frame arrived over TCP
    bool peer_waits_ = false;          ///< true while this channel owes a requested acknowledgement
    /// True if, when the last TCP frame arrived, datagrams had already delivered more than
    /// largest_stream_lag bytes beyond that frame.
    bool stream_lags_ = false;
    Route peer_route_ = Route::datagrams;
};

}  // namespace quorate::channel
