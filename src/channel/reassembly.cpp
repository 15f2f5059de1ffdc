#include "channel/reassembly.h"

#include <algorithm>

#include "base/shared_array.h"

namespace quorate::channel {

namespace {
/// Limits the out-of-order packets that are buffered, so that a peer cannot exhaust memory with
/// tiny or overlapping ones.
constexpr std::size_t max_early_pieces = 512;
}  // namespace

bool Reassembly::add_bytes(Position position, std::string_view bytes, Carrier& carrier) {
    if (position > delivered_ + receive_window) return false;
    if (position > contiguous_end()) {
        if (early_.size() >= max_early_pieces) return false;
        if (Payload& piece = early_[position]; piece.size() < bytes.size())
            piece = base::copy_of(bytes);
        return true;
    }
    append(position, bytes);
    deliver_complete_frames(carrier);
    return true;
}

void Reassembly::add_frame(Position position, Payload frame, Carrier& carrier) {
    const Position end = position + length_bytes + frame.size();
    if (position >= delivered_) {
        carrier.deliver(std::move(frame));
        advance_to(end);
        deliver_complete_frames(carrier);
    } else if (position >= skipped_begin_ && end <= skipped_end_) {
        skipped_begin_ = end;
        carrier.deliver(std::move(frame));
    }
}

void Reassembly::skip_to(Position position, Carrier& carrier) {
    if (position <= delivered_) return;
    skipped_begin_ = delivered_;
    skipped_end_ = position;
    advance_to(position);
    deliver_complete_frames(carrier);
}

void Reassembly::append(Position position, std::string_view bytes) {
    const Position known = contiguous_end() - position;
    if (known < bytes.size()) partial_ += bytes.substr(static_cast<std::size_t>(known));
}

void Reassembly::advance_to(Position position) {
    partial_.erase(0, static_cast<std::size_t>(std::min(position, contiguous_end()) - delivered_));
    delivered_ = position;
}

void Reassembly::deliver_complete_frames(Carrier& carrier) {
    while (!early_.empty() && early_.begin()->first <= contiguous_end()) {
        append(early_.begin()->first, early_.begin()->second.view());
        early_.erase(early_.begin());
    }
    std::string_view rest = partial_;
    while (rest.size() >= length_bytes) {
        const std::size_t size = static_cast<unsigned char>(rest[0]) |
                                 std::size_t{static_cast<unsigned char>(rest[1])} << 8;
        if (rest.size() < length_bytes + size) break;
        carrier.deliver(base::copy_of(rest.substr(length_bytes, size)));
        rest.remove_prefix(length_bytes + size);
    }
    advance_to(contiguous_end() - rest.size());
}

}  // namespace quorate::channel
