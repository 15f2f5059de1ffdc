#include "quorate/host_clock.h"

#include "group/thread/system_clock.h"

namespace quorate {

std::chrono::steady_clock::time_point HostClock::now() const {
    return std::chrono::steady_clock::time_point(clock_ ? clock_->monotonic()
                                                        : group::read_monotonic());
}

Duration HostClock::uptime() const {
    return clock_ ? clock_->elapsed() : group::read_elapsed();
}

}  // namespace quorate
