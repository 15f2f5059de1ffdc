// Linked into the programs of tests/rtsan.cmake with the linker's --wrap.
//
// A suppression can only permit all mutexes or none. These wrappers hide just the mutexes with
// priority inheritance from RealtimeSanitizer. They also inject the fault that QUORATE_CYCLE_FAULT
// names into the cycle, so that tests can show that the sanitizer reports it.
#include <pthread.h>

#include <cstdlib>
#include <string_view>

#include "quorate/group.h"

extern "C" {
void __rtsan_disable();
void __rtsan_enable();
int __real_pthread_mutex_lock(pthread_mutex_t* mutex);
int __real_pthread_mutex_unlock(pthread_mutex_t* mutex);
bool __real__ZNK7quorate5Group10has_quorumEv(const quorate::Group* group);
}

namespace {

int hide_if_inheriting(int (*operation)(pthread_mutex_t*), pthread_mutex_t* mutex) {
    constexpr int inherits_priority = 32;  // glibc's PTHREAD_MUTEX_PRIO_INHERIT_NP
    if ((mutex->__data.__kind & inherits_priority) == 0) return operation(mutex);
    __rtsan_disable();
    const int result = operation(mutex);
    __rtsan_enable();
    return result;
}

const char* const injected_fault = std::getenv("QUORATE_CYCLE_FAULT");
void* volatile heap_block = std::malloc(1);
pthread_mutex_t plain_mutex = PTHREAD_MUTEX_INITIALIZER;

}  // namespace

extern "C" int __wrap_pthread_mutex_lock(pthread_mutex_t* mutex) {
    return hide_if_inheriting(__real_pthread_mutex_lock, mutex);
}

extern "C" int __wrap_pthread_mutex_unlock(pthread_mutex_t* mutex) {
    return hide_if_inheriting(__real_pthread_mutex_unlock, mutex);
}

/// Wraps Group::has_quorum(), which each program calls in every cycle and nowhere else.
extern "C" bool __wrap__ZNK7quorate5Group10has_quorumEv(const quorate::Group* group) {
    const std::string_view fault = injected_fault != nullptr ? injected_fault : "";
    if (fault == "malloc") heap_block = std::malloc(1);
    if (fault == "free") std::free(heap_block);
    if (fault == "mutex") __wrap_pthread_mutex_lock(&plain_mutex);
    return __real__ZNK7quorate5Group10has_quorumEv(group);
}
