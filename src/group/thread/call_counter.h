// Counts a component's calls into the library, which its workers take as signs of life
// (lease/component_watch.h). Any thread may use it. It is lock-free, and reads no clock.
#pragma once

#include <atomic>
#include <cstdint>

namespace quorate::group {

class CallCounter {
public:
    /// Concurrent calls may count as one, because readers only check whether the value has changed.
    void count() { calls_.store(value() + 1, std::memory_order_relaxed); }
    std::uint32_t value() const { return calls_.load(std::memory_order_relaxed); }

private:
    std::atomic<std::uint32_t> calls_{0};
};

}  // namespace quorate::group
