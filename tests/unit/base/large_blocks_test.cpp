// Large blocks are reused across threads, and are returned to the system when idle.
#include "base/large_blocks.h"

#include <gtest/gtest.h>

#include <cstring>
#include <thread>
#include <vector>

namespace quorate::base {
namespace {

using namespace std::chrono_literals;

/// Empties the shared block cache first, because earlier tests may have left blocks in it.
class LargeBlocks : public ::testing::Test {
protected:
    void SetUp() override {
        rest();
        rest();
        ASSERT_EQ(large_bytes_kept(), 0u);
    }
    void rest() { let_go_of_idle_blocks(now_ += 2s); }
    static inline Nanos now_ = 1h;
};

TEST_F(LargeBlocks, AreReusedAcrossThreads) {
    void* block = take_large_block(100'000);
    std::memset(block, 1, 100'000);
    std::thread([&] { give_large_block_back(block, 100'000); }).join();
    EXPECT_EQ(large_bytes_kept(), 131'072u);
    EXPECT_EQ(take_large_block(70'000), block);
    EXPECT_EQ(large_bytes_kept(), 0u);
    give_large_block_back(block, 70'000);
}

TEST_F(LargeBlocks, AreReturnedToTheSystemWhenIdle) {
    std::vector<void*> blocks;
    for (int i = 0; i < 4; ++i) blocks.push_back(take_large_block(4096));
    for (void* block : blocks) give_large_block_back(block, 4096);
    rest();  // frees nothing, because all four blocks were used since the previous call
    EXPECT_EQ(large_bytes_kept(), 4 * 4096u);
    give_large_block_back(take_large_block(4096), 4096);
    rest();
    EXPECT_EQ(large_bytes_kept(), 4096u);
    let_go_of_idle_blocks(now_ + 1ms);  // the idle interval has not elapsed
    EXPECT_EQ(large_bytes_kept(), 4096u);
}

TEST_F(LargeBlocks, AreCachedUpToATotalByteLimit) {
    constexpr std::size_t each = 1 << 20;
    std::vector<void*> blocks;
    for (std::size_t i = 0; i < 2 * most_large_bytes / each; ++i) {
        blocks.push_back(take_large_block(each));
    }
    for (void* block : blocks) give_large_block_back(block, each);
    EXPECT_EQ(large_bytes_kept(), most_large_bytes);
}

TEST_F(LargeBlocks, AreNotCachedIfOversized) {
    constexpr std::size_t long_one = 5 << 20;
    void* block = take_large_block(long_one);
    std::memset(block, 1, long_one);
    give_large_block_back(block, long_one);
    EXPECT_EQ(large_bytes_kept(), 0u);
}

}  // namespace
}  // namespace quorate::base
