// A FIFO task queue. Any thread may add tasks, and a single thread runs them.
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
    /// Runs all queued tasks. If there are none, first waits for a task until `deadline`
    /// (CLOCK_MONOTONIC).
    void work(base::Nanos deadline) {
        std::deque<std::function<void()>> tasks;
        {
            std::unique_lock lock(mutex_);
            // Cap the wait, because an infinite deadline would overflow the system's time type.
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
