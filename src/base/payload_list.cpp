#include "base/payload_list.h"

#include "base/shared_array.h"

namespace quorate::base {

std::optional<PayloadList> PayloadList::from(Payload stored, std::string_view starts,
                                             CommonHead head) {
    if (starts.empty()) return PayloadList(std::move(stored));
    const std::size_t count = starts.size() / start_bytes;
    if (count < 2 || starts.size() % start_bytes != 0) return std::nullopt;
    PayloadList list(std::move(stored), starts.data(), count, head);
    unsigned misplaced = 0;
    for (std::size_t i = 1; i < count; ++i)
        misplaced += list.start_of(i) <= list.start_of(i - 1) ? 1 : 0;
    if (misplaced > 0 || list.offset_of(count - 1) >= list.stored_.size()) return std::nullopt;
    const bool head_fits =
        head.counter_at + sizeof(std::uint64_t) <= head.bytes && head.bytes <= list.offset_of(1);
    if (head.bytes > 0 && !head_fits) return std::nullopt;
    return list;
}

PayloadList PayloadList::copy_with_head(std::size_t position, std::size_t count) const {
    const std::string_view rest = stored_view(position, count);
    Builder copy(count, head_.bytes + rest.size());
    char* const head = copy.end();
    stored_.view().copy(head, head_.bytes);
    store_le64(head + head_.counter_at, load_le64(head + head_.counter_at) + position);
    rest.copy(head + head_.bytes, rest.size());
    for (std::size_t i = 0; i < count; ++i)
        copy.add(stored_view(position + i).size() + (i == 0 ? head_.bytes : 0));
    return std::move(copy).finish(head_);
}

PayloadList::Builder::Builder(std::size_t count, std::size_t bytes) {
    constexpr std::size_t word = sizeof(std::uint64_t);
    const std::size_t table = count > 1 ? count * start_bytes : 0;
    buffer_ = shared_array_for_overwrite<std::uint64_t>((bytes + table + word - 1) / word);
    first_ = reinterpret_cast<char*>(buffer_.get());
    if (table > 0) starts_ = first_ + bytes;
}

}  // namespace quorate::base
