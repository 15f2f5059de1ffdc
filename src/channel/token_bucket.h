// Limits the rate of datagrams. A token stands for one byte on the wire.
#pragma once

#include <algorithm>
#include <utility>

#include "base/time.h"

namespace quorate::channel {

class TokenBucket {
public:
    explicit TokenBucket(double depth) : depth_(depth), tokens_(depth) {}

    /// Adds the tokens that have accrued since the previous call.
    void refill(double bytes_per_second, base::Nanos now) {
        if (now > refilled_at_)
            add(bytes_per_second *
                std::chrono::duration<double>(now - std::exchange(refilled_at_, now)).count());
    }
    void add(double bytes) { tokens_ = std::min(tokens_ + bytes, depth_); }
    bool has_tokens() const { return tokens_ > 0; }
    /// Removes `bytes` tokens, or returns false if the bucket is empty. The count may go negative.
    bool take(std::size_t bytes) {
        if (!has_tokens()) return false;
        tokens_ -= static_cast<double>(bytes);
        return true;
    }

private:
    double depth_;
    double tokens_;
    base::Nanos refilled_at_{};
};

}  // namespace quorate::channel
