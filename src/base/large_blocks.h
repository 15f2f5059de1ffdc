// Memory for long frames and long lists of events, shared by all threads: a block that one thread
// has given back is given out to any. malloc returns what a burst needed to the system, and then
// each page of the next burst costs a fault: more than all that is done with the bytes. (With
// malloc alone, `quorate bench broadcast` has two fifths fewer.)
//
//   void* block = take_large_block(100'000);
//   give_large_block_back(block, 100'000);            // any thread
//   let_go_of_idle_blocks(now);                       // now and then
//
// What is kept is bounded, and follows what was needed within the last second. Nobody waits: where
// two threads come at once, one of them is served by malloc.
#pragma once

#include <cstddef>

#include "base/time.h"

namespace quorate::base {

/// All that is kept for all threads together.
inline constexpr std::size_t most_large_bytes = 16 << 20;
/// A longer block comes from the system each time, all zeros, and is never reused.
inline constexpr std::size_t longest_kept_block = 2 << 20;

void* take_large_block(std::size_t bytes);
/// How long the block is that serves for `bytes`.
std::size_t large_block_length(std::size_t bytes);
/// `bytes` as it was taken.
void give_large_block_back(void* block, std::size_t bytes) noexcept;
/// Those that nobody needed for a second go back to the system. `now`: CLOCK_MONOTONIC.
void let_go_of_idle_blocks(Nanos now);
/// 0 as well while another thread is at them.
std::size_t large_bytes_kept();

/// While one exists, long blocks that its thread gives back are returned to the system gradually,
/// by release_some(). Unmapping takes time in proportion to the bytes, and a log compaction frees
/// hundreds of MiB at once. Taking a long block first releases as many bytes, so the delay does not
/// raise the peak of memory use. At most one per thread.
class GradualRelease {
public:
    GradualRelease();
    /// Releases all that is pending.
    ~GradualRelease();
    GradualRelease(const GradualRelease&) = delete;
    GradualRelease& operator=(const GradualRelease&) = delete;

    /// Releases about `bytes`: at most longest_kept_block more, and less only if none then remain.
    void release_some(std::size_t bytes) noexcept;
    std::size_t pending_bytes() const { return pending_bytes_; }

private:
    friend void give_large_block_back(void* block, std::size_t bytes) noexcept;
    struct Pending;
    Pending* first_ = nullptr;
    std::size_t pending_bytes_ = 0;
};

}  // namespace quorate::base
