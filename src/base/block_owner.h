// Returns heap blocks to the worker that allocated them. free() locks the arena of the allocating
// thread, and malloc's locks do not inherit priority. So a thread that frees a worker's block can
// wait for the worker, or stall it by being preempted with that lock.
//
//   BlockOwner owner;                       // worker
//   void* block = allocate_block(256);      // worker
//   free_block(block, 256);                 // any thread; lock-free if it is not the owner
//   reclaim_returned_blocks();              // worker, in each loop iteration
//
// recycling.h and large_blocks.h get their blocks here.
#pragma once

#include <cstddef>

namespace quorate::base {

/// While an instance lives, its thread owns the blocks that it allocates, and must call
/// reclaim_returned_blocks() (recycling.h) regularly. Afterwards any thread frees them directly. At
/// most one per thread.
class BlockOwner {
public:
    BlockOwner();
    /// Frees the blocks that were returned.
    ~BlockOwner();
    BlockOwner(const BlockOwner&) = delete;
    BlockOwner& operator=(const BlockOwner&) = delete;
};

/// Allocates `length` bytes, at least 64.
void* allocate_block(std::size_t length);
/// Hands the block to its owner. Returns false, and does nothing, if the block has no live owner or
/// the caller is the owner.
bool return_to_owner(void* block, std::size_t length) noexcept;
/// Frees the block, unless return_to_owner() takes it.
void free_block(void* block, std::size_t length) noexcept;

struct ReturnedBlock {
    ReturnedBlock* next = nullptr;
    std::size_t length = 0;
};
/// Removes and returns a block that was returned to this thread, or null if there is none.
ReturnedBlock* pop_returned_block() noexcept;

}  // namespace quorate::base
