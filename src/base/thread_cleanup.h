// Runs a function when one of the library's threads ends. Use this instead of a thread_local
// destructor, which could deadlock.
//
// To register such a destructor, a thread needs glibc's dynamic loader lock. dlopen() and dlclose()
// hold that lock while they run a plugin's static constructors and destructors. If the plugin's
// code waits for the registering thread, neither thread can continue.
#pragma once

namespace quorate::base {

/// The destructor calls the function that was passed to set(). io::Thread puts a ThreadCleanup on
/// the stack of each thread that it starts.
class ThreadCleanup {
public:
    ThreadCleanup() { of_this_thread = this; }
    ~ThreadCleanup() {
        if (function_ != nullptr) function_();
        of_this_thread = nullptr;
    }
    ThreadCleanup(const ThreadCleanup&) = delete;
    ThreadCleanup& operator=(const ThreadCleanup&) = delete;

    /// Makes `function` run when the calling thread ends, replacing any function set earlier.
    /// Returns false, and does nothing, if the calling thread was not started by io::Thread.
    static bool set(void (*function)()) {
        if (of_this_thread != nullptr) of_this_thread->function_ = function;
        return of_this_thread != nullptr;
    }

private:
    static inline constinit thread_local ThreadCleanup* of_this_thread = nullptr;
    void (*function_)() = nullptr;
};

}  // namespace quorate::base
