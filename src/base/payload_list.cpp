#include "base/payload_list.h"

#include "base/shared_array.h"

namespace quorate::base {

std::optional<PayloadList> PayloadList::from(Payload bytes, std::string_view starts) {
    if (starts.empty()) return PayloadList(std::move(bytes));
    const std::size_t count = starts.size() / start_bytes;
    if (count < 2 || starts.size() % start_bytes != 0) return std::nullopt;
    PayloadList list(std::move(bytes), starts.data(), count);
    unsigned misplaced = 0;
    for (std::size_t i = 1; i < count; ++i)
        misplaced += list.start_of(i) <= list.start_of(i - 1) ? 1 : 0;
    if (misplaced > 0 || list.bytes_before(count - 1) >= list.bytes_.size()) return std::nullopt;
    return list;
}

PayloadList::Builder::Builder(std::size_t count, std::size_t bytes) {
    constexpr std::size_t word = sizeof(std::uint64_t);
    const std::size_t table = count > 1 ? count * start_bytes : 0;
    buffer_ = shared_array_for_overwrite<std::uint64_t>((bytes + table + word - 1) / word);
    first_ = reinterpret_cast<char*>(buffer_.get());
    if (table > 0) starts_ = first_ + bytes;
}

}  // namespace quorate::base
