// A virtual machine that is reverted with its memory keeps its keys and repeats its counters, and
// possibly its random numbers. So each nonce also has a *salt*, which derives from the clock
// (docs/decisions/security.md). The counter alone keeps nonces unique as long
// as there is no revert.
#pragma once

#include <chrono>
#include <cstdint>

namespace quorate::net {

class NonceSalt {
public:
    /// Returns the next salt, whose upper bits vary most. It depends on all earlier readings of the
    /// clock, so a single different nanosecond after a revert changes all later salts.
    std::uint64_t next() {
        constexpr std::uint64_t odd_multiplier = 0x9e37'79b9'7f4a'7c15;
        const auto now = std::chrono::system_clock::now().time_since_epoch().count();
        state_ = (state_ ^ (state_ >> 32) ^ static_cast<std::uint64_t>(now)) * odd_multiplier;
        return state_;
    }
    /// Returns a salt in the upper 32 bits, and zeros in the others.
    std::uint64_t next_upper_half() { return next() & ~lower_half; }

    static constexpr std::uint64_t lower_half = 0xffff'ffff;

private:
    std::uint64_t state_ = 0;
};

}  // namespace quorate::net
