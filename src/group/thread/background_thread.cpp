#include "group/thread/background_thread.h"

#include <list>
#include <mutex>
#include <system_error>
#include <utility>

#include "group/thread/scheduling.h"
#include "io/fork_watch.h"
#include "io/mutex.h"
#include "io/real_time_policy.h"
#include "io/thread.h"

namespace quorate::group {

struct BackgroundThread::Queue {
    explicit Queue(Task callback) : after_task(std::move(callback)) {}

    /// Moves `task` into the queue. Returns false, and leaves it, if there is no thread.
    bool push(Task& task) {
        if (fork.in_child()) return false;
        const std::lock_guard lock(mutex);
        if (is_stopped) return false;
        try {
            if (!thread.joinable()) thread = io::Thread(io::Stack::full, [this] { run(); });
        } catch (const std::system_error&) {
            return false;
        }
        tasks.push_back(std::move(task));
        changed.notify();
        return true;
    }

    void run() {
        name_this_thread("q:snapshot");
        // With the component's priority, this thread would block the control loop on its core.
        if (const int policy = io::scheduling_policy(); policy == SCHED_FIFO || policy == SCHED_RR)
            (void)schedule_this_thread({.policy = Scheduling::other}, "snapshot");
        while (Task task = pop()) {
            std::exchange(task, nullptr)();
            after_task();
        }
    }

    /// Blocks until there is a task. Returns an empty one once the queue is stopped and empty.
    Task pop() {
        std::unique_lock lock(mutex);
        changed.wait(lock, [this] { return is_stopped || !tasks.empty(); });
        if (tasks.empty()) return nullptr;
        Task task = std::move(tasks.front());
        tasks.pop_front();
        return task;
    }

    const Task after_task;
    const io::ForkWatch fork;
    io::Mutex mutex;
    io::Signal changed;
    std::list<Task> tasks;
    bool is_stopped = false;
    io::Thread thread;
};

BackgroundThread::BackgroundThread(Task after_task)
    : queue_(std::make_shared<Queue>(std::move(after_task))) {}

BackgroundThread::~BackgroundThread() {
    {
        const std::lock_guard lock(queue_->mutex);
        queue_->is_stopped = true;
    }
    queue_->changed.notify();
    queue_->thread.join();
}

std::function<void(BackgroundThread::Task)> BackgroundThread::poster() const {
    return [queue = queue_](Task task) {
        if (!queue->push(task)) task();
    };
}

}  // namespace quorate::group
