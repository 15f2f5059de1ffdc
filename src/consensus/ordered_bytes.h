// Encodes and decodes ordered messages, which make up most of a busy group's log. All of them have
// the same layout, so this code produces the same bytes as Cap'n Proto without its bookkeeping.
//
// These functions have no shared state and may be called from any thread.
#pragma once

#include <array>

#include "base/little_endian.h"
#include "consensus/commands.h"

namespace quorate::consensus {

/// The size of the header. An encoded message consists of the header, the data, and zero padding to
/// a multiple of 8 bytes.
inline constexpr std::size_t ordered_head_bytes = 88;

constexpr std::size_t ordered_size(std::size_t data_bytes) {
    return (ordered_head_bytes + data_bytes + 7) / 8 * 8;
}

Payload to_bytes(const OrderedMessage& message);
/// Writes only the header to `at`, for a caller that has already placed the data after it.
void write_ordered_head(const OrderedMessage& message, char* at);

/// Decodes an ordered message. Returns false if `bytes` is not an ordered message, is malformed, or
/// is not laid out exactly as to_bytes() writes it. decode() in commands.h then falls back to Cap'n
/// Proto.
bool read_ordered_bytes(const Payload& bytes, OrderedMessage& message);

/// A *run* is a sequence of messages that differ only in their data and have consecutive request
/// numbers. It is unrelated to a durable member's run number. Each message is a log entry of its
/// own, but their encodings are adjacent in one buffer, so that a member can handle them as a unit.
///
/// Runs exist only in memory, and members may divide the same log into runs differently. Handling a
/// run must therefore have the same effect as handling its messages one by one.
///
///   RunTail tail;
///   while (tail.extend(first->data, next->data)) ++next;
///   machine.apply(first->index, first->data, tail);
///
/// A RunTail is a view of the messages after the first, whose Payload keeps them alive.
class RunTail {
public:
    /// Adds the encoding `next`, or returns false if it does not continue the run that begins with
    /// the encoding `first`. The commands of a run address the same state machine.
    bool extend(const Payload& first, const Payload& next);

    bool empty() const { return count_ == 0; }
    std::size_t size() const { return count_; }
    std::size_t encoded_bytes() const { return bytes_.size(); }
    std::size_t data_bytes() const { return data_bytes_; }
    /// Removes the next message, which must exist, and returns its data.
    std::string_view pop_front() {
        const char* const data = bytes_.data() + ordered_head_bytes;
        const std::size_t bytes = base::load_le64(data - 8) >> 35;  // a Cap'n Proto list pointer
        bytes_.remove_prefix(ordered_size(bytes));
        data_bytes_ -= bytes;
        --count_;
        __builtin_prefetch(bytes_.data() + ordered_head_bytes - 8);
        return {data, bytes};
    }

private:
    std::string_view bytes_;
    std::size_t count_ = 0;
    std::size_t data_bytes_ = 0;
};

/// Encodes a run into one buffer, which its log entries then share.
class RunEncoder {
public:
    /// `first` supplies every field but the data. `bytes` is the sum of the ordered_size() of the
    /// messages that next() will encode.
    RunEncoder(const OrderedMessage& first, std::size_t bytes);
    /// Returns the encoding of the next message, which is identical to that of to_bytes().
    Payload next(std::string_view data);

private:
    std::array<char, ordered_head_bytes> head_{};
    std::uint64_t request_;
    std::shared_ptr<std::uint64_t[]> buffer_;
    char* free_;
    char* end_;
};

}  // namespace quorate::consensus
