// An ordered message to the bytes that Cap'n Proto would make of it, and back, at a third of the
// time. Most of a busy group's log are ordered messages, and all of them lie alike.
//
// Pure; any thread.
#pragma once

#include <bit>

#include "consensus/commands.h"

namespace quorate::consensus {

/// Elsewhere Cap'n Proto has to turn each number round.
inline constexpr bool has_ordered_bytes = std::endian::native == std::endian::little;

Payload to_bytes(const OrderedMessage& message);
/// An encoded message is a head of this size, the data, and zeros up to a whole word.
inline constexpr std::size_t ordered_head_bytes = 88;
/// Writes that head, for a caller that has put the data in place itself.
void write_ordered_head(const OrderedMessage& message, char* at);
/// False: they are another command, a faulty one, or written in another way; commands.h says which.
bool read_ordered_bytes(const Payload& bytes, OrderedMessage& message);

}  // namespace quorate::consensus
