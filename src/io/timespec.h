// Converts durations to the timespec that system calls take.
#pragma once

#include <chrono>
#include <ctime>

#include "base/time.h"

namespace quorate::io {

/// Returns `time` as a timespec. `time` must not be negative.
inline timespec to_timespec(base::Nanos time) {
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(time);
    return {static_cast<time_t>(seconds.count()), static_cast<long>((time - seconds).count())};
}

}  // namespace quorate::io
