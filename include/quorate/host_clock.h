// HostClock reads the clocks of the host that a component runs on. In production these are the
// machine's clocks. In a test cluster (testing.h) they are virtual, so a component that takes its
// time from here can be tested without waiting.
//
//   const quorate::HostClock clock = coordinator.host_clock();
//   const auto next_report = clock.now() + 1s;
#pragma once

#include <chrono>
#include <cstdint>

#include "quorate/spec.h"

namespace [[gnu::visibility("default")]] quorate {

/// A plain value that may outlive its Coordinator. Any thread may read the machine's clocks through
/// it, without a lock or an allocation.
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
    friend struct CoordinatorInternals;

    /// Reads the clock of the simulated host `host_`. Null for this machine.
    Duration (*simulated_)(std::uint64_t host) = nullptr;
    std::uint64_t host_ = 0;
};

}  // namespace quorate
