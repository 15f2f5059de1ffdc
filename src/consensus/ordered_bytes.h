// Encodes and decodes ordered messages, which make up most of a busy group's log. All of them have
// the same layout, so this code produces the same bytes as Cap'n Proto without its bookkeeping.
//
// These functions have no shared state and may be called from any thread.
#pragma once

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

/// Returns the data that follows the list pointer with which `rest` begins.
inline std::string_view data_behind_pointer(std::string_view rest) {
    return {rest.data() + 8, static_cast<std::size_t>(base::load_le64(rest.data()) >> 35)};
}
/// The header without that pointer, which the messages of a run share, and its request number.
inline constexpr base::CommonHead head_of_run{ordered_head_bytes - 8, 48};

Payload to_bytes(const OrderedMessage& message);
/// Writes only the header to `at`, for a caller that has already placed the data after it.
void write_ordered_head(const OrderedMessage& message, char* at);

/// Decodes an ordered message. Returns false if `bytes` is not an ordered message, is malformed, or
/// is not laid out exactly as to_bytes() writes it. decode() in commands.h then falls back to Cap'n
/// Proto.
bool read_ordered_bytes(const Payload& bytes, OrderedMessage& message);
/// Returns whether read_ordered_bytes() would succeed.
bool is_ordered_message(std::string_view bytes);

/// A *run* is a sequence of messages that differ only in their data and have consecutive request
/// numbers. The commands of a run address the same state machine. A run is unrelated to a durable
/// member's run number. Each message is a log entry of its own, but they share one buffer and one
/// header, so that a member can handle them as a unit.
///
/// Members may divide the same log into runs differently. Handling a run must therefore have the
/// same effect as handling its messages one by one.
///
/// RunTail is a view of the messages of a run after the first, whose Payload keeps them alive.
///
///   machine.apply(index, commands.at(0), RunTail(commands));
class RunTail {
public:
    RunTail() = default;
    /// Has all elements of `commands` but the first if they are one run, and otherwise none.
    explicit RunTail(const base::PayloadList& commands);

    bool empty() const { return count_ == 0; }
    std::size_t size() const { return count_; }
    std::size_t encoded_bytes() const { return bytes_.size() + count_ * head_of_run.bytes; }
    std::size_t data_bytes() const { return data_bytes_; }
    /// Removes the next message, which must exist, and returns its data.
    std::string_view pop_front() {
        const std::string_view data = data_behind_pointer(bytes_);
        bytes_.remove_prefix(ordered_size(data.size()) - head_of_run.bytes);
        data_bytes_ -= data.size();
        --count_;
        __builtin_prefetch(bytes_.data());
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
    base::PayloadList finish() && { return std::move(builder_).finish(head_of_run); }

private:
    base::PayloadList::Builder builder_;
    std::size_t bytes_left_;
    std::size_t messages_left_;
};

}  // namespace quorate::consensus
