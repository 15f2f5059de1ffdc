// Lets a frame refer to a long payload instead of copying it. Senders end a batch after a long
// payload, which makes the payload the last object in its Cap'n Proto message. The frame is
// therefore built without the payload, and the payload follows the frame on the wire. The receiver
// gets the same bytes as if the payload had been copied.
//
// These functions have no shared state and may be called from any thread.
#pragma once

#include <cstddef>

#include "wire/frame.h"

namespace quorate::consensus {
class FlatBuilder;
}

namespace quorate::wire {

/// The size of the largest payload that is copied into its frame. Referring to a payload needs an
/// extra pass over the frame, and up to this size a copy is cheaper.
inline constexpr std::size_t longest_copied_payload = 64 * 1024;

/// Returns the last payload of `body` if it exceeds longest_copied_payload, otherwise null. Also
/// returns null for an Append with several entries, and for a payload without an owner, whose bytes
/// may be freed before the frame is written.
const Payload* find_long_tail(const Body& body);
/// Returns `body` with its long payload emptied. Requires that find_long_tail(body) is not null.
Body without_tail(Body body);
/// Makes the emptied payload in `message` point to the `bytes` bytes that will follow the message
/// on the wire. `message` must have been built from the result of without_tail(). The payload
/// cannot be read through `message` afterwards.
void point_to_tail(consensus::FlatBuilder& message, std::size_t bytes);

}  // namespace quorate::wire
