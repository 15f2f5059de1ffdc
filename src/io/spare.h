// Whether the machine has so much to spare, for whoever would abort, or go on by halves, where it
// runs out in the middle. It is had at once, and given back.
#pragma once

#include <sys/eventfd.h>

#include <cstddef>
#include <future>
#include <system_error>
#include <thread>
#include <vector>

#include "io/descriptor.h"
#include "io/machine_refusals.h"

namespace quorate::io {

/// `user`: who wants them, for the sentence. Error: not_permitted.
inline Result<> try_descriptors(std::size_t count, const std::string& user) {
    std::vector<Descriptor> all;
    while (all.size() < count) {
        all.emplace_back([] { return eventfd(0, EFD_CLOEXEC); });
        if (!all.back()) return no_descriptors(user);
    }
    return Done{};
}

/// Likewise. The host's signals must be blocked.
inline Result<> try_threads(std::size_t count, const std::string& user) {
    std::vector<std::thread> all;
    std::promise<void> enough;
    const std::shared_future<void> end = enough.get_future().share();
    Result<> outcome = Done{};
    try {
        while (all.size() < count) all.emplace_back([end] { end.wait(); });
    } catch (const std::system_error& error) {
        outcome = no_threads(user, error.code().message());
    }
    enough.set_value();
    for (std::thread& each : all) each.join();
    return outcome;
}

}  // namespace quorate::io
