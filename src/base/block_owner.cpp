#include "base/block_owner.h"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <cstring>
#include <new>

namespace quorate::base {

namespace {

/// The stack of blocks that other threads have returned to one owner thread. Allocated blocks point
/// to their stack and may outlive the owner, so a stack is never freed; a later BlockOwner reuses
/// it. After fork(), no thread in the child drains the stacks of the parent's workers, which leaks
/// at most the blocks that existed at the fork.
struct ReturnStack {
    std::atomic<ReturnedBlock*> top{nullptr};  ///< points to `closed` while there is no owner
    ReturnedBlock closed;
    ReturnStack* next = nullptr;  ///< the next stack in the all_return_stacks list
};

/// Identifies a block's owner, and is stored directly after the block. The tag costs no extra
/// memory if the block's length is a power of two, because glibc pads such an allocation by one
/// word anyway.
struct OwnerTag {
    ReturnStack* stack = nullptr;
};

constinit std::atomic<ReturnStack*> all_return_stacks{nullptr};
constinit thread_local ReturnStack* own_return_stack = nullptr;
/// Returned blocks that this thread has detached from its stack but not yet popped. The owner
/// detaches the whole stack at once, which rules out the ABA problem.
constinit thread_local ReturnedBlock* detached_blocks = nullptr;

/// The bytes that this owner may still allocate before it calls extend_arena() again.
constinit thread_local std::size_t arena_headroom = 0;

/// Makes malloc extend this thread's arena in one step, if it lacks a large free chunk. glibc
/// extends a secondary arena only by what a request needs, so a growing log would cost one
/// mprotect() for each page. Returns the number of bytes that the extension covers.
std::size_t extend_arena() {
    // Below glibc's thresholds for mapping a chunk separately, and for trimming the arena.
    constexpr std::size_t step = 120 << 10;
    void* volatile chunk = std::malloc(step);  // volatile, or the compiler omits both calls
    std::free(chunk);
    return step;
}

ReturnStack* claim_return_stack() {
    for (ReturnStack* stack = all_return_stacks.load(); stack != nullptr; stack = stack->next) {
        ReturnedBlock* closed = &stack->closed;
        if (stack->top.compare_exchange_strong(closed, nullptr)) return stack;
    }
    auto* const stack = new ReturnStack;
    stack->next = all_return_stacks.load();
    while (!all_return_stacks.compare_exchange_weak(stack->next, stack)) {
    }
    return stack;
}

void delete_returned_blocks(ReturnedBlock* first) {
    while (first != nullptr) {
        ReturnedBlock* const next = first->next;
        ::operator delete(first);
        first = next;
    }
}

}  // namespace

BlockOwner::BlockOwner() {
    own_return_stack = claim_return_stack();
}

BlockOwner::~BlockOwner() {
    delete_returned_blocks(detached_blocks);
    delete_returned_blocks(own_return_stack->top.exchange(&own_return_stack->closed));
    detached_blocks = nullptr;
    own_return_stack = nullptr;
}

void* allocate_block(std::size_t length) {
    if (own_return_stack != nullptr) {
        if (arena_headroom < length) arena_headroom = extend_arena();
        arena_headroom -= std::min(arena_headroom, length);
    }
    void* const block = ::operator new(length + sizeof(OwnerTag));
    const OwnerTag tag{own_return_stack};
    std::memcpy(static_cast<char*>(block) + length, &tag, sizeof tag);
    return block;
}

bool return_to_owner(void* block, std::size_t length) noexcept {
    OwnerTag tag;
    std::memcpy(&tag, static_cast<const char*>(block) + length, sizeof tag);
    ReturnStack* const stack = tag.stack;
    if (stack == nullptr || stack == own_return_stack) return false;
    auto* const returned =
        new (block) ReturnedBlock{stack->top.load(std::memory_order_relaxed), length};
    while (returned->next != &stack->closed) {
        if (stack->top.compare_exchange_weak(returned->next, returned, std::memory_order_release,
                                             std::memory_order_relaxed)) {
            return true;
        }
    }
    return false;
}

void free_block(void* block, std::size_t length) noexcept {
    if (!return_to_owner(block, length)) ::operator delete(block);
}

ReturnedBlock* pop_returned_block() noexcept {
    if (detached_blocks == nullptr) {
        ReturnStack* const stack = own_return_stack;
        if (stack == nullptr || stack->top.load(std::memory_order_relaxed) == nullptr) {
            return nullptr;
        }
        detached_blocks = stack->top.exchange(nullptr, std::memory_order_acquire);
    }
    ReturnedBlock* const block = detached_blocks;
    detached_blocks = block->next;
    return block;
}

}  // namespace quorate::base
