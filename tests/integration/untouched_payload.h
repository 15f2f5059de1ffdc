// A long payload of zeros that reports how much of it has been read. The kernel maps a page only
// when it is first accessed, so tests can count the bytes of work without measuring time.
#pragma once

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "quorate/events.h"

namespace quorate {

class UntouchedPayload {
public:
    explicit UntouchedPayload(std::size_t bytes) : bytes_(bytes) {
        void* const start = mmap(nullptr, bytes, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        EXPECT_NE(start, MAP_FAILED);
        (void)madvise(start, bytes, MADV_NOHUGEPAGE);
        pages_ = std::shared_ptr<void>(start, [bytes](void* pages) { munmap(pages, bytes); });
    }

    Payload payload() const { return {{static_cast<const char*>(pages_.get()), bytes_}, pages_}; }

    /// Returns how many bytes were read for the first time since the previous call, in whole pages.
    std::size_t newly_read() {
        const auto page = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
        std::vector<unsigned char> mapped((bytes_ + page - 1) / page);
        EXPECT_EQ(mincore(pages_.get(), bytes_, mapped.data()), 0);
        const auto pages = std::ranges::count_if(mapped, [](int each) { return (each & 1) != 0; });
        const std::size_t read = static_cast<std::size_t>(pages) * page;
        return read - std::exchange(read_, read);
    }

private:
    std::size_t bytes_;
    std::shared_ptr<void> pages_;
    std::size_t read_ = 0;
};

}  // namespace quorate
