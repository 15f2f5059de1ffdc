// HostClock reads the clocks of the host that a component runs on. In production these are the
// machine's clocks. In a test cluster (testing.h) they are virtual, so a component that takes its
// time from here can be tested without waiting.
//
//   const quorate::HostClock clock = coordinator.host_clock();
//   const auto next_report = clock.now() + 1s;
#pragma once

#include <chrono>
#include <memory>
#include <utility>

#include "quorate/spec.h"

namespace [[gnu::visibility("default")]] quorate {

namespace io {
class Clock;
}

/// A copyable handle that may outlive its Coordinator. Reading it takes no lock and allocates
/// nothing. Any thread may read it.
class HostClock {
public:
    HostClock() = default;  ///< Refers to this machine's clocks.

    /// Returns the host's monotonic time, which in production is std::chrono::steady_clock::now().
    /// GroupStatus::lease_until is a time on this clock.
    std::chrono::steady_clock::time_point now() const;
    /// Returns the time since the host booted, on the clock that leases use. It advances while the
    /// host is suspended, and no time service adjusts it.
    Duration uptime() const;

private:
    friend class Coordinator;
    friend class Registry;
    explicit HostClock(std::shared_ptr<io::Clock> clock) : clock_(std::move(clock)) {}

    std::shared_ptr<io::Clock> clock_;  ///< null for this machine's clocks
};

}  // namespace quorate
