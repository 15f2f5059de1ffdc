// Frames to bytes and back: the edge at which everything from the network is validated once (rule
// 12).
//
// decode() never throws and never trusts: whatever it returns is whole, within the limits, and its
// strings are valid names and endpoints. Pure; any thread.
#pragma once

#include <cstddef>
#include <memory>

#include "base/outgoing_frame.h"
#include "quorate/result.h"
#include "wire/frame.h"

namespace quorate::consensus {
class FlatBuilder;
}

namespace quorate::wire {

/// Why a frame was not taken, for the counters.
enum class Drop : std::uint8_t { garbage, other_version, other_group, too_large };

struct DecodeError {
    Drop drop = Drop::garbage;
    std::string detail;
};

/// The whole frame as bytes.
Payload encode(const Frame& frame);
/// Returns the same bytes as encode(), but refers to a long payload instead of copying it.
base::OutgoingFrame encode_for_sending(const Frame& frame);

/// Returns whether RaftFrame::is_packed would shorten `append`, which takes two ballots.
bool is_worth_packing(const raft::Append& append);

/// One frame for several receivers: it is built once, and each gets a copy that names it. A
/// long payload at the end of the frame is referred to, not copied.
class FrameEncoder {
public:
    explicit FrameEncoder(const Frame& frame);
    ~FrameEncoder();
    FrameEncoder(const FrameEncoder&) = delete;
    FrameEncoder& operator=(const FrameEncoder&) = delete;

    /// What it is given shares all but its beginning with what the others get.
    base::OutgoingFrame bytes_for(MemberId receiver);
    /// AppMessages for another receiver, and that run of it: the same messages, but behind so many
    /// others.
    base::OutgoingFrame messages_for(MemberId receiver, std::uint64_t run, std::uint64_t before);
    /// An Append for another follower: the same entries, but that one's place in the succession,
    /// and its own tick, if the frame was given with one.
    base::OutgoingFrame append_for(MemberId receiver, std::uint32_t successor_rank,
                                   const std::optional<Tick>& tick = {});

private:
    friend Payload encode(const Frame& frame);
    friend base::OutgoingFrame encode_for_sending(const Frame& frame);
    FrameEncoder();
    void build(const Frame& frame);
    base::OutgoingFrame with_tail(Payload built) const;

    /// As a unique_ptr's, but in a block that is used again.
    struct Release {
        void operator()(consensus::FlatBuilder* message) const;
    };
    std::unique_ptr<consensus::FlatBuilder, Release> message_;
    Payload tail_;  ///< the long payload that follows the message; empty: there is none
};

/// Limits that decode() enforces.
struct DecodeLimits {
    std::size_t frame_bytes = 64 << 20;
    std::size_t contacts = 1024;
    std::size_t entries = 65536;
    std::size_t messages = 65536;
    std::size_t members = 2048;
};

/// A frame of another group is not taken; `group` empty: of any group, for who asks from outside
/// and does not know it. `bytes` may be unaligned and is referred to, not copied, by payloads in
/// the frame.
std::variant<Frame, DecodeError> decode(const Payload& bytes, std::string_view group,
                                        const DecodeLimits& limits = {});

}  // namespace quorate::wire
