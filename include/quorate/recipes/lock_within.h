// Acquires a lock, blocking up to a timeout. It is intended for tools and other programs that have
// nothing else to do while they wait.
//
//   auto disk = quorate::lock_within(coordinator, registry, "/disk", 5s);
//   if (!disk) return report(disk.error());  // timeout: another component holds the lock
//   write(disk->token());                    // destroying `disk` releases the lock
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "quorate/lock.h"

namespace [[gnu::visibility("default")]] quorate {

/// Dispatches until the lock at `path` is granted, and returns the held lock. `dispatcher` is the
/// registry's Coordinator or OpenedRegistry (ensemble.h), whose other handlers also run during the
/// wait.
///
/// Errors: `timeout` if the lock is not granted within `wait`; the errors of Lock::on_refused();
/// bad_argument if dispatch() does nothing, which is the case inside a handler and for groups whose
/// events are pulled (Group::pull_events). After an error, this component is no longer in the
/// lock's queue.
template <class Dispatcher>
Result<Lock> lock_within(Dispatcher& dispatcher, Registry& registry, const std::string& path, Duration wait,
                         LockOptions options = {}) {
    const auto deadline = std::chrono::steady_clock::now() + std::min<Duration>(wait, std::chrono::hours(24));
    std::optional<Error> refused;
    Lock lock(registry, path, std::move(options));
    lock.on_granted([](std::uint64_t) {});  // dispatch() returns when a handler has run
    lock.on_refused([&refused](const Error& why) { refused = why; });
    lock.acquire();
    int in_vain = 0;
    while (!lock.held()) {
        if (refused) return *refused;
        const Duration left = deadline - std::chrono::steady_clock::now();
        if (left <= Duration::zero()) return Error{ErrorCode::timeout, path + ": timed out waiting for the lock"};
        // dispatch() returns 0 immediately if it cannot run handlers. A signal has the same effect,
        // but not a thousand times in a row.
        in_vain = dispatcher.dispatch(left) == 0 ? in_vain + 1 : 0;
        if (in_vain > 1000) {
            return Error{ErrorCode::bad_argument,
                         path + ": cannot wait for the lock inside a handler or with pull_events(), "
                                "where dispatch() runs no handlers"};
        }
    }
    lock.on_granted({});
    lock.on_refused({});
    return lock;
}

}  // namespace quorate
