// Lets a frame refer to a long payload instead of copying it. Senders close a batch after a long
// payload, so it is the last object in its Cap'n Proto message: the frame is built without it, and
// the payload follows on the wire. The bytes are the same as if it had been copied.
//
// These functions have no shared state and may be called from any thread.
#pragma once

#include <cstddef>

#include "wire/frame.h"

namespace quorate::consensus {
class FlatBuilder;
}

namespace quorate::wire {

/// Up to this size, a copy costs less than a second pass over the frame.
inline constexpr std::size_t longest_copied_payload = 64 * 1024;

/// Returns the long payload that ends `body`, or null if there is none. A payload without an owner
/// does not count: its bytes may be gone before the frame is written.
const Payload* find_long_tail(const Body& body);
/// Returns `body` with its long payload emptied. Requires that find_long_tail(body) is not null.
Body without_tail(Body body);
/// Makes the empty payload in `message`, built from without_tail(), point to `bytes` bytes that
/// follow the message. The payload cannot be read through `message` afterwards.
void point_to_tail(consensus::FlatBuilder& message, std::size_t bytes);

}  // namespace quorate::wire
