// A memory block that another thread frees is returned to the worker thread that allocated it.
#include "base/block_owner.h"

#include <gtest/gtest.h>
#include <malloc.h>

#include <atomic>
#include <cstring>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "base/large_blocks.h"
#include "base/recycling.h"

namespace quorate::base {
namespace {

class BlockOwnerTest : public ::testing::Test {
protected:
    void SetUp() override {
        if (!recycles_blocks) GTEST_SKIP() << "blocks are not recycled under AddressSanitizer";
    }

    template <class Work>
    static void run_as_worker(Work work) {
        std::thread([&] {
            keep_many_blocks();
            const BlockOwner owner;
            work();
        }).join();
    }
    static std::set<void*> take_blocks(std::size_t count, std::size_t bytes) {
        std::set<void*> blocks;
        while (blocks.size() < count) blocks.insert(std::memset(take_block(bytes), 0xff, bytes));
        return blocks;
    }
    static void give_back(const std::set<void*>& blocks, std::size_t bytes) {
        for (void* block : blocks) give_block_back(block, bytes);
    }
    /// Frees the blocks that were returned to this thread, and returns their total length.
    static std::size_t drain_returned() {
        std::size_t bytes = 0;
        while (ReturnedBlock* const block = pop_returned_block()) {
            bytes += block->length;
            ::operator delete(block);
        }
        return bytes;
    }
};

TEST_F(BlockOwnerTest, WorkerExtendsItsArenaInLargeSteps) {
    run_as_worker([] {
        constexpr std::size_t length = 1024;
        constexpr std::size_t count = 8192;
        std::vector<void*> blocks(count);
        std::size_t extensions = 0;
        std::size_t arena_bytes = mallinfo2().arena;
        for (void*& block : blocks) {
            block = allocate_block(length);
            const std::size_t bytes = mallinfo2().arena;
            extensions += std::exchange(arena_bytes, bytes) != bytes ? 1 : 0;
        }
        for (void* block : blocks) free_block(block, length);
        EXPECT_LT(extensions, count * length / (16 << 10));
    });
}

TEST_F(BlockOwnerTest, WorkerReusesBlocksFreedByAnotherThread) {
    run_as_worker([] {
        const std::set<void*> blocks = take_blocks(1000, 256);
        std::thread([&] {
            give_back(blocks, 256);
            EXPECT_EQ(blocks_kept_of(256), 0u);
        }).join();
        const std::set<void*> again = take_blocks(1000, 256);
        EXPECT_EQ(again, blocks);
        give_back(again, 256);
    });
}

TEST_F(BlockOwnerTest, AnotherWorkerReturnsBlocksToTheirOwnerOnCacheOverflowAndExit) {
    run_as_worker([] {
        const std::set<void*> blocks = take_blocks(2 * many_kept_bytes / 2048, 2048);
        run_as_worker([&] { give_back(blocks, 2048); });
        EXPECT_EQ(drain_returned(), 2 * many_kept_bytes) << "the kept half returns at thread exit";
    });
}

TEST_F(BlockOwnerTest, ReturnsLargeBlocksToTheirOwnerWhenTheSharedCacheIsFull) {
    constexpr std::size_t bytes = 1 << 20;
    run_as_worker([] {
        // Allocating `others` drains the shared cache of any blocks from earlier tests. Freeing
        // them fills the cache, so that `own` does not fit.
        const std::set<void*> others = take_blocks(most_large_bytes / bytes, bytes);
        const std::set<void*> own = take_blocks(4, bytes);
        give_back(others, bytes);
        std::thread([&] { give_back(own, bytes); }).join();
        EXPECT_EQ(drain_returned(), 4 * bytes);
    });
}

TEST_F(BlockOwnerTest, ReclaimsReturnedBlocksInBoundedBatches) {
    run_as_worker([] {
        const std::set<void*> blocks = take_blocks(2500, 64);
        std::thread([&] { give_back(blocks, 64); }).join();
        EXPECT_TRUE(reclaim_returned_blocks());
        EXPECT_EQ(blocks_kept_of(64), 1024u);
        EXPECT_TRUE(reclaim_returned_blocks());
        EXPECT_FALSE(reclaim_returned_blocks());
        EXPECT_EQ(blocks_kept_of(64), 2500u);
    });
}

TEST_F(BlockOwnerTest, DoesNotReturnABlockToAWorkerThatHasEnded) {
    void* block = nullptr;
    run_as_worker([&] { block = allocate_block(64); });
    EXPECT_FALSE(return_to_owner(block, 64));
    free_block(block, 64);
}

TEST_F(BlockOwnerTest, LosesNoBlockWhileSeveralThreadsReturnThem) {
    constexpr std::size_t count = 20'000;
    run_as_worker([] {
        std::atomic<int> running = 3;
        std::vector<std::jthread> threads;
        threads.reserve(3);
        for (int i = 0; i < 3; ++i) {
            std::vector<void*> blocks(count);
            for (void*& block : blocks) block = allocate_block(64);
            threads.emplace_back([&running, blocks = std::move(blocks)] {
                for (void* block : blocks) free_block(block, 64);
                --running;
            });
        }
        std::size_t bytes = 0;
        while (running > 0) bytes += drain_returned();
        EXPECT_EQ(bytes + drain_returned(), 3 * count * 64);
    });
}

}  // namespace
}  // namespace quorate::base
