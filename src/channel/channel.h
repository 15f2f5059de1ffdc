// Carries frames between two members over datagrams and TCP together, and repairs losses within
// milliseconds (docs/internals/datagrams.md).
//
// Short frames travel as datagrams on every path. Long frames and bursts travel over TCP (the
// *stream*). The sender *keeps* each frame until it is acknowledged, and if one transport stalls,
// resends (*repairs*) it over the other. A *probe* is a packet that requests an immediate
// acknowledgement. A *marker* is a TCP control frame that gives the Position of the next frame.
//
// On a slow link, TCP carries short frames too. If there is a second path, each of them also
// crosses that path in a *spare copy*: a datagram that is never retransmitted.
//
// The peer delivers each frame once, in order. Only frames in transit while a channel ends or
// restarts can arrive twice.
//
//   channel.start(2, now);                  // the peer has two endpoints
//   channel.connected({}, now);             // the TCP link is open
//   channel.send(frame, now);
//   channel.transmit(now);                  // after each batch of calls, and at deadline()
//   channel.receive_packet(bytes, now);     // calls Carrier::deliver()
//
// This class does no I/O and no authentication, so the simulator runs it unchanged.
#pragma once

#include "channel/congestion.h"
#include "channel/link_speed.h"
#include "channel/packet_size.h"
#include "channel/paths.h"
#include "channel/reassembly.h"
#include "channel/send_queue.h"

namespace quorate::channel {

class Channel {
public:
    /// `carrier` must outlive the channel.
    explicit Channel(Carrier& carrier) : carrier_(carrier) {}

    /// Sets the heartbeat interval (a third of the leader's lease), which scales the timers.
    void set_heartbeat(Nanos heartbeat) { heartbeat_ = heartbeat; }
    /// Limits packets to `bytes`, so that they fit the path MTU. The caller derives the limit from
    /// the TCP connection's segment size.
    void set_packet_limit(std::size_t bytes) { size_.set_limit(bytes); }
    /// Resets the channel for a new process of the peer. That process has `path_count` endpoints.
    void start(std::size_t path_count, Nanos now);
    /// Requests an acknowledgement, and repeats the request until the peer responds or has been
    /// silent for 2 s.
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
    void redialled();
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
    /// the window has room, because heartbeats take priority.
    void send_copy_ahead(const base::OutgoingFrame& frame, Nanos now);
    /// Sends the queued frames, and any retransmissions, acknowledgements and probes that are due.
    void transmit(Nanos now);
    /// Returns when transmit() is due next, or base::never.
    Nanos deadline() const;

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
    bool is_up() const { return keeps_frames() && paths_.any_is_up(); }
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
    bool waits_for_stream() const {
        return std::max(queue_.acknowledged(), routed_) < queue_.streamed();
    }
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
    /// After an outage of this length, the channel falls back to TCP.
    static constexpr Nanos longest_outage = std::chrono::seconds(2);
    static constexpr Nanos keepalive_interval = std::chrono::seconds(1);

    enum class State : std::uint8_t {
        suspended,   ///< TCP is not connected. Frames wait in its queue, until connected().
        fallback,    ///< Only TCP carries frames, until the peer acknowledges a packet.
        active,      ///< queue_ keeps each frame until it is acknowledged, for repairs.
        redialling,  ///< Like `active`, but TCP is replacing its connection.
    };
    /// Which transport a short frame takes first. Those after `impaired` all prefer TCP.
    enum class Mode : std::uint8_t {
        clean,      ///< datagrams, except for bursts
        impaired,   ///< datagrams, because TCP would deliver much later
        throttled,  ///< TCP, because the loss of datagrams does not seem random
        slow,       ///< TCP, with spare copies (link_speed.h)
        tripped,    ///< TCP alone, while the breaker is open
    };
    /// The data of one packet: either `size` bytes of queue_, starting at `position`, or one whole
    /// frame from send_ahead(), stored in `ahead`.
    struct Segment {
        Position position = 0;
        std::size_t size = 0;
        Payload ahead = {};
        Nanos first_sent_at = base::never;
        int losses = 0;
    };
    struct Sent {
        std::uint64_t number = 0;
        Nanos at{};
        Segment segment = {};  ///< of size 0 unless the packet has data in flight
        bool has_arrived = false;
    };
    struct Incoming {
        Reassembly reassembly;
        std::uint64_t newest = 0;    ///< the highest packet number received
        std::uint64_t received = 0;  ///< bit N is set if packet `newest` - N has arrived
        Route route = Route::datagrams;
        bool owes_ack = false;     ///< true while the peer awaits a requested acknowledgement
        bool stream_lags = false;  ///< true if the last TCP frame was far behind the datagrams
    };

