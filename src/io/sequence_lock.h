// A sequence lock with several slots, for data that one thread writes and any thread reads without
// a mutex. The writer fills the slot after the newest one, so a writer that is preempted in
// mid-write never delays a reader. A reader retries only if the writer has completed three writes
// during its read. The caller owns the slots' memory, and accesses it only through store() and
// load().
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>

namespace quorate::io {

class SequenceLock {
public:
    using Word = std::uintptr_t;
    using Cell = std::atomic<Word>;
    static constexpr std::size_t slots = 4;
    static constexpr std::size_t words_for(std::size_t bytes) {
        return (bytes + sizeof(Word) - 1) / sizeof(Word);
    }

    /// Calls `fill` with the number of a free slot, and then makes that slot the newest.
    template <class Fill>
    void write(Fill&& fill) {
        const std::uint64_t next = newest_.load(std::memory_order_relaxed) + 1;
        fill(static_cast<std::size_t>(next % slots));
        newest_.store(next, std::memory_order_release);
    }
    /// Calls `copy` with the number of the newest slot, repeatedly, until the copy is consistent.
    /// Before the first write(), the newest slot is 0.
    template <class Copy>
    void read(Copy&& copy) const {
        std::uint64_t newest = 0;
        do {
            newest = newest_.load(std::memory_order_acquire);
            copy(static_cast<std::size_t>(newest % slots));
        } while (newest_.load(std::memory_order_relaxed) - newest >= slots - 1);
    }

    static void store(Cell* to, const void* from, std::size_t bytes) {
        for_each_word(bytes, [&](std::size_t i, std::size_t count) {
            Word word = 0;
            std::memcpy(&word, static_cast<const char*>(from) + i * sizeof word, count);
            // Release: a reader that sees this word also sees all earlier values of newest_.
            to[i].store(word, std::memory_order_release);
        });
    }
    static void load(const Cell* from, void* to, std::size_t bytes) {
        for_each_word(bytes, [&](std::size_t i, std::size_t count) {
            const Word word = from[i].load(std::memory_order_acquire);
            std::memcpy(static_cast<char*>(to) + i * sizeof word, &word, count);
        });
    }

private:
    /// Calls `visit` with each word's index and its number of bytes, which is less for the last.
    template <class Visit>
    static void for_each_word(std::size_t bytes, Visit&& visit) {
        const std::size_t whole = bytes / sizeof(Word);
        for (std::size_t i = 0; i < whole; ++i) visit(i, sizeof(Word));
        if (bytes % sizeof(Word) != 0) visit(whole, bytes % sizeof(Word));
    }

    static_assert(std::atomic<std::uint64_t>::is_always_lock_free);
    std::atomic<std::uint64_t> newest_{0};
};

}  // namespace quorate::io
