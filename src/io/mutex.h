// A mutex and a condition variable that avoid priority inversion between threads.
//
//   io::Mutex mutex;
//   io::Signal changed;
//   { const std::lock_guard lock(mutex); work = true; } changed.notify();      // any thread
//   std::unique_lock lock(mutex); changed.wait(lock, [&] { return work; });    // one thread
#pragma once

#include <pthread.h>
#include <semaphore.h>

#include <cerrno>
#include <mutex>

namespace quorate::io {

/// A mutex with priority inheritance: its owner inherits the highest priority among the waiters, so
/// a medium-priority thread cannot prolong the wait. Falls back to a plain mutex if the kernel
/// lacks support. Only the locking thread may unlock it, so a child of fork() cannot unlock a mutex
/// that was locked at the time of the fork.
class Mutex {
public:
    Mutex() {
        pthread_mutexattr_t attributes;
        pthread_mutexattr_init(&attributes);
        pthread_mutexattr_setprotocol(&attributes, PTHREAD_PRIO_INHERIT);
        if (pthread_mutex_init(&mutex_, &attributes) != 0) pthread_mutex_init(&mutex_, nullptr);
        pthread_mutexattr_destroy(&attributes);
    }
    ~Mutex() { pthread_mutex_destroy(&mutex_); }
    Mutex(const Mutex&) = delete;
    Mutex& operator=(const Mutex&) = delete;

    void lock() { pthread_mutex_lock(&mutex_); }
    bool try_lock() { return pthread_mutex_trylock(&mutex_) == 0; }
    void unlock() { pthread_mutex_unlock(&mutex_); }

private:
    pthread_mutex_t mutex_{};
};

/// A condition variable for a single waiter, with a notify() that never blocks. glibc's condition
/// variable is unsuitable: its internal lock has no priority inheritance, and pthread_cond_signal()
/// can wait for a preempted waiter.
class Signal {
public:
    Signal() { sem_init(&semaphore_, 0, 0); }
    ~Signal() { sem_destroy(&semaphore_); }
    Signal(const Signal&) = delete;
    Signal& operator=(const Signal&) = delete;

    /// Wakes the waiter. Call this after changing the condition under the mutex.
    void notify() {
        int posted = 0;
        sem_getvalue(&semaphore_, &posted);
        // One pending post is enough, because the waiter rechecks the condition after consuming it.
        if (posted <= 0) sem_post(&semaphore_);
    }

    /// Returns, with `lock` held, once `condition()` is true.
    template <class Condition>
    void wait(std::unique_lock<Mutex>& lock, Condition condition) {
        while (!condition()) {
            lock.unlock();
            sem_wait(&semaphore_);
            lock.lock();
        }
    }

    /// Waits like wait(), but only until CLOCK_MONOTONIC reaches `deadline`. Returns `condition()`.
    template <class Condition>
    bool wait_until(std::unique_lock<Mutex>& lock, const timespec& deadline, Condition condition) {
        for (bool expired = false; !condition();) {
            if (expired) return false;
            lock.unlock();
            expired = sem_clockwait(&semaphore_, CLOCK_MONOTONIC, &deadline) != 0 && errno != EINTR;
            lock.lock();
        }
        return true;
    }

private:
    sem_t semaphore_{};
};

}  // namespace quorate::io
