// Detects that the process is a child of fork(). A child inherits all memory but only the forking
// thread. Objects that depend on other threads can neither work nor be shut down in the child, and
// a lock that was held during the fork stays locked forever.
//
//   const io::ForkWatch fork_;                        // a member of the class that starts threads
//   if (fork_.in_child()) return forked_error();      // check before any lock or join
//
// in_child() is thread-safe and costs one atomic load.
#pragma once

#include <pthread.h>

#include <atomic>
#include <memory>

namespace quorate::io {

class ForkWatch {
public:
    ForkWatch() : born_after_(forks_.load(std::memory_order_relaxed)) {
        static const int watched = pthread_atfork(
            nullptr, nullptr, [] { forks_.fetch_add(1, std::memory_order_relaxed); });
        (void)watched;
    }
    /// Returns true in a forked child of the process that constructed this object.
    bool in_child() const { return forks_.load(std::memory_order_relaxed) != born_after_; }

private:
    inline static std::atomic<unsigned> forks_{0};
    unsigned born_after_;
};

/// Deliberately leaks `object` in a forked child, where its destructor would wait for the parent's
/// threads. The object stays reachable, so that leak checkers do not report it.
template <class T>
void leave_to_parent(std::unique_ptr<T> object) {
    struct Left {
        std::unique_ptr<T> object;
        Left* before;
    };
    static std::atomic<Left*> last{nullptr};
    auto* const left = new Left{std::move(object), last.load()};
    while (!last.compare_exchange_weak(left->before, left)) {
    }
}

}  // namespace quorate::io
