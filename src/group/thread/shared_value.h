// A small value that one thread writes and any thread reads, without a lock or an allocation.
//
//   SharedValue<Summary> summary;
//   summary.store(next);                      // one writer at a time
//   const Summary seen = summary.load();      // any thread
//
// This is a sequence lock with several slots. The writer fills the slot after the newest one, so a
// writer that is preempted in mid-write never delays a reader. A reader retries only if the writer
// has completed three stores during its read.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <type_traits>

namespace quorate::group {

template <class Value>
class SharedValue {
public:
    SharedValue() { store(Value{}); }

    void store(const Value& value) {
        std::array<Word, words> copy{};
        std::memcpy(copy.data(), &value, sizeof value);
        const std::uint64_t next = newest_.load(std::memory_order_relaxed) + 1;
        auto& slot = slots_[next % slots];
        // Release: a reader that sees one of these words also sees newest_ at next - 1 or later.
        for (std::size_t i = 0; i < words; ++i) slot[i].store(copy[i], std::memory_order_release);
        newest_.store(next, std::memory_order_release);
    }

    /// Returns the value of the last completed store(), or Value{} before the first.
    Value load() const {
        std::array<Word, words> copy{};
        std::uint64_t newest = 0;
        do {
            newest = newest_.load(std::memory_order_acquire);
            const auto& slot = slots_[newest % slots];
            for (std::size_t i = 0; i < words; ++i) {
                copy[i] = slot[i].load(std::memory_order_acquire);
            }
        } while (newest_.load(std::memory_order_relaxed) - newest >= slots - 1);
        Value value;
        std::memcpy(static_cast<void*>(&value), copy.data(), sizeof value);
        return value;
    }

private:
    using Word = std::uintptr_t;
    static constexpr std::size_t slots = 4;
    static constexpr std::size_t words = (sizeof(Value) + sizeof(Word) - 1) / sizeof(Word);
    static_assert(std::is_trivially_copyable_v<Value>);
    static_assert(std::atomic<std::uint64_t>::is_always_lock_free);

    std::array<std::array<std::atomic<Word>, words>, slots> slots_{};
    std::atomic<std::uint64_t> newest_{0};
};

}  // namespace quorate::group