    void choose_route(Nanos now);
    void stream_all(Nanos now);
    bool may_overtake(const base::OutgoingFrame& frame, Nanos now) const;
    void repeat_heartbeat(Nanos now);
    void send_segments(Nanos now);
    void send_segment(Segment segment, Nanos now);
    void send_spare_copies(Nanos now);
    void send_packet(Packet packet, Segment segment, Nanos now);
    void emit(Packet packet, std::optional<std::size_t> only_path, Nanos now);

    void schedule_stream_ack(bool is_due, Nanos now);
    bool expects_copies() const;
    bool is_spare_copy(const Packet& packet) const;
    void record_arrival(const Packet& packet, Nanos now);
    void apply_acknowledgement(const Packet& packet, Nanos now);
    void settle_arrivals(const Packet& packet, Nanos now);
    void detect_losses(Nanos now);
    void handle_loss(Segment segment, Nanos now);
    void note_losses(int count, Nanos now);

    bool keeps_frames() const { return state_ == State::active || state_ == State::redialling; }
    bool prefers_tcp(Nanos now) const { return mode(now) > Mode::impaired; }
    Mode mode(Nanos now) const;
    Route route(Nanos now) const;
    bool is_lossy(Nanos now) const;
    bool is_hurried(Nanos now) const;
    bool may_send_data(Nanos now) const;
    Nanos ack_delay(Route route = Route::datagrams) const;
    Nanos probe_interval(Nanos now) const;
    Nanos stall_time(Nanos now) const;

    Carrier& carrier_;
    Nanos heartbeat_ = std::chrono::milliseconds(50);
    State state_ = State::suspended;
    Timers timers_;
    bool has_work_ = false;  ///< true if transmit() is due before any timer expires
    Paths paths_;
    LinkSpeed speed_;
    PacketSize size_;
    CongestionWindow window_;
    Breaker breaker_;
    Incoming incoming_;

    SendQueue queue_;
    std::size_t queued_frames_ = 0;
    Position next_ = 0;  ///< the bytes in [next_, routed_) are yet to be sent as datagrams
    Position routed_ = 0;
    Position copied_ = 0;  ///< send_spare_copies() has handled the bytes before this position
    /// The packets other than spare copies, in order, from the oldest that may still arrive.
    base::RecyclingDeque<Sent> sent_packets_;
    base::RecyclingDeque<Segment> lost_;
    /// The last heartbeat that was queued in order, and its position. If the queue then stalls,
    /// or a long frame follows, a datagram repeats it once to restart the peer's election timer.
    Segment last_heartbeat_;
    int stream_failures_ = 0;                   ///< dead connections since a frame was acknowledged
    Route announced_route_ = Route::datagrams;  ///< the peer's Incoming::route

    std::uint64_t sent_ = 0;          ///< the number of the last packet sent; start() keeps it
    std::uint64_t last_data_ = 0;     ///< the last packet with a segment
    std::uint64_t awaited_ = 0;       ///< the last packet that requested an acknowledgement
    std::uint64_t confirmed_ = 0;     ///< the newest packet that the peer has received
    std::uint64_t outrun_ = 0;        ///< the last packet that receive_frame() has counted as lost
    std::uint64_t stall_probe_ = 0;   ///< the first probe after stalled_since_, or 0
    Nanos sent_at_ = base::long_ago;  ///< when the last packet other than a spare copy was sent
    /// When the channel began to wait for a requested acknowledgement; `never` if none is pending.
    /// Any newly acknowledged packet, even an empty one, restarts or ends the wait.
    Nanos silent_since_ = base::never;
    /// When the channel began to wait for acknowledged() to advance; `never` if it is not waiting.
    Nanos stalled_since_ = base::never;
};

}  // namespace quorate::channel
