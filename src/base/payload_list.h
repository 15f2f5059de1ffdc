// A list of byte strings that are adjacent in one buffer. Copying or slicing a list takes constant
// time, and shares the buffer.
//
//   PayloadList::Builder builder(count, bytes);
//   for (…) builder.add(encode_into(builder.end()));
//   const PayloadList list = std::move(builder).finish();
//
// A list is immutable, so different threads may use lists that share a buffer.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "base/little_endian.h"
#include "quorate/events.h"

namespace quorate::base {

/// Makes `payload` refer to other bytes that its owner keeps alive. Unlike a new Payload, this
/// leaves the atomic reference count alone.
inline void set_view(Payload& payload, std::string_view view) {
    // The cast is safe, because `payload` is not const.
    payload = Payload(view, std::move(const_cast<std::shared_ptr<const void>&>(payload.owner())));
}

/// Has at least one element. Only the element of a list of one may be empty.
class PayloadList {
public:
    class Builder;
    static constexpr std::size_t start_bytes = sizeof(std::uint32_t);

    PayloadList() = default;
    PayloadList(Payload only) : bytes_(std::move(only)) {}
    /// Returns the list with these bytes() and starts(), or nullopt if an element would be empty or
    /// exceed `bytes`. The owner of `bytes` must keep `starts` alive too.
    static std::optional<PayloadList> from(Payload bytes, std::string_view starts);

    std::size_t count() const { return count_; }
    /// Returns all elements as one string.
    const Payload& bytes() const { return bytes_; }
    /// Returns the offset of each element from an arbitrary origin, as a little-endian number of
    /// `start_bytes`. The result is empty for a list of one.
    std::string_view starts() const { return {starts_, count_ > 1 ? count_ * start_bytes : 0}; }

    /// Returns the size of the first `count` elements.
    std::size_t bytes_before(std::size_t count) const {
        if (count == 0 || count == count_) return count == 0 ? 0 : bytes_.size();
        return start_of(count) - start_of(0);
    }
    /// Returns `count` elements from `position` on as one string.
    std::string_view view(std::size_t position, std::size_t count = 1) const {
        const std::size_t begin = bytes_before(position);
        return {bytes_.view().data() + begin, bytes_before(position + count) - begin};
    }
    Payload at(std::size_t position) const { return {view(position), bytes_.owner()}; }
    /// Returns `count` elements from `position` on. `count` must not be 0.
    PayloadList part(std::size_t position, std::size_t count) const {
        return {{view(position, count), bytes_.owner()},
                count > 1 ? starts_ + position * start_bytes : nullptr,
                count};
    }

private:
    PayloadList(Payload bytes, const char* starts, std::size_t count)
        : bytes_(std::move(bytes)), starts_(starts), count_(count) {}
    std::uint32_t start_of(std::size_t position) const {
        return load_le32(starts_ + position * start_bytes);
    }

    Payload bytes_;
    const char* starts_ = nullptr;  ///< read only if there are several elements
    std::size_t count_ = 1;
};

class PayloadList::Builder {
public:
    /// Reserves one buffer for up to `count` elements of up to `bytes` in total.
    Builder(std::size_t count, std::size_t bytes);

    /// Returns where the caller writes the next element. The first one is aligned to 8 bytes.
    char* end() const { return first_ + used_; }
    /// Adds the element of `bytes` that the caller has written at end().
    void add(std::size_t bytes) {
        if (starts_ != nullptr)
            store_le32(starts_ + count_ * start_bytes, static_cast<std::uint32_t>(used_));
        ++count_;
        used_ += bytes;
    }
    /// At least one element must have been added.
    PayloadList finish() && { return {{{first_, used_}, std::move(buffer_)}, starts_, count_}; }

private:
    std::shared_ptr<std::uint64_t[]> buffer_;
    char* first_ = nullptr;
    char* starts_ = nullptr;  ///< null if there is room for only one element
    std::size_t count_ = 0;
    std::size_t used_ = 0;
};

}  // namespace quorate::base
