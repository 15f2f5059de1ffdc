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

    void add_region() {
        regions_.push_back(std::make_unique_for_overwrite<std::byte[]>(region_bytes_));
        used_bytes_ = 0;
    }

    const std::size_t block_bytes_;
    const std::size_t region_bytes_;
    std::vector<std::unique_ptr<std::byte[]>> regions_;
    std::size_t used_bytes_ = 0;  ///< bytes handed out so far from regions_.back()
    Free* free_ = nullptr;
};

}  // namespace quorate::base
