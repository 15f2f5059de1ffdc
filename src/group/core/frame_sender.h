// Sends frames to other members. Resolves member ids to endpoints and fills in the frame header.
//
//   sender.send_to(leader, wire::Sync{round});
//
// Sending never blocks. It returns false if the link is full or the endpoint is unknown.
#pragma once

#include <optional>
#include <string>

#include "group/core/context.h"
#include "group/core/group_state.h"
#include "group/core/peers.h"
#include "io/transport.h"
#include "wire/codec.h"
#include "wire/flat_frames.h"

namespace quorate::group {

class FrameSender {
public:
    FrameSender(Context& context, const GroupState& group, const Peers& peers,
                io::Transport& transport)
        : application(context.options.member.application),
          context_(context),
          group_(group),
          peers_(peers),
          transport_(transport) {}

    /// Sends `body` to endpoint_of(to). Returns false if the frame was not queued.
    bool send_to(MemberId to, wire::Body body);
    /// Sends `body` to `endpoint`. `of` is the incarnation to put in the header; the default is
    /// this member's current incarnation.
    bool send(MemberId to, const std::string& endpoint, wire::Body body,
              std::optional<IncarnationId> of = std::nullopt);
    /// Sends the response to a frame from `origin`, which need not be a member.
    bool respond(const Origin& origin, MemberId to, const std::string& endpoint, wire::Body body);
    /// Returns whether so much data is queued for `to` that heartbeats would be delayed.
    bool is_held_up(MemberId to) const { return transport_.is_held_up(endpoint_of(to)); }
    bool is_held_up(const std::string& endpoint) const { return transport_.is_held_up(endpoint); }
    /// Builds a frame without sending it, so that the caller can encode it once for many receivers.
    wire::Frame frame_to(MemberId to, wire::Body body,
                         std::optional<IncarnationId> of = std::nullopt) const;
    /// Returns the flat encoding of `append` (wire/flat_frames.h), or nullopt if it has none or if
    /// `to` may not be able to read it.
    std::optional<io::OutgoingFrame> encode_flat(MemberId to, const raft::Append& append,
                                                 const std::optional<wire::Tick>& tick = {});
    bool send_bytes(const std::string& endpoint, io::OutgoingFrame frame);
    /// Sends a frame that overtakes the queued frames if the link is congested. The frame may be
    /// lost or arrive twice.
    bool send_ahead(const std::string& endpoint, io::OutgoingFrame frame);
    /// Works like send_ahead(), but prefers a second TCP connection to a datagram, because frames
    /// that take the same connection stay in order.
    bool stream_ahead(const std::string& endpoint, io::OutgoingFrame frame) {
        return note(transport_.stream_ahead(endpoint, std::move(frame)));
    }
    /// Records that `bytes` of *bulk data* were queued for `to`: unreplicated messages or forwarded
    /// commands.
    void note_bulk(MemberId to, std::size_t bytes);
    /// Returns whether queued bulk data may delay the next frame to `to`.
    bool has_bulk_for(MemberId to) const;
    /// Returns whether so much bulk data is queued for `to` that the caller should send `append`
    /// with stream_ahead(), bypassing the queue. Also subtracts the size of the entries in `append`
    /// from the estimate of queued bulk data, so call it exactly once per Append.
    bool weigh_against_bulk(MemberId to, const raft::Append& append);
    /// Resets the estimate of queued bulk data to 0 for each peer whose send queue has drained.
    /// Call it once per heartbeat.
    void forget_sent_bulk();

    /// Returns the latest known run (start number) of `id`. Returns 0 if none is known, or if this
    /// member has no data directory.
    std::uint64_t run_of(MemberId id) const;
    /// Returns the run (start number) of `id` that application messages to it must carry. Returns 0
    /// in a volatile group, or if no run is known.
    ///
    /// This differs from run_of() only at an observer that has no data directory. Such an observer
    /// names the receiver's run in application messages only. A receiver exits if any other frame
    /// names a run higher than its own, which could happen after the receiver is restored from a
    /// backup.
    std::uint64_t addressed_run_of(MemberId id) const;
    /// Returns whether a durable member has restarted since its roster record `member` was written.
    /// If so, the endpoint in the record may be outdated.
    bool has_started_since(const MemberRecord& member) const {
        return context_.options.spec.durable && peers_.run_of(member.id) > member.run;
    }
    /// Returns the endpoint of `id`, or an empty string if it is unknown.
    const std::string& endpoint_of(MemberId id) const;

    /// Returns the member's name from the roster or, failing that, from the peer table. Returns an
    /// empty string if the name is unknown.
    std::string name_of(MemberId id) const;
    /// Returns the key and address with which `frame`, or the last frame from `id`, arrived.
    /// `id` may be this member's own.
    Origin origin_of(const io::FrameArrived& frame) const;
    Origin origin_of(MemberId id) const;
    /// Returns whether the connection of `origin` comes from this host. A frame's return address
    /// would prove nothing, because its sender chooses it.
    bool is_on_own_host(const Origin& origin) const { return transport_.is_own(origin.address); }
    /// Returns this member's name, endpoint, role and protocol level.
    wire::Introduction introduction() const;
    /// The application that introduction() states: MemberOptions::application, or else that of this
    /// member's peers. ApplicationFilter maintains it.
    std::string application;
    const std::string& own_endpoint() const { return transport_.endpoint(); }

    /// Closes the link to a departed member's endpoint, unless a roster member now uses it.
    void close_unless_reused(const std::string& endpoint);

    /// Returns whether the peer has announced that it reads flat frames and forwarded runs.
    bool reads_flat(MemberId id) const;
    std::uint64_t frames_sent() const { return frames_sent_; }

private:
    bool note(bool taken);
    wire::Header header_to(MemberId to) const;
    io::OutgoingFrame encode(MemberId to, wire::Body&& body, std::optional<IncarnationId> of);

    Context& context_;
    const GroupState& group_;
    const Peers& peers_;
    io::Transport& transport_;
    wire::FlatEncoder flat_;
    std::uint64_t frames_sent_ = 0;
    base::RecyclingMap<MemberId, std::uint64_t> bulk_bytes_;  ///< Estimates of queued bulk data.
};

}  // namespace quorate::group
