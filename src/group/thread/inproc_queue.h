// An unbounded, wait-free queue of short messages from one thread to another: a ring of slots that
// grows when it is full. It replaces an inproc socket where libzmq cannot run (inproc_socket.h).
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstring>
#include <deque>

namespace quorate::group {

class InprocQueue {
public:
    static constexpr std::size_t max_bytes = 40;

    InprocQueue() { write_->next = write_; }
    InprocQueue(const InprocQueue&) = delete;
    InprocQueue& operator=(const InprocQueue&) = delete;

    /// Allocates only when more messages wait than ever before.
    void push(const void* data, std::size_t size) {
        std::memcpy(write_->bytes.data(), data, size);
        if (write_->next == read_.load(std::memory_order_acquire)) {
            write_->next = &slots_.emplace_back(Slot{{}, write_->next});
        }
        write_ = write_->next;
    }
    /// The message's push() must happen before this call: the callers count messages themselves.
    void pop(void* data, std::size_t size) {
        const Slot* const slot = read_.load(std::memory_order_relaxed);
        std::memcpy(data, slot->bytes.data(), size);
        read_.store(slot->next, std::memory_order_release);
    }

private:
    struct Slot {
        std::array<char, max_bytes> bytes;
        Slot* next;
    };

    std::deque<Slot> slots_ = std::deque<Slot>(1);  ///< only the sender accesses the container
    Slot* write_ = &slots_.front();                 ///< always a free slot
    std::atomic<const Slot*> read_{write_};
};

}  // namespace quorate::group
