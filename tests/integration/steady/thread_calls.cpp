#include "thread_calls.h"

#include <dlfcn.h>
#include <pthread.h>

#include <cerrno>

namespace {

constinit thread_local quorate::steady::ThreadCalls* counted = nullptr;

void count_heap_call() {
    if (counted != nullptr) ++counted->heap;
}

/// Returns true if `mutex` uses priority inheritance. POSIX has no such query, so this tests
/// glibc's internal flag PTHREAD_MUTEX_PRIO_INHERIT_NP.
bool inherits_priority(const pthread_mutex_t& mutex) {
    return (mutex.__data.__kind & 32) != 0;
}

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier): glibc's names
#pragma GCC visibility push(default)
extern "C" {

void* __libc_malloc(std::size_t);
void* __libc_calloc(std::size_t, std::size_t);
void* __libc_realloc(void*, std::size_t);
void* __libc_memalign(std::size_t, std::size_t);
void __libc_free(void*);

void* malloc(std::size_t bytes) noexcept {
    count_heap_call();
    return __libc_malloc(bytes);
}
void* calloc(std::size_t count, std::size_t bytes) noexcept {
    count_heap_call();
    return __libc_calloc(count, bytes);
}
void* realloc(void* block, std::size_t bytes) noexcept {
    count_heap_call();
    return __libc_realloc(block, bytes);
}
void* aligned_alloc(std::size_t alignment, std::size_t bytes) noexcept {
    count_heap_call();
    return __libc_memalign(alignment, bytes);
}
int posix_memalign(void** block, std::size_t alignment, std::size_t bytes) noexcept {
    *block = aligned_alloc(alignment, bytes);
    return *block != nullptr ? 0 : ENOMEM;
}
void free(void* block) noexcept {
    if (block != nullptr) count_heap_call();
    __libc_free(block);
}

int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
    static const auto next =
        reinterpret_cast<int (*)(pthread_mutex_t*)>(dlsym(RTLD_NEXT, "pthread_mutex_lock"));
    if (counted != nullptr) {
        ++counted->locks;
        if (!inherits_priority(*mutex)) ++counted->locks_without_inheritance;
    }
    return next(mutex);
}
}
#pragma GCC visibility pop
// NOLINTEND(bugprone-reserved-identifier)

namespace quorate::steady {

CountCalls::CountCalls(ThreadCalls& calls) {
    counted = &calls;
}

CountCalls::~CountCalls() {
    counted = nullptr;
}

}  // namespace quorate::steady
