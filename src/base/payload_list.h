// A list of byte strings in one buffer, which copies of the list share.
//
//   PayloadList::Builder builder(count, bytes);
//   for (…) builder.add(encode_into(builder.end()));
//   const PayloadList list = std::move(builder).finish();
//
// The elements may begin with a common head, which only the first one stores. A list is immutable,
// so different threads may use lists that share a buffer.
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

/// All elements of a list begin with the same `bytes`, except that the little-endian 64-bit number
/// at the offset `counter_at` rises by one from each element to the next.
struct CommonHead {
    std::uint8_t bytes = 0;  ///< 0 if there is no common head
    std::uint8_t counter_at = 0;
    bool operator==(const CommonHead&) const = default;
};

/// Has at least one element. Only the element of a list of one may be stored in 0 bytes.
class PayloadList {
public:
    class Builder;
    static constexpr std::size_t start_bytes = sizeof(std::uint32_t);

    PayloadList() = default;
    PayloadList(Payload only) : stored_(std::move(only)) {}
    /// Returns the list with these stored(), starts() and head(), or nullopt if they contradict
    /// each other. The owner of `stored` must keep `starts` alive too.
    static std::optional<PayloadList> from(Payload stored, std::string_view starts,
                                           CommonHead head = {});

    std::size_t count() const { return count_; }
    /// Returns the size of all elements, or of `count` elements from `position` on.
    std::size_t bytes() const { return stored_.size() + (count() - 1) * head_.bytes; }
    std::size_t bytes(std::size_t position, std::size_t count) const {
        const std::size_t omitted_heads = position == 0 && count > 0 ? count - 1 : count;
        return stored_view(position, count).size() + omitted_heads * head_.bytes;
    }
    /// These two share the buffer, unless the first element of the result lacks its head there.
    /// They then copy. `count` must not be 0.
    Payload at(std::size_t position) const { return part(position, 1).stored_; }
    PayloadList part(std::size_t position, std::size_t count) const {
        if (position > 0 && head_.bytes > 0) return copy_with_head(position, count);
        return {{stored_view(position, count), stored_.owner()},
                count > 1 ? starts_ + position * start_bytes : nullptr,
                count,
                head_};
    }

    // ---- the representation ----
    /// Returns the elements as one string, in which all but the first lack the common head.
    const Payload& stored() const { return stored_; }
    std::string_view stored_view(std::size_t position, std::size_t count = 1) const {
        const std::size_t begin = offset_of(position);
        return {stored_.view().data() + begin, offset_of(position + count) - begin};
    }
    /// Returns the offset of each stored element from an arbitrary origin, as a little-endian
    /// number of `start_bytes`. A list of one has no offsets, and no common head.
    std::string_view starts() const { return {starts_, count_ > 1 ? count_ * start_bytes : 0}; }
    CommonHead head() const { return head_; }

private:
    PayloadList(Payload stored, const char* starts, std::size_t count, CommonHead head)
        : stored_(std::move(stored)),
          starts_(starts),
          count_(static_cast<std::uint32_t>(count)),
          head_(count > 1 ? head : CommonHead{}) {}
    std::uint32_t start_of(std::size_t position) const {
        return load_le32(starts_ + position * start_bytes);
    }
    std::size_t offset_of(std::size_t position) const {
        if (position == 0) return 0;
        return position == count_ ? stored_.size() : start_of(position) - start_of(0);
    }
    PayloadList copy_with_head(std::size_t position, std::size_t count) const;

    Payload stored_;
    const char* starts_ = nullptr;  ///< read only if there are several elements
    std::uint32_t count_ = 1;
    CommonHead head_;
};

class PayloadList::Builder {
public:
    /// Reserves one buffer for up to `count` elements that store up to `bytes` in total.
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
    std::size_t count() const { return count_; }
    /// At least one element must have been added. All but the first were written without `head`.
    PayloadList finish(CommonHead head = {}) && {
        return {{{first_, used_}, std::move(buffer_)}, starts_, count_, head};
    }

private:
    std::shared_ptr<std::uint64_t[]> buffer_;
    char* first_ = nullptr;
    char* starts_ = nullptr;  ///< null if there is room for only one element
    std::size_t count_ = 0;
    std::size_t used_ = 0;
};

}  // namespace quorate::base
