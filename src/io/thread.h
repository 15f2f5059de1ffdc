// The library's replacement for std::thread: it chooses the stack (thread_stack.h), blocks signals
// (blocked_signals.h), and joins on destruction.
//
//   thread_ = io::Thread(io::Stack::small, [this] { run(); });
//
// A thread that another thread joins or waits for must not take the dynamic loader's lock. The
// waiting thread may hold that lock, as a plugin's destructor does during dlclose(), and the two
// would deadlock (base/thread_cleanup.h). These operations take the lock:
// - loading a shared library, which getaddrinfo() does;
// - using a thread_local that has a destructor.
#pragma once

#include <pthread.h>

#include <exception>
#include <memory>
#include <system_error>
#include <utility>

#include "base/thread_cleanup.h"
#include "io/blocked_signals.h"
#include "io/thread_stack.h"

namespace quorate::io {

class Thread {
public:
    Thread() = default;
    /// Runs `body` on a new thread. Throws std::system_error if the thread cannot be started.
    template <class Body>
    Thread(Stack stack, Body body) {
        ThreadAttributes attributes;
        if (stack == Stack::full && (locks_new_memory() || limits_mapped_memory())) {
            stack_ = map_full_stack(attributes);
        } else {
            pthread_attr_setstacksize(&attributes.native, stack_bytes(stack));
        }
        const auto run = [](void* argument) -> void* {
            const base::ThreadCleanup cleanup;
            const std::unique_ptr<Body> owned(static_cast<Body*>(argument));
            (*owned)();
            return nullptr;
        };
        const BlockedSignals while_starting;
        auto* const passed = new Body(std::move(body));
        if (const int error = pthread_create(&handle_, &attributes.native, run, passed)) {
            delete passed;
            throw std::system_error(error, std::generic_category());
        }
        joinable_ = true;
    }
    ~Thread() { join(); }
    Thread(Thread&& other) noexcept { *this = std::move(other); }
    Thread& operator=(Thread&& other) noexcept {
        join();
        handle_ = other.handle_;
        joinable_ = std::exchange(other.joinable_, false);
        stack_ = std::move(other.stack_);
        return *this;
    }

    bool joinable() const { return joinable_; }
    /// Waits until the thread has ended. Does nothing if there is no thread. A thread must not join
    /// itself.
    void join() {
        if (std::exchange(joinable_, false) && pthread_join(handle_, nullptr) != 0)
            std::terminate();
        stack_.reset();
    }
    /// Lets the thread outlive this object. Not allowed with Stack::full, because this object may
    /// own the stack's memory.
    void detach() {
        if (stack_) std::terminate();
        if (std::exchange(joinable_, false)) pthread_detach(handle_);
    }
    /// Tries to mlock() the whole stack, which map_full_stack() may have left partly or entirely
    /// unlocked. Does nothing if glibc allocated the stack.
    void lock_stack() {
        if (!stack_) return;
        mlock(static_cast<char*>(stack_.get()) + stack_guard_bytes,
              stack_.get_deleter().bytes - stack_guard_bytes);
    }
    void set_name(const char* name) { pthread_setname_np(handle_, name); }

private:
    pthread_t handle_{};
    bool joinable_ = false;
    Mapping stack_;  ///< null if glibc owns the stack
};

/// The name of the thread that logs to standard error.
///
/// The log thread must never start another thread, which could get too small a stack.
/// SmallDefaultStack temporarily lowers the process's default stack size if the process is
/// single-threaded, and it does not count the thread with this name.
inline constexpr const char* log_thread_name = "q:log";

}  // namespace quorate::io
