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
/// Errors: `timeout` if the lock is not granted within `wait`, which is capped at 24 hours; the
/// errors of Lock::on_refused(); bad_argument if dispatch() keeps returning without running a
/// handler, as it does inside a handler or while events wait to be pulled (Group::pull_events).
/// After an error, this component is no longer in the lock's queue.
template <class Dispatcher>
Result<Lock> lock_within(Dispatcher& dispatcher, Registry& registry, const std::string& path, Duration wait,
                         LockOptions options = {}) {
    const HostClock clock = registry.host_clock();
    const auto deadline = clock.now() + std::min<Duration>(wait, std::chrono::hours(24));
    std::optional<Error> refused;
    Lock lock(registry, path, std::move(options));
    // This handler does nothing, but running it makes dispatch() return when the lock is granted.
    lock.on_granted([](std::uint64_t) {});
    lock.on_refused([&refused](const Error& why) { refused = why; });
    lock.acquire();
    int in_vain = 0;
    while (!lock.held()) {
        if (refused) return *refused;
        const Duration left = deadline - clock.now();
        if (left <= Duration::zero()) return Error{ErrorCode::timeout, path + ": timed out waiting for the lock"};
        // Count the consecutive calls that run no handler. A signal can cause one such call, but a
        // thousand in a row mean that dispatch() cannot run handlers here.
        in_vain = dispatcher.dispatch(left) == 0 ? in_vain + 1 : 0;
        if (in_vain > 1000) {
            return Error{ErrorCode::bad_argument,
                         path + ": cannot wait for the lock inside a handler or with pull_events(), "
                                "where dispatch() runs no handlers: use Lock::on_granted()"};
        }
    }
    lock.on_granted({});
    lock.on_refused({});
    return lock;
}

}  // namespace quorate
