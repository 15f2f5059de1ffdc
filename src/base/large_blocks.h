// A process-wide cache of large memory blocks, for large frames and event batches. Any thread can
// reuse a block that another thread returned. Without the cache, malloc returns a burst's memory to
// the system, and the page faults of the next burst cost more than processing its data. (With plain
// malloc, `quorate bench broadcast` has 40% less throughput.)
//
//   void* block = take_large_block(100'000);
//   give_large_block_back(block, 100'000);            // any thread
//   let_go_of_idle_blocks(now);                       // periodically
//
// The cache is bounded, and shrinks to the demand of the last second. No thread waits for the
// cache's lock: a thread that finds it locked falls back to malloc.
#pragma once

#include <cstddef>

#include "base/time.h"

namespace quorate::base {

/// The maximum total size of the cache, in bytes.
inline constexpr std::size_t most_large_bytes = 16 << 20;
/// The largest cached block size. A larger block is freshly mapped and zero-filled on every
/// allocation, and is never reused.
inline constexpr std::size_t longest_kept_block = 2 << 20;

void* take_large_block(std::size_t bytes);
/// Returns the actual size of the block that take_large_block() returns for `bytes`.
std::size_t large_block_length(std::size_t bytes);
/// Caches or frees `block`. `bytes` must be the size that was passed to take_large_block().
void give_large_block_back(void* block, std::size_t bytes) noexcept;
/// Frees the cached blocks that have stayed unused since the previous sweep. Does nothing if that
/// sweep was less than a second ago or another thread has the cache locked. `now` is
/// CLOCK_MONOTONIC.
void let_go_of_idle_blocks(Nanos now);
/// Returns the number of cached bytes, or 0 if another thread has the cache locked.
std::size_t large_bytes_kept();

/// Spreads the freeing of large blocks over time. This avoids a long pause: unmapping takes time
/// proportional to the size, and a log compaction can free hundreds of MiB at once. While a
/// GradualRelease exists, give_large_block_back() on its thread queues each block of 256 KiB or
/// more that is not cached, and release_some() frees the queued blocks. Before allocating new
/// memory, take_large_block() on that thread releases the same amount from the queue, so the delay
/// does not raise peak memory use. A thread may have at most one GradualRelease.
class GradualRelease {
public:
    GradualRelease();
    /// Releases all queued blocks.
    ~GradualRelease();
    GradualRelease(const GradualRelease&) = delete;
    GradualRelease& operator=(const GradualRelease&) = delete;

    /// Releases at least `bytes` of the queued memory, or all of it if less is queued. May release
    /// up to longest_kept_block more than requested.
    void release_some(std::size_t bytes) noexcept;
    std::size_t pending_bytes() const { return pending_bytes_; }

private:
    friend void give_large_block_back(void* block, std::size_t bytes) noexcept;
    struct Pending;
    Pending* first_ = nullptr;
    std::size_t pending_bytes_ = 0;
};

}  // namespace quorate::base
