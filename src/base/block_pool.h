// A pool of fixed-size memory blocks, which lets a thread avoid malloc while the reserve lasts.
//
//   base::BlockPool pool(512, 4096);     // reserves 4,096 blocks of 512 bytes
//   void* block = pool.take();
//   pool.give_back(block);
//
// The most recently returned block is reused first, so reserved pages stay untouched until they are
// needed. When the pool runs out, it allocates another region of the initial size. It frees no
// memory until it is destroyed. Not thread-safe. Under AddressSanitizer every block comes from
// operator new, so that a use after free is detected.
#pragma once

#include <sys/mman.h>

#include <cstddef>
#include <memory>
#include <new>
#include <utility>
#include <vector>

#include "base/recycling.h"

namespace quorate::base {

class BlockPool {
public:
    /// `block_bytes` must be a multiple of alignof(std::max_align_t), and `blocks` at least 1.
    BlockPool(std::size_t block_bytes, std::size_t blocks)
        : block_bytes_(block_bytes), region_bytes_(block_bytes * blocks) {
        if (recycles_blocks) add_region();
    }

    void* take() {
        if (!recycles_blocks) return ::operator new(block_bytes_);
        if (free_ != nullptr) return std::exchange(free_, free_->next);
        if (used_bytes_ == region_bytes_) add_region();
        return regions_.back().get() + std::exchange(used_bytes_, used_bytes_ + block_bytes_);
    }

    void give_back(void* block) noexcept {
        if (!recycles_blocks) return ::operator delete(block);
        free_ = new (block) Free{free_};
    }

private:
    struct Free {
        Free* next;
    };

    struct Unmap {
        std::size_t bytes;
        void operator()(std::byte* region) const { munmap(region, bytes); }
    };
    using Region = std::unique_ptr<std::byte, Unmap>;

    /// Grows the pool by one region. Uses mmap so that destroying the pool returns the region to
    /// the kernel. malloc may keep a freed region mapped, and after mlockall() that region would
    /// still count towards the process's locked memory.
    void add_region() {
        void* const region = mmap(nullptr, region_bytes_, PROT_READ | PROT_WRITE,
                                  MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        if (region == MAP_FAILED) throw std::bad_alloc();
        regions_.push_back(Region(static_cast<std::byte*>(region), Unmap{region_bytes_}));
        used_bytes_ = 0;
    }

    const std::size_t block_bytes_;
    const std::size_t region_bytes_;
    std::vector<Region> regions_;
    std::size_t used_bytes_ = 0;  ///< bytes handed out so far from regions_.back()
    Free* free_ = nullptr;
};

}  // namespace quorate::base
