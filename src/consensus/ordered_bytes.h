// A fast path for encoding and decoding ordered messages. It produces the same bytes as Cap'n Proto
// in a third of the time. Ordered messages make up most of a busy group's log, and all have the
// same layout.
//
// These functions have no shared state and may be called from any thread.
#pragma once

#include <bit>

#include "consensus/commands.h"

namespace quorate::consensus {

/// True if the fast path is available. It copies integers in host byte order, so it needs a
/// little-endian host.
inline constexpr bool has_ordered_bytes = std::endian::native == std::endian::little;

Payload to_bytes(const OrderedMessage& message);
/// The size of the header. An encoded message consists of the header, the data, and zero padding to
/// a multiple of 8 bytes.
inline constexpr std::size_t ordered_head_bytes = 88;
/// Writes only the header to `at`, for a caller that has already placed the data after it.
void write_ordered_head(const OrderedMessage& message, char* at);

/// Encodes consecutive messages into one buffer, which their log entries then share. That saves an
/// allocation for each message, and keeps the entries adjacent in memory.
class RunEncoder {
public:
    /// Returns the size of a message's encoding.
    static std::size_t encoded_size(std::size_t data_bytes);
    /// Starts a buffer for messages whose encoded sizes add up to `bytes`.
    void begin(std::size_t bytes);
    /// Encodes `message` into the buffer that begin() started, or into a separate buffer if it does
    /// not fit. Returns the encoding, which is identical to that of to_bytes().
    Payload encode(const OrderedMessage& message);

private:
    std::shared_ptr<std::uint64_t[]> words_;
    std::size_t used_ = 0;
    std::size_t capacity_ = 0;
};

/// Decodes an ordered message. Returns false if `bytes` is not an ordered message, is malformed, or
/// is not laid out exactly as to_bytes() writes it. decode() in commands.h then falls back to Cap'n
/// Proto.
bool read_ordered_bytes(const Payload& bytes, OrderedMessage& message);

}  // namespace quorate::consensus
