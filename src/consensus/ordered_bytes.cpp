#include "consensus/ordered_bytes.h"

#include <array>
#include <cstring>

#include "base/recycling.h"
#include "base/shared_array.h"
#include "consensus/flat_message.h"

namespace quorate::consensus {

namespace {

using Word = std::uint64_t;

/// Returns a Cap'n Proto pointer to a struct that immediately follows the pointer. The struct has
/// `numbers` data words and `pointers` pointers.
constexpr Word pointer_to(Word numbers, Word pointers) {
    return numbers << 32 | pointers << 48;
}
/// Returns a Cap'n Proto pointer to `count` bytes that immediately follow the pointer.
constexpr Word pointer_to_bytes(std::size_t count) {
    constexpr Word list = 1;
    constexpr Word of_bytes = 2;
    return list | of_bytes << 32 | Word{count} << 35;
}

// The first words of every encoded ordered message: a `Command` (schema/log.capnp) with version 1
// and the union member `ordered`.
constexpr Word version_and_kind = 1 | 2 << 16;
constexpr std::array<Word, 4> beginning = {pointer_to(2, 1), version_and_kind, 0, pointer_to(6, 1)};
/// The encoded layout of the `OrderedMessage` struct in schema/log.capnp.
struct FixedPart {
    Word from_high;
    Word from_low;
    Word request;
    std::int64_t sent_ns;
    Word settled_below;
    Word marks;
    Word data;
};
constexpr Word again_bit = 1;
constexpr Word as_leader_bit = 2;
constexpr Word for_machine_bit = 4;
constexpr Word provisional_bit = 8;
constexpr unsigned stamp_shift = 16;
constexpr Word stamp_bits = ~Word{0} << stamp_shift;

constexpr std::size_t head_bytes = sizeof beginning + sizeof(FixedPart);
static_assert(head_bytes == ordered_head_bytes);

}  // namespace

void write_ordered_head(const OrderedMessage& message, char* at) {
    const FixedPart fields{
        message.from.high,
        message.from.low,
        message.request,
        message.sent_ns,
        message.settled_below,
        (message.again ? again_bit : 0) | (message.as_leader ? as_leader_bit : 0) |
            (message.for_machine ? for_machine_bit : 0) |
            (message.provisional ? provisional_bit : 0) | message.stamp << stamp_shift,
        pointer_to_bytes(message.data.size())};
    std::memcpy(at, beginning.data(), sizeof beginning);
    std::memcpy(at + sizeof beginning, &fields, sizeof fields);
}

Payload to_bytes(const OrderedMessage& message) {
    return RunEncoder().encode(message);
}

std::size_t RunEncoder::encoded_size(std::size_t data_bytes) {
    return words_for(head_bytes + data_bytes) * word_bytes;
}

void RunEncoder::begin(std::size_t bytes) {
    used_ = 0;
    capacity_ = words_for(bytes);
    words_ = base::shared_array_for_overwrite<Word>(capacity_);
}

Payload RunEncoder::encode(const OrderedMessage& message) {
    const std::string_view data = message.data.view();
    const std::size_t count = words_for(head_bytes + data.size());
    if (count > capacity_ - used_) begin(count * word_bytes);
    Word* const first = words_.get() + used_;
    used_ += count;
    first[count - 1] = 0;  // zero the padding after the data
    char* const at = reinterpret_cast<char*>(first);
    write_ordered_head(message, at);
    if (!data.empty()) std::memcpy(at + head_bytes, data.data(), data.size());
    return Payload({at, count * word_bytes}, used_ == capacity_ ? std::move(words_) : words_);
}

bool read_ordered_bytes(const Payload& bytes, OrderedMessage& message) {
    const std::string_view text = bytes.view();
    if (text.size() < head_bytes ||
        std::memcmp(text.data(), beginning.data(), sizeof beginning) != 0) {
        return false;
    }
    FixedPart fields;
    std::memcpy(&fields, text.data() + sizeof beginning, sizeof fields);
    const std::size_t data_bytes = fields.data >> 35;
    if (fields.data != pointer_to_bytes(data_bytes) ||
        (fields.marks &
         ~(again_bit | as_leader_bit | for_machine_bit | provisional_bit | stamp_bits)) != 0 ||
        text.size() != words_for(head_bytes + data_bytes) * word_bytes) {
        return false;
    }
    message.from = {fields.from_high, fields.from_low};
    message.request = fields.request;
    message.sent_ns = fields.sent_ns;
    message.stamp = fields.marks >> stamp_shift;
    message.data = Payload(text.substr(head_bytes, data_bytes), bytes.owner());
    message.settled_below = fields.settled_below;
    message.again = (fields.marks & again_bit) != 0;
    message.as_leader = (fields.marks & as_leader_bit) != 0;
    message.for_machine = (fields.marks & for_machine_bit) != 0;
    message.provisional = (fields.marks & provisional_bit) != 0;
    return static_cast<bool>(message.from);
}

}  // namespace quorate::consensus
