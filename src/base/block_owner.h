// Returns heap blocks to the worker thread that allocated them, to avoid priority inversion. free()
// locks the arena of the allocating thread, and malloc's locks do not inherit priority. A thread
// that frees a worker's block could therefore block on the worker, or stall the worker by being
// preempted while it holds the arena lock.
//
//   BlockOwner owner;                       // worker
//   void* block = allocate_block(256);      // worker
//   free_block(block, 256);                 // any thread; lock-free if it is not the owner
//   reclaim_returned_blocks();              // worker, in each loop iteration
//
// recycling.h and large_blocks.h allocate their blocks through this interface.
#pragma once

#include <cstddef>

namespace quorate::base {

/// While a BlockOwner exists, its thread owns the blocks that it gets from allocate_block(), and
/// must call reclaim_returned_blocks() (recycling.h) regularly. After the BlockOwner is destroyed,
/// free_block() frees those blocks directly, unless a later BlockOwner has inherited them. A thread
/// may have at most one BlockOwner.
class BlockOwner {
public:
    BlockOwner();
    /// Frees the blocks that other threads have returned.
    ~BlockOwner();
    BlockOwner(const BlockOwner&) = delete;
    BlockOwner& operator=(const BlockOwner&) = delete;
};

/// Allocates a block of `length` bytes. `length` must be at least 64.
void* allocate_block(std::size_t length);
/// Passes the block to its owner thread and returns true. Returns false, and does nothing, if the
/// block has no live owner or the caller is the owner.
bool return_to_owner(void* block, std::size_t length) noexcept;
/// Passes the block to its owner thread if return_to_owner() succeeds, and frees it otherwise.
void free_block(void* block, std::size_t length) noexcept;

struct ReturnedBlock {
    ReturnedBlock* next = nullptr;
    std::size_t length = 0;
};
/// Removes and returns a block that was returned to this thread, or null if there is none.
ReturnedBlock* pop_returned_block() noexcept;

}  // namespace quorate::base
