// Times as system calls take them.
#pragma once

#include <chrono>
#include <ctime>

#include "base/time.h"

namespace quorate::io {

/// `time` is not negative.
inline timespec to_timespec(base::Nanos time) {
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(time);
    return {static_cast<time_t>(seconds.count()), static_cast<long>((time - seconds).count())};
}

}  // namespace quorate::io
