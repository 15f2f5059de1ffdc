// GradualRelease unmaps a thread's large freed memory blocks in steps of bounded size.
#include <gtest/gtest.h>
#include <unistd.h>

#include <thread>

#include "base/large_blocks.h"

namespace quorate::base {
namespace {

constexpr std::size_t release_step = 4 << 20;

/// Returns true if the byte at `offset` in `block` is mapped. Probes it with write(), which fails
/// with EFAULT on an unmapped address even if an emulator keeps the address reserved.
bool is_mapped(void* block, std::size_t offset) {
    int ends[2] = {-1, -1};
    EXPECT_EQ(pipe(ends), 0);
    const bool readable = write(ends[1], static_cast<char*>(block) + offset, 1) == 1;
    for (const int end : ends) close(end);
    return readable;
}

TEST(GradualRelease, UnmapsALargeBlockInSteps) {
    constexpr std::size_t bytes = 3 * release_step + 100;
    GradualRelease freed;
    void* const block = take_large_block(bytes);
    give_large_block_back(block, bytes);
    EXPECT_EQ(freed.pending_bytes(), bytes);
    EXPECT_TRUE(is_mapped(block, 3 * release_step));
    freed.release_some(release_step);
    EXPECT_EQ(freed.pending_bytes(), 2 * release_step);
    EXPECT_FALSE(is_mapped(block, 2 * release_step));
    EXPECT_TRUE(is_mapped(block, release_step));
    freed.release_some(2 * release_step);
    EXPECT_EQ(freed.pending_bytes(), 0u);
    EXPECT_FALSE(is_mapped(block, 0));
}

TEST(GradualRelease, EachAllocationUnmapsAsManyPendingBytesAndDestructionUnmapsTheRest) {
    void* const first = take_large_block(4 * release_step);
    {
        GradualRelease freed;
        give_large_block_back(first, 4 * release_step);
        void* const second = take_large_block(release_step);
        EXPECT_EQ(freed.pending_bytes(), 3 * release_step);
        give_large_block_back(second, release_step);
    }
    EXPECT_FALSE(is_mapped(first, 0));
}

TEST(GradualRelease, DoesNotAffectOtherThreads) {
    GradualRelease freed;
    void* const block = take_large_block(release_step);
    std::thread([&] { give_large_block_back(block, release_step); }).join();
    EXPECT_EQ(freed.pending_bytes(), 0u);
}

}  // namespace
}  // namespace quorate::base
