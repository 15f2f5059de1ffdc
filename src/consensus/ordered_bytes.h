// Encodes and decodes ordered messages, which make up most of a busy group's log. All of them have
// the same layout, so this code produces the same bytes as Cap'n Proto without its bookkeeping.
//
// These functions have no shared state and may be called from any thread.
#pragma once

#include <array>

#include "base/little_endian.h"
#include "base/payload_list.h"
#include "consensus/commands.h"

namespace quorate::consensus {

/// The size of the header. An encoded message consists of the header, the data, and zero padding to
/// a multiple of 8 bytes.
inline constexpr std::size_t ordered_head_bytes = 88;

constexpr std::size_t ordered_size(std::size_t data_bytes) {
    return (ordered_head_bytes + data_bytes + 7) / 8 * 8;
}

/// Returns the data of the valid encoding with which `encoded` begins.
inline std::string_view data_of(std::string_view encoded) {
    const char* const data = encoded.data() + ordered_head_bytes;
    return {data, static_cast<std::size_t>(base::load_le64(data - 8) >> 35)};  // a list pointer
}

Payload to_bytes(const OrderedMessage& message);
/// Writes only the header to `at`, for a caller that has already placed the data after it.
void write_ordered_head(const OrderedMessage& message, char* at);

/// Decodes an ordered message. Returns false if `bytes` is not an ordered message, is malformed, or
/// is not laid out exactly as to_bytes() writes it. decode() in commands.h then falls back to Cap'n
/// Proto.
bool read_ordered_bytes(const Payload& bytes, OrderedMessage& message);

/// A *run* is a sequence of messages that differ only in their data and have consecutive request
/// numbers. The commands of a run address the same state machine. A run is unrelated to a durable
/// member's run number. Each message is a log entry of its own, but their encodings are adjacent in
/// one buffer, so that a member can handle them as a unit.
///
/// Members may divide the same log into runs differently. Handling a run must therefore have the
/// same effect as handling its messages one by one.
///
/// Returns whether the encoding `next` can be the message at `position` of a run that begins with
/// the encoding `first`, which has position 0.
bool continues_run(std::string_view first, std::string_view next, std::size_t position);
/// Returns the size of the first `count` encodings in `run`, which RunEncoder has written.
std::size_t encoded_bytes_of(std::string_view run, std::size_t count);

/// A view of the messages of a run after the first, whose Payload keeps them alive.
///
///   machine.apply(index, commands.at(position), RunTail(commands, position));
class RunTail {
public:
    RunTail() = default;
    /// Has the elements of `commands` that continue the run which begins at position `first`.
    RunTail(const base::PayloadList& commands, std::size_t first);

    bool empty() const { return count_ == 0; }
    std::size_t size() const { return count_; }
    std::size_t encoded_bytes() const { return bytes_.size(); }
    std::size_t data_bytes() const { return data_bytes_; }
    /// Removes the next message, which must exist, and returns its data.
    std::string_view pop_front() {
        const std::string_view data = data_of(bytes_);
        bytes_.remove_prefix(ordered_size(data.size()));
        data_bytes_ -= data.size();
        --count_;
        __builtin_prefetch(bytes_.data() + ordered_head_bytes - 8);
        return data;
    }

private:
    std::string_view bytes_;
    std::size_t count_ = 0;
    std::size_t data_bytes_ = 0;
};

/// Encodes a run into one buffer, which its log entries then share.
class RunEncoder {
public:
    /// `first` supplies every field but the data. The caller will add `count` messages, whose
    /// ordered_size() is `bytes` in total.
    RunEncoder(const OrderedMessage& first, std::size_t count, std::size_t bytes);
    void add(std::string_view data);
    /// Returns the encodings, which are identical to those of to_bytes().
    base::PayloadList finish() && { return std::move(builder_).finish(); }

private:
    std::array<char, ordered_head_bytes> head_{};
    std::uint64_t request_;
    base::PayloadList::Builder builder_;
    std::size_t bytes_left_;
    std::size_t messages_left_;
};

}  // namespace quorate::consensus
