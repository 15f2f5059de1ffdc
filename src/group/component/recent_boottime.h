// Reads CLOCK_BOOTTIME for the age of each dispatched message. A reading costs more than the rest
// of a message's dispatch, so one is reused for a few microseconds. Not thread-safe.
#pragma once

#include <cstdint>

#include "io/clock.h"

namespace quorate::group {

class RecentBoottime {
public:
    explicit RecentBoottime(io::Clock& clock) : clock_(clock) {}

    base::Nanos read() {
        const std::uint64_t cycles = clock_.cycles();
        // The difference is also large if the counter was reset, as by a suspend.
        if (cycles == 0 || cycles - read_at_ >= max_cycles) {
            read_at_ = cycles;
            reading_ = clock_.boottime();
        }
        return reading_;
    }

    static constexpr std::uint64_t max_cycles = 10'000;  ///< 10 us at 1 GHz

private:
    io::Clock& clock_;
    std::uint64_t read_at_ = std::uint64_t{1} << 63;
    base::Nanos reading_{};
};

}  // namespace quorate::group
