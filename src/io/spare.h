// Checks that enough descriptors or threads are available, by acquiring and immediately releasing
// them. Call these functions before code that would abort, or continue half-initialized, if it ran
// out midway.
#pragma once

#include <sys/eventfd.h>

#include <cstddef>
#include <future>
#include <system_error>
#include <thread>
#include <vector>

#include "io/descriptor.h"
#include "io/machine_refusals.h"
#include "io/thread.h"

namespace quorate::io {

/// Returns not_permitted unless `count` more descriptors can be opened. `user` names the object
/// that needs them, for the error message.
inline Result<> try_descriptors(std::size_t count, const std::string& user) {
    std::vector<Descriptor> all;
    while (all.size() < count) {
        all.emplace_back([] { return eventfd(0, EFD_CLOEXEC); });
        if (!all.back()) return no_descriptors(user);
    }
    return Done{};
}

/// Checks that the process can run more threads, by starting them all and then joining them:
/// `count` with the default stack, and `spares` with Stack::small. On failure, returns
/// not_permitted with a message that names `user` as the object that needs the threads.
///
/// The caller must have blocked signals (blocked_signals.h), because the threads inherit its mask.
inline Result<> try_threads(std::size_t count, const std::string& user, std::size_t spares = 0) {
    std::vector<std::thread> all;
    std::vector<Thread> small(spares);
    std::promise<void> enough;
    const std::shared_future<void> end = enough.get_future().share();
    Result<> outcome = Done{};
    try {
        while (all.size() < count) all.emplace_back([end] { end.wait(); });
        for (Thread& each : small) each = Thread(Stack::small, [end] { end.wait(); });
    } catch (const std::system_error& error) {
        outcome = no_threads(user, error.code().message());
    }
    enough.set_value();
    for (std::thread& each : all) each.join();
    return outcome;
}

}  // namespace quorate::io
