// The time of one simulated cluster, and the checks that make its misuse an error instead of a data
// race or a hang.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "quorate/host_clock.h"
#include "testing/sim/scheduler.h"
#include "testing/sim/sim_clock.h"

namespace quorate::kit {

inline constexpr const char* wrong_thread_message =
    "a Cluster, or one of its Coordinators or Groups, was called from another thread: call them "
    "only from the thread that created the Cluster, and use cluster.every() for periodic work";

class VirtualTime {
public:
    /// `fail` throws Failure with the given message.
    explicit VirtualTime(std::function<void(const std::string&)> fail) : fail_(std::move(fail)) {}

    sim::Scheduler scheduler;

    /// Returns whether the caller is on the cluster's thread, and records the misuse if it is not.
    /// Any thread may call it.
    bool is_own_thread();
    /// Returns whether another thread has made a call since the last check.
    bool take_misuse() {
        return misused_.load(std::memory_order_relaxed) && misused_.exchange(false);
    }
    /// Counts a call that a busy-waiting loop would make, and fails if time has stood still for too
    /// many of them.
    void count_poll();

private:
    const std::function<void(const std::string&)> fail_;
    const std::thread::id thread_ = std::this_thread::get_id();
    std::atomic<bool> misused_{false};
    base::Nanos polled_at_{};
    std::uint32_t polls_ = 0;
};

/// A host's clock as its components read it. Another thread gets readings on which every lease has
/// expired, and does not touch the simulation.
class ComponentClock final : public io::Clock {
public:
    ComponentClock(VirtualTime& time, sim::SimClock& clock);
    ~ComponentClock() override;
    ComponentClock(const ComponentClock&) = delete;
    ComponentClock& operator=(const ComponentClock&) = delete;

    /// Returns a handle to this clock. Once this clock is destroyed, the handle reads the far
    /// future.
    HostClock handle() const;

    base::Moment now() override;
    base::Nanos realtime() override { return may_read() ? clock_.realtime() : base::Nanos(0); }
    base::Nanos action_time(ActionClock) override { return realtime(); }
    std::optional<base::Nanos> error_bound(ActionClock clock) override {
        return may_read() ? clock_.error_bound(clock) : std::nullopt;
    }
    bool is_synchronised(ActionClock clock) override {
        return may_read() && clock_.is_synchronised(clock);
    }

private:
    static Duration read_by_id(std::uint64_t id);
    bool may_read();

    VirtualTime& time_;
    sim::SimClock& clock_;
    std::uint64_t id_ = 0;
};

}  // namespace quorate::kit
