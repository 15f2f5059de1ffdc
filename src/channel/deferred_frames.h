// Holds the frames of Transport::send_ahead() while a link's dials fail. Their senders tolerate
// loss and reordering, and most are periodic: heartbeats, Hellos and pre-votes. In the ordered
// queue, they would accumulate for the whole outage. The peer would then answer every one, which
// can congest a shared network for longer than the outage lasted.
#pragma once

#include <utility>

#include "base/recycling.h"
#include "channel/carrier.h"

namespace quorate::channel {

class DeferredFrames {
public:
    /// The number of frames that survive drop_stale(). They usually include the latest Hello and
    /// pre-vote, so that the peer need not wait for the next ones.
    static constexpr std::size_t kept = 4;

    std::size_t size() const { return frames_.size(); }
    std::size_t bytes() const { return bytes_; }

    void push(base::OutgoingFrame frame) {
        bytes_ += frame.size();
        frames_.push_back(std::move(frame));
    }
    /// Drops all but the newest frames. Call it when every address of the peer has failed a dial.
    /// A frame that is pushed during a successful dial is thus never dropped.
    void drop_stale() {
        if (frames_.size() <= kept) return;
        frames_.erase(frames_.begin(), frames_.end() - kept);
        bytes_ = 0;
        for (const base::OutgoingFrame& frame : frames_) bytes_ += frame.size();
    }
    /// Removes and returns all frames, oldest first.
    base::RecyclingVector<base::OutgoingFrame> take() { return std::exchange(*this, {}).frames_; }

private:
    base::RecyclingVector<base::OutgoingFrame> frames_;
    std::size_t bytes_ = 0;
};

}  // namespace quorate::channel
