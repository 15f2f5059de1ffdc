// Counts one thread's calls of the allocator and of pthread_mutex_lock(), by interposition. Calls
// from libzmq and libstdc++ count too. Not for sanitizer builds, which interpose the same
// functions.
#pragma once

#include <cstddef>

namespace quorate::steady {

struct ThreadCalls {
    std::size_t heap = 0;  ///< allocations and frees
    std::size_t locks = 0;
    std::size_t locks_without_inheritance = 0;
};

/// Adds the calls that this thread makes during the object's lifetime to `calls`.
class CountCalls {
public:
    explicit CountCalls(ThreadCalls& calls);
    ~CountCalls();
    CountCalls(const CountCalls&) = delete;
    CountCalls& operator=(const CountCalls&) = delete;
};

}  // namespace quorate::steady
