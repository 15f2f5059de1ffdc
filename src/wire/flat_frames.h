// Encodes the Appends and replies of a busy group as *flat frames*, which decode() reads too.
//
// A flat frame holds the data sections of the same Cap'n Proto structs as any other frame, but no
// pointers. So it needs no message builder or reader, and it can refer to a run's buffer instead of
// copying each entry. It is self-contained, and has these parts, each padded to 8 bytes:
//
// - the prefix (prefix.h), whose last two bytes are the sizes of the next two parts in words;
// - the data section of the Frame;
// - the data section of the Append or AppendReply;
// - the size of the Tick in words and the length of the group's name, in one byte each, and the
//   name;
// - the data section of the Tick, if an Append has one;
// - for each run of an Append: a FlatRun, and the starts() and stored() of its base::PayloadList.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "base/outgoing_frame.h"
#include "wire/frame.h"

namespace quorate::wire {

/// A peer that announces this protocol level reads flat frames. The group need not adopt it.
inline constexpr std::uint16_t level_of_flat_frames = 9;

/// Returns whether the entries are commands or application data, and not worth packing.
bool can_be_flat(const raft::Append& append);
/// Returns true for such an Append, and for an AppendReply without samples of a clock.
bool can_be_flat(const RaftFrame& frame);

/// Reuses its structs for every frame. Not thread-safe.
class FlatEncoder {
public:
    FlatEncoder();
    ~FlatEncoder();
    FlatEncoder(const FlatEncoder&) = delete;
    FlatEncoder& operator=(const FlatEncoder&) = delete;

    /// These require that can_be_flat() is true.
    base::OutgoingFrame encode(const Header& header, const raft::Append& append,
                               const std::optional<Tick>& tick = {});
    base::OutgoingFrame encode(const Header& header, const RaftFrame& frame);

private:
    struct Structs;
    std::unique_ptr<Structs> structs_;
};

}  // namespace quorate::wire
