// A digest of the replies that a state machine replica has computed for one member's commands.
// Replicas compare digests to detect divergence, even if one has applied slightly fewer commands.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace quorate::io {

class ReplyDigest {
public:
    /// Returns the digest. Its low 24 bits count the replies, and its high 40 bits sum their
    /// hashes.
    std::uint64_t value() const { return value_; }
    void add(std::uint64_t hash) {
        const std::uint64_t term = (hash & ~count_mask) + 1;
        recent_[added_++ % recent_.size()] = term;
        value_ += term;
    }
    /// Removes the oldest replies from the digest. `earlier` is a past result of value();
    /// afterwards the digest covers only the replies added since that call.
    void drop_prefix(std::uint64_t earlier) { value_ -= earlier; }
    /// Returns how many more replies this digest covers than `other`, another replica's value().
    /// The result wraps around if that replica is ahead.
    std::size_t lead_over(std::uint64_t other) const {
        return static_cast<std::size_t>((value_ - other) & count_mask);
    }
    /// Returns true if `other`, another replica's value(), differs from this digest's value after
    /// the same number of replies. Returns false if that replica is ahead, or over 64 replies
    /// behind.
    bool contradicts(std::uint64_t other) const {
        const std::size_t behind = lead_over(other);
        if (behind > recent_.size()) return false;
        for (std::size_t i = 1; i <= behind; ++i) other += recent_[(added_ - i) % recent_.size()];
        return other != value_;
    }

private:
    static constexpr std::uint64_t count_mask = 0xffffff;
    std::uint64_t value_ = 0;
    std::array<std::uint64_t, 64> recent_{};
    std::size_t added_ = 0;
};

}  // namespace quorate::io
