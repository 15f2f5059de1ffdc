// What others leave for a thread to do, in its order. Any thread leaves something; one does it.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <mutex>
#include <utility>

#include "base/time.h"
#include "io/monotonic_clock.h"
#include "io/mutex.h"
#include "io/timespec.h"

namespace quorate::ensemble {

class Inbox {
public:
    void leave(std::function<void()> task) {
        {
            const std::scoped_lock lock(mutex_);
            tasks_.push_back(std::move(task));
        }
        more_.notify();
    }
    /// Does what waits, or waits for something until `deadline` (CLOCK_MONOTONIC).
    void work(base::Nanos deadline) {
        std::deque<std::function<void()>> tasks;
        {
            std::unique_lock lock(mutex_);
            // Not for ever at once: the system's own clock would overflow.
            constexpr base::Nanos longest = std::chrono::hours(1);
            const base::Nanos now = io::read_monotonic();
            const timespec end = io::to_timespec(std::clamp(deadline, now, now + longest));
            more_.wait_until(lock, end, [this] { return !tasks_.empty(); });
            tasks.swap(tasks_);
        }
        for (const auto& task : tasks) task();
    }

private:
    io::Mutex mutex_;
    io::Signal more_;
    std::deque<std::function<void()>> tasks_;
};

}  // namespace quorate::ensemble
