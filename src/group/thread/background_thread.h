// Runs a component's slow tasks one after another, on a thread without a real-time policy. The
// thread starts with the first task, so a component that posts none has none.
#pragma once

#include <functional>
#include <memory>

namespace quorate::group {

class BackgroundThread {
public:
    using Task = std::function<void()>;

    /// The thread calls `after_task` after each task.
    explicit BackgroundThread(Task after_task);
    /// Waits until all tasks have run.
    ~BackgroundThread();
    BackgroundThread(const BackgroundThread&) = delete;
    BackgroundThread& operator=(const BackgroundThread&) = delete;

    /// Returns a function that queues a task. Any thread may call it, also after this object's
    /// destruction. It runs the task itself if no thread is available.
    std::function<void(Task)> poster() const;

private:
    struct Queue;
    const std::shared_ptr<Queue> queue_;
};

}  // namespace quorate::group
