#include "base/byte_log.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/recycling.h"

namespace quorate::base {

struct ByteLog::Block {
    explicit Block(std::size_t bytes)
        : capacity(bytes), data(static_cast<char*>(take_block(bytes))) {}
    ~Block() { give_block_back(data, capacity); }
    Block(const Block&) = delete;
    Block& operator=(const Block&) = delete;

    const std::size_t capacity;
    char* const data;
    /// The bytes that any log has claimed. Only the log whose segment ends here may extend the
    /// block, so bytes that another copy can read are never overwritten.
    std::size_t used = 0;
};

char* ByteLog::append(std::size_t bytes, std::size_t block_bytes) {
    const Block* const block = last_.block.get();
    if (block == nullptr || block->used != last_.size || block->capacity - block->used < bytes) {
        auto fresh = std::make_shared<Block>(std::max(bytes, block_bytes));
        if (last_.size > 0) {
            auto all = std::make_shared<Segments>(earlier_ ? *earlier_ : Segments{});
            all->push_back(last_);
            earlier_ = std::move(all);
        }
        last_ = {fresh, fresh->data, end(), 0};
    }
    last_.size += bytes;
    return last_.block->data + std::exchange(last_.block->used, last_.size);
}

void ByteLog::drop_before(std::uint64_t offset) {
    if (offset == end()) {
        *this = ByteLog(offset);
        return;
    }
    begin_ = offset;
    if (!earlier_) return;
    auto kept = std::make_shared<Segments>(*earlier_);
    std::erase_if(*kept, [offset](const Segment& segment) { return segment.end() <= offset; });
    earlier_ = kept->empty() ? nullptr : std::move(kept);
}

std::string_view ByteLog::from(std::uint64_t offset) const {
    const Segment& segment =
        offset >= last_.begin
            ? last_
            : *std::partition_point(earlier_->begin(), earlier_->end(),
                                    [offset](const Segment& each) { return each.end() <= offset; });
    return std::string_view(segment.data, segment.size)
        .substr(static_cast<std::size_t>(offset - segment.begin));
}

std::vector<Payload> ByteLog::parts() const {
    std::vector<Payload> parts;
    const auto add = [&](const Segment& segment) {
        const auto dropped = static_cast<std::size_t>(begin_ - std::min(begin_, segment.begin));
        parts.emplace_back(std::string_view(segment.data, segment.size).substr(dropped),
                           segment.block);
    };
    if (earlier_) std::for_each(earlier_->begin(), earlier_->end(), add);
    if (last_.size > 0) add(last_);
    return parts;
}

Payload ByteLog::whole() const {
    const std::vector<Payload> all = parts();
    if (all.size() == 1) return all.front();
    std::string joined;
    joined.reserve(static_cast<std::size_t>(size()));
    for (const Payload& part : all) joined += part.view();
    return Payload(std::move(joined));
}

}  // namespace quorate::base
