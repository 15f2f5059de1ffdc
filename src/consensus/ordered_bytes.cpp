#include "consensus/ordered_bytes.h"

#include <array>

#include "base/check.h"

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
/// The offsets of the fields of the `OrderedMessage` struct that follows them.
enum HeadOffset : std::uint8_t {
    at_from_high = sizeof beginning,
    at_from_low = at_from_high + 8,
    at_request = at_from_low + 8,
    at_sent_ns = at_request + 8,
    at_settled_below = at_sent_ns + 8,
    at_marks = at_settled_below + 8,
    at_data = at_marks + 8,
};
static_assert(head_of_run == base::CommonHead{at_data, at_request});
constexpr Word again_bit = 1;
constexpr Word as_leader_bit = 2;
constexpr Word for_machine_bit = 4;
constexpr Word provisional_bit = 8;
constexpr unsigned stamp_shift = 16;
constexpr Word known_marks =
    again_bit | as_leader_bit | for_machine_bit | provisional_bit | ~Word{0} << stamp_shift;

/// Returns whether `rest` begins with a list pointer that describes exactly the remaining bytes.
inline bool is_pointer_and_data(std::string_view rest) {
    if (rest.size() < sizeof(Word)) return false;
    const std::size_t bytes = data_behind_pointer(rest).size();
    return base::load_le64(rest.data()) == pointer_to_bytes(bytes) &&
           at_data + rest.size() == ordered_size(bytes);
}

/// Returns whether to_bytes() writes the header at `head` for a message with a sender.
bool is_ordered_head(const char* head) {
    for (std::size_t i = 0; i < beginning.size(); ++i) {
        if (base::load_le64(head + 8 * i) != beginning[i]) return false;
    }
    return (base::load_le64(head + at_marks) & ~known_marks) == 0 &&
           (base::load_le64(head + at_from_high) | base::load_le64(head + at_from_low)) != 0;
}

/// Returns the data of `text` if that is an encoded message as to_bytes() writes it.
std::optional<std::string_view> data_of_first(std::string_view text) {
    if (text.size() < ordered_head_bytes || !is_ordered_head(text.data()) ||
        !is_pointer_and_data(text.substr(at_data)))
        return std::nullopt;
    return data_behind_pointer(text.substr(at_data));
}

}  // namespace

void write_ordered_head(const OrderedMessage& message, char* at) {
    for (std::size_t i = 0; i < beginning.size(); ++i) base::store_le64(at + 8 * i, beginning[i]);
    base::store_le64(at + at_from_high, message.from.high);
    base::store_le64(at + at_from_low, message.from.low);
    base::store_le64(at + at_request, message.request);
    base::store_le64(at + at_sent_ns, static_cast<Word>(message.sent_ns));
    base::store_le64(at + at_settled_below, message.settled_below);
    base::store_le64(at + at_marks, (message.again ? again_bit : 0) |
                                        (message.as_leader ? as_leader_bit : 0) |
                                        (message.for_machine ? for_machine_bit : 0) |
                                        (message.provisional ? provisional_bit : 0) |
                                        message.stamp << stamp_shift);
    base::store_le64(at + at_data, pointer_to_bytes(message.data.size()));
}

Payload to_bytes(const OrderedMessage& message) {
    RunEncoder encoder(message, 1, ordered_size(message.data.size()));
    encoder.add(message.data.view());
    return std::move(encoder).finish().stored();
}

bool read_ordered_bytes(const Payload& bytes, OrderedMessage& message) {
    const char* const head = bytes.view().data();
    const std::optional<std::string_view> data = data_of_first(bytes.view());
    if (!data) return false;
    const Word marks = base::load_le64(head + at_marks);
    message.from = {base::load_le64(head + at_from_high), base::load_le64(head + at_from_low)};
    message.request = base::load_le64(head + at_request);
    message.sent_ns = static_cast<std::int64_t>(base::load_le64(head + at_sent_ns));
    message.stamp = marks >> stamp_shift;
    message.data = Payload(*data, bytes.owner());
    message.settled_below = base::load_le64(head + at_settled_below);
    message.again = (marks & again_bit) != 0;
    message.as_leader = (marks & as_leader_bit) != 0;
    message.for_machine = (marks & for_machine_bit) != 0;
    message.provisional = (marks & provisional_bit) != 0;
    return true;
}

bool is_ordered_message(std::string_view bytes) {
    return data_of_first(bytes).has_value();
}

RunTail::RunTail(const base::PayloadList& commands) {
    if (commands.head() != head_of_run) return;
    const std::string_view first = commands.stored_view(0);
    const std::optional<std::string_view> first_data = data_of_first(first);
    const std::size_t count = commands.count() - 1;
    if (!first_data || base::load_le64(first.data() + at_request) > ~Word{0} - count) return;
    // This loop is short, so that the processor overlaps the cache misses of several messages.
    std::size_t data_bytes = 0;
    for (std::size_t i = 1; i <= count; ++i) {
        const std::string_view rest = commands.stored_view(i);
        if (!is_pointer_and_data(rest)) return;
        data_bytes += data_behind_pointer(rest).size();
    }
    const bool for_machine = (base::load_le64(first.data() + at_marks) & for_machine_bit) != 0;
    for (std::size_t i = 1; for_machine && i <= count; ++i) {
        const std::string_view data = data_behind_pointer(commands.stored_view(i));
        if (!AddressedCommand::share_machine(*first_data, data)) return;
    }
    bytes_ = commands.stored_view(1, count);
    count_ = count;
    data_bytes_ = data_bytes;
}

RunEncoder::RunEncoder(const OrderedMessage& first, std::size_t count, std::size_t bytes)
    : builder_(count, bytes - (count - 1) * at_data), bytes_left_(bytes), messages_left_(count) {
    write_ordered_head(first, builder_.end());
}

void RunEncoder::add(std::string_view data) {
    const std::size_t bytes = ordered_size(data.size());
    QUORATE_CHECK(messages_left_ > 0 && bytes + (messages_left_ - 1) * at_data <= bytes_left_,
                  "a run's messages must fit into the size that was announced");
    --messages_left_;
    bytes_left_ -= bytes;
    const std::size_t head = builder_.count() == 0 ? std::size_t{at_data} : 0;
    char* const rest = builder_.end() + head;
    base::store_le64(rest + bytes - ordered_head_bytes, 0);  // the padding after the data
    base::store_le64(rest, pointer_to_bytes(data.size()));
    data.copy(rest + sizeof(Word), data.size());
    builder_.add(head + bytes - at_data);
}

}  // namespace quorate::consensus
