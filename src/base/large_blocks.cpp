#include "base/large_blocks.h"

#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <new>

#include "base/block_owner.h"

namespace quorate::base {

namespace {

constexpr unsigned smallest_large_bits = 12;  ///< 4 KiB
constexpr std::size_t large_sizes = 10;
static_assert(std::size_t{1} << (smallest_large_bits + large_sizes - 1) == longest_kept_block);
constexpr Nanos idle_for = std::chrono::seconds(1);
/// The smallest block size that GradualRelease queues. Smaller blocks are cheap to free at once,
/// because malloc reuses them instead of returning them to the system.
constexpr std::size_t shortest_released_gradually = 256 << 10;

constinit thread_local GradualRelease* gradual_release = nullptr;

struct Block {
    Block* next = nullptr;
};

/// The free list for one block size.
struct SizeClass {
    Block* first = nullptr;
    std::size_t length = 0;
    std::size_t least = 0;  ///< minimum `length` since the last check for idle blocks
};

struct Store {
    std::atomic_flag busy;
    std::array<SizeClass, large_sizes> shelves = {};
    std::size_t kept_bytes = 0;
    Nanos last_sweep_at{};
};
/// The process-wide block cache. It is never destroyed, because threads may still use it during
/// static destruction.
constinit Store store;

/// A scoped try-lock on the cache; converts to false if another thread holds the lock. If fork()
/// happens while the lock is held, the child can never acquire it and works without the cache.
class TryLock {
public:
    TryLock() : has_it_(!store.busy.test_and_set(std::memory_order_acquire)) {}
    ~TryLock() {
        if (has_it_) store.busy.clear(std::memory_order_release);
    }
    TryLock(const TryLock&) = delete;
    TryLock& operator=(const TryLock&) = delete;
    explicit operator bool() const { return has_it_; }

private:
    const bool has_it_;
};

std::size_t shelf_for(std::size_t bytes) {
    const auto bits = static_cast<unsigned>(std::bit_width(bytes - 1));
    return bits <= smallest_large_bits ? 0 : bits - smallest_large_bits;
}

std::size_t length_on(std::size_t shelf) {
    return std::size_t{1} << (shelf + smallest_large_bits);
}

Block* take_from(SizeClass& shelf) {
    Block* const block = shelf.first;
    shelf.first = block->next;
    shelf.least = std::min(shelf.least, --shelf.length);
    return block;
}

/// Maps a new block, with 2 MiB huge pages if available. With small pages, the page faults would
/// cost more than processing the data.
void* take_from_system(std::size_t bytes) {
    void* const block =
        mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (block == MAP_FAILED) throw std::bad_alloc();
    (void)madvise(block, bytes, MADV_HUGEPAGE);
    return block;
}

}  // namespace

/// A block that awaits release. This header is stored in the first bytes of the block itself.
struct GradualRelease::Pending {
    Pending* next = nullptr;
    std::size_t bytes = 0;
    bool mapped = false;  ///< true if from mmap(), false if from allocate_block()
};

void* take_large_block(std::size_t bytes) {
    const std::size_t at = shelf_for(bytes);
    if (const TryLock lock; lock && at < large_sizes) {
        SizeClass& shelf = store.shelves[at];
        if (shelf.first != nullptr) {
            store.kept_bytes -= length_on(at);
            return take_from(shelf);
        }
    }
    if (gradual_release != nullptr) gradual_release->release_some(bytes);
    return at < large_sizes ? allocate_block(length_on(at)) : take_from_system(bytes);
}

std::size_t large_block_length(std::size_t bytes) {
    const std::size_t at = shelf_for(bytes);
    return at < large_sizes ? length_on(at) : bytes;
}

void give_large_block_back(void* block, std::size_t bytes) noexcept {
    const std::size_t at = shelf_for(bytes);
    const bool mapped = at >= large_sizes;
    if (const TryLock lock;
        lock && !mapped && store.kept_bytes + length_on(at) <= most_large_bytes) {
        SizeClass& shelf = store.shelves[at];
        shelf.first = new (block) Block{shelf.first};
        ++shelf.length;
        store.kept_bytes += length_on(at);
        return;
    }
    if (GradualRelease* const later = gradual_release;
        later != nullptr && bytes >= shortest_released_gradually) {
        later->first_ = new (block) GradualRelease::Pending{later->first_, bytes, mapped};
        later->pending_bytes_ += bytes;
    } else if (mapped) {
        munmap(block, bytes);
    } else {
        free_block(block, length_on(at));
    }
}

GradualRelease::GradualRelease() {
    gradual_release = this;
}

GradualRelease::~GradualRelease() {
    release_some(pending_bytes_);
    gradual_release = nullptr;
}

void GradualRelease::release_some(std::size_t bytes) noexcept {
    while (first_ != nullptr && bytes > 0) {
        Pending* const block = first_;
        const Pending was = *block;
        // Unmap from the end, and keep a multiple of 2 MiB so that the split is page-aligned.
        const std::size_t kept = was.mapped && was.bytes > bytes
                                     ? (was.bytes - bytes) / longest_kept_block * longest_kept_block
                                     : 0;
        const std::size_t released = was.bytes - kept;
        block->bytes = kept;
        if (kept == 0) first_ = was.next;
        if (was.mapped) {
            munmap(reinterpret_cast<char*>(block) + kept, released);
        } else {
            free_block(block, large_block_length(was.bytes));
        }
        pending_bytes_ -= released;
        bytes -= std::min(bytes, released);
    }
}

void let_go_of_idle_blocks(Nanos now) {
    std::array<Block*, large_sizes> idle{};
    {
        const TryLock lock;
        if (!lock || now < store.last_sweep_at + idle_for) return;
        store.last_sweep_at = now;
        for (std::size_t at = 0; at < large_sizes; ++at) {
            SizeClass& shelf = store.shelves[at];
            for (std::size_t unneeded = shelf.least; unneeded > 0; --unneeded) {
                Block* const block = take_from(shelf);
                store.kept_bytes -= length_on(at);
                block->next = idle[at];
                idle[at] = block;
            }
            shelf.least = shelf.length;
        }
    }
    for (std::size_t at = 0; at < large_sizes; ++at) {
        while (Block* const block = idle[at]) {
            idle[at] = block->next;
            free_block(block, length_on(at));
        }
    }
}

std::size_t large_bytes_kept() {
    const TryLock lock;
    return lock ? store.kept_bytes : 0;
}

}  // namespace quorate::base
