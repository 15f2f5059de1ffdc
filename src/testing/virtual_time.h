// The time of one simulated cluster, and the checks that make its misuse an error instead of a data
// race or a hang. Clocks that components hold share it, so it may outlive the cluster.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "testing/sim/scheduler.h"
#include "testing/sim/sim_clock.h"

namespace quorate::kit {

inline constexpr const char* wrong_thread_message =
    "a Cluster, or one of its Coordinators or Groups, was called from another thread: call them "
    "only from the thread that created the Cluster, and use Cluster::every() for periodic work";

class VirtualTime {
public:
    sim::Scheduler scheduler;
    /// Throws Failure with this message. Empty once the cluster is being destroyed.
    std::function<void(const std::string&)> fail;

    /// Returns whether the caller is on the cluster's thread, and records the misuse if it is not.
    /// Any thread may call it.
    bool is_own_thread() {
        if (std::this_thread::get_id() == thread_) return true;
        misused_ = true;
        return false;
    }
    /// Returns whether another thread has made a call since the last check.
    bool take_misuse() {
        return misused_.load(std::memory_order_relaxed) && misused_.exchange(false);
    }

    /// Counts a call that a busy-waiting loop would make, and fails if time has stood still for too
    /// many of them.
    void count_poll() {
        constexpr std::uint32_t most_polls = 10'000'000;
        if (std::exchange(polled_at_, scheduler.now()) != scheduler.now()) polls_ = 0;
        if (++polls_ < most_polls || !fail) return;
        polls_ = 0;
        fail(
            "a loop is busy-waiting, but virtual time advances only while the thread waits: use "
            "Cluster::run_until(), or dispatch() with a timeout");
    }

private:
    const std::thread::id thread_ = std::this_thread::get_id();
    std::atomic<bool> misused_{false};
    base::Nanos polled_at_{};
    std::uint32_t polls_ = 0;
};

/// A host's clock as its components read it. Another thread gets readings on which every lease has
/// expired, and does not touch the simulation.
class ComponentClock final : public io::Clock {
public:
    ComponentClock(std::shared_ptr<VirtualTime> time, std::shared_ptr<sim::SimClock> clock)
        : time_(std::move(time)), clock_(std::move(clock)) {}

    base::Moment now() override {
        return may_read() ? clock_->now() : base::Moment{.elapsed = base::never};
    }
    base::Nanos realtime() override { return may_read() ? clock_->realtime() : base::Nanos(0); }
    base::Nanos action_time(ActionClock) override { return realtime(); }
    std::optional<base::Nanos> error_bound(ActionClock clock) override {
        return may_read() ? clock_->error_bound(clock) : std::nullopt;
    }

private:
    bool may_read() {
        if (!time_->is_own_thread()) return false;
        time_->count_poll();
        return true;
    }

    const std::shared_ptr<VirtualTime> time_;
    const std::shared_ptr<sim::SimClock> clock_;
};

}  // namespace quorate::kit
