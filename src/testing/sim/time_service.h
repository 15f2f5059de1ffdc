// Simulates the clock error that common time daemons report to the kernel in adjtimex's `maxerror`.
// Each time a daemon polls its time source, it resets `maxerror`: chrony to its error estimate, and
// systemd-timesyncd and phc2sys to 0. Between polls, the kernel increases `maxerror` by 500 us per
// second. The production class group::KeptBound turns the simulated values into an error bound.
#pragma once

#include <memory>

#include "group/thread/system_clock.h"
#include "testing/sim/sim_clock.h"

namespace quorate::sim {

struct ServiceReports {
    bool estimates_error = false;  ///< the daemon reports an error estimate, as chrony does
    Nanos poll_interval{};
    Nanos since_poll{};  ///< the age of the daemon's last poll when install_time_service() runs
};

/// Simulates the time daemon `service` for `clock`. The clock then computes its error bound from
/// the simulated `maxerror`, regardless of its actual error.
inline void install_time_service(SimClock& clock, const ServiceReports& service) {
    clock.set_time_service(true);
    clock.reported_bound = [&clock, service, polled_at = clock.elapsed() - service.since_poll,
                            bound = std::make_shared<group::KeptBound>()] {
        group::KernelClock kernel;
        kernel.read_at = clock.elapsed();
        kernel.state = clock.is_synchronised(ActionClock::realtime) ? TIME_OK : TIME_ERROR;
        const auto seconds =
            (kernel.read_at - polled_at) % service.poll_interval / std::chrono::seconds(1);
        kernel.told.maxerror =
            (service.estimates_error ? 234 : 0) + 500 * static_cast<int>(seconds);
        return bound->of(kernel);
    };
}

}  // namespace quorate::sim
