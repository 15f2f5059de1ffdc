#include "quorate/host_clock.h"

#include "group/thread/system_clock.h"

namespace quorate {

std::chrono::steady_clock::time_point HostClock::now() const {
    return std::chrono::steady_clock::time_point(simulated_ ? simulated_(host_)
                                                            : group::read_monotonic());
}

Duration HostClock::uptime() const {
    return simulated_ ? simulated_(host_) : group::read_elapsed();
}

}  // namespace quorate
