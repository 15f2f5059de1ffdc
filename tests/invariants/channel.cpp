// The invariants of src/channel. They hold between any two calls of a Channel.
#include "channel/channel.h"

#include <algorithm>

#include "base/check.h"

namespace quorate::channel {

void SendQueue::check_invariants() const {
    QUORATE_CHECK(acknowledged_ <= begin() && (frames_.empty() || frames_.back().end() == end_),
                  "SendQueue: the frames are unacknowledged, and the last one ends at end()");
    QUORATE_CHECK(streamed_frames_ <= frames_.size(), "SendQueue: only queued frames are counted");
    QUORATE_CHECK(streamed_frames_ == 0 ? streamed_ <= begin()
                                        : streamed_ == frames_[streamed_frames_ - 1].end(),
                  "SendQueue: streamed() is the end of the frames that were passed to TCP");
}

void Reassembly::check_invariants() const {
    QUORATE_CHECK(early_.empty() || early_.begin()->first > contiguous_end(),
                  "Reassembly: a gap precedes the out-of-order bytes");
    QUORATE_CHECK(skipped_begin_ <= skipped_end_ && skipped_end_ <= delivered_,
                  "Reassembly: the skipped frames precede delivered()");
}

void Paths::check_invariants() const {
    for (const Path& path : all()) {
        QUORATE_CHECK(path.state != PathState::up || path.round_trip > Nanos{},
                      "Paths: a path that is up has a measured round trip");
        QUORATE_CHECK(
            (path.state != PathState::down || path.down_at != base::never) &&
                (path.down_at == base::never || path.sent - path.confirmed >= doubtful_after),
            "Paths: a path goes down only while several packets are unconfirmed");
    }
    for (const Arrivals& from : incoming_) {
        QUORATE_CHECK(from.number == 0 || (from.missed < from.expected && from.missing % 2 == 0),
                      "Paths: the newest packet of a path does not count as lost");
    }
}

void Channel::check_invariants() const {
    queue_.check_invariants();
    incoming_.reassembly.check_invariants();
    paths_.check_invariants();

    QUORATE_CHECK(queue_.acknowledged() <= next_ && next_ <= routed_ && routed_ <= queue_.end() &&
                      (next_ == routed_ || next_ >= queue_.begin()),
                  "Channel: the bytes that wait for datagrams are in the queue");
    QUORATE_CHECK(queued_frames_ > 0 || std::max(routed_, queue_.streamed()) == queue_.end(),
                  "Channel: the last frame waits for transmit(), or has a transport");
    QUORATE_CHECK(
        keeps_frames() || (kept_bytes() == 0 && window_.in_flight() == 0 && lost_.empty()),
        "Channel: after the fallback to TCP, no frame depends on datagrams");
    QUORATE_CHECK(
        stalled_since_ == base::never || (keeps_frames() && queue_.acknowledged() < queue_.end()),
        "Channel: only an unacknowledged frame can stall");
    QUORATE_CHECK(std::max({confirmed_, awaited_, last_data_, stall_probe_}) <= sent_,
                  "Channel: every recorded packet number belongs to a sent packet");
    QUORATE_CHECK(silent_since_ == base::never || confirmed_ < awaited_,
                  "Channel: the peer counts as silent only while it owes an acknowledgement");
    QUORATE_CHECK((incoming_.newest != 0) == (incoming_.received % 2 == 1),
                  "Channel: the bitmap of received packets includes the newest one");

    std::size_t bytes = 0;
    for (const Sent& sent : sent_packets_) {
        if (sent.segment.size == 0) continue;
        QUORATE_CHECK(!sent.has_arrived, "Channel: only a packet in flight holds a segment");
        bytes += max_header_bytes + sent.segment.size;
    }
    QUORATE_CHECK(bytes == window_.in_flight(),
                  "Channel: the window counts exactly the segments in flight");
}

}  // namespace quorate::channel
