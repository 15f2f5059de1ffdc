#include "channel/send_queue.h"

#include <algorithm>

namespace quorate::channel {

Nanos SendQueue::streaming_since() const {
    return streamed_frames_ == 0 ? base::never : frames_.front().streamed_at;
}

Position SendQueue::repairable_end() const {
    Position end = acknowledged_;
    for (const Kept& kept : frames_) {
        if (kept.position != end || kept.frame.size() > max_repaired_frame ||
            kept.end() > acknowledged_ + receive_window) {
            break;
        }
        end = kept.end();
    }
    return end;
}

void SendQueue::read(Position position, std::span<char> into) const {
    auto kept = std::ranges::upper_bound(frames_, position, {}, &Kept::end);
    auto skipped = static_cast<std::size_t>(position - kept->position);
    const auto copy = [&](std::string_view part) {
        const std::size_t from = std::min(skipped, part.size());
        skipped -= from;
        into = into.subspan(part.copy(into.data(), into.size(), from));
    };
    for (; !into.empty(); ++kept) {
        const std::size_t size = kept->frame.size();
        const char length[length_bytes] = {static_cast<char>(size), static_cast<char>(size >> 8)};
        copy({length, length_bytes});
        for (const std::string_view part : kept->frame.parts()) copy(part);
    }
}

void SendQueue::push(base::OutgoingFrame frame) {
    frames_.push_back({std::move(frame), end_});
    end_ = frames_.back().end();
}

void SendQueue::acknowledge(Position position) {
    while (!frames_.empty() && frames_.front().end() <= position) {
        frames_.pop_front();
        if (streamed_frames_ > 0) --streamed_frames_;
    }
    acknowledged_ = std::max(acknowledged_, std::min(position, begin()));
}

void SendQueue::stream_all(Carrier& carrier, Nanos now) {
    for (; !is_all_streamed(); ++streamed_frames_) {
        Kept& kept = frames_[streamed_frames_];
        if (kept.position != streamed_) carrier.stream_marker(kept.position);
        kept.streamed_at = now;
        streamed_ = kept.end();
        carrier.stream(kept.frame);
    }
}

void SendQueue::discard() {
    frames_.clear();
    streamed_frames_ = 0;
}

Position SendQueue::take_marker() {
    return streamed_ = std::max(streamed_, begin());
}

void SendQueue::rewind(std::span<base::OutgoingFrame> unsent) {
    // Restore to frames_ the unacknowledged frames of `unsent` that discard() has dropped. `unsent`
    // does not record their positions. But the frames are contiguous and the last one ends at
    // streamed_, so walk backwards from streamed_ to compute the positions.
    for (auto frame = unsent.rbegin(); frame != unsent.rend(); ++frame) {
        const std::size_t length = length_bytes + frame->size();
        if (streamed_ < acknowledged_ + length) break;
        const bool precedes_kept = streamed_ == begin();
        streamed_ -= length;
        if (precedes_kept) frames_.push_front({std::move(*frame), streamed_});
    }
    streamed_frames_ = 0;
    streamed_ = begin();
}

}  // namespace quorate::channel
