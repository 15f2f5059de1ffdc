// An append-only sequence of bytes that is copied in constant time. Copies share their memory, and
// appending to one copy does not affect the others.
//
//   std::memcpy(log.append(size, block_bytes), record, size);
//   const ByteLog copy = log;                 // another thread may read this copy
//   std::string_view bytes = copy.from(offset);
//
// Offsets count from the first byte ever appended, so drop_before() does not change them. Only one
// thread may modify logs that share memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "quorate/events.h"

namespace quorate::base {

class ByteLog {
public:
    ByteLog() = default;
    /// Creates an empty log whose first byte will have the offset `begin`.
    explicit ByteLog(std::uint64_t begin) : begin_(begin), last_{.begin = begin} {}

    std::uint64_t begin() const { return begin_; }
    std::uint64_t end() const { return last_.end(); }
    std::uint64_t size() const { return end() - begin_; }

    /// Appends `bytes` contiguous bytes and returns their address. The caller must fill them before
    /// it copies the log. If a new block is needed, it has at least `block_bytes`. Blocks are
    /// aligned to 8 bytes.
    char* append(std::size_t bytes, std::size_t block_bytes);
    /// Drops the bytes before `offset`, which must lie between begin() and end().
    void drop_before(std::uint64_t offset);

    /// Returns the bytes from `offset` to the end of their block, which includes all bytes of the
    /// same append(). `offset` must be at least begin() and less than end().
    std::string_view from(std::uint64_t offset) const;
    /// Returns all bytes in order, without copying them.
    std::vector<Payload> parts() const;
    /// Returns all bytes. Copies them only if they occupy several blocks.
    Payload whole() const;

private:
    struct Block;
    /// The prefix of a block that belongs to this log.
    struct Segment {
        std::shared_ptr<Block> block = {};
        const char* data = nullptr;
        std::uint64_t begin = 0;
        std::size_t size = 0;
        std::uint64_t end() const { return begin + size; }
    };
    using Segments = std::vector<Segment>;

    std::uint64_t begin_ = 0;
    std::shared_ptr<const Segments> earlier_;  ///< the segments before last_; null if none
    Segment last_;
};

}  // namespace quorate::base
