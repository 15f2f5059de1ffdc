// Runs a function at the end of one of the library's threads, without a thread_local destructor.
//
// glibc takes the dynamic loader's lock to register such a destructor. dlopen() and dlclose() hold
// that lock while a plugin's constructors and destructors run, and those may wait for the thread.
#pragma once

namespace quorate::base {

/// Calls the function passed to set() on destruction. io::Thread puts a ThreadCleanup on the stack
/// of each thread that it starts.
class ThreadCleanup {
public:
    ThreadCleanup() { of_this_thread = this; }
    ~ThreadCleanup() {
        if (function_ != nullptr) function_();
        of_this_thread = nullptr;
    }
    ThreadCleanup(const ThreadCleanup&) = delete;
    ThreadCleanup& operator=(const ThreadCleanup&) = delete;

    /// Sets the one function that runs when the calling thread ends. Returns false, and does
    /// nothing, if the application started the thread.
    static bool set(void (*function)()) {
        if (of_this_thread != nullptr) of_this_thread->function_ = function;
        return of_this_thread != nullptr;
    }

private:
    static inline constinit thread_local ThreadCleanup* of_this_thread = nullptr;
    void (*function_)() = nullptr;
};

}  // namespace quorate::base
