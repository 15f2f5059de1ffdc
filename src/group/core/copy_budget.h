// Bounds the bytes of requests that one turn of the loop copies, so that heartbeats and reads from
// the network are not delayed. Code that copies charges the budget; code that drains a queue of
// requests stops when the budget is spent, and the loop then starts the next turn at once.
//
// One loop owns it.
#pragma once

#include <algorithm>
#include <cstddef>

#include "quorate/events.h"

namespace quorate::group {

class CopyBudget {
public:
    explicit CopyBudget(std::size_t bytes) : left_(bytes) {}

    /// The last request of a turn may cost more than is left.
    void charge(std::size_t bytes) { left_ -= std::min(left_, bytes); }
    /// Charges for `bytes`, which were just encoded, and returns them.
    Payload charged(Payload bytes) {
        charge(bytes.size());
        return bytes;
    }
    std::size_t left() const { return left_; }
    bool is_spent() const { return left_ == 0; }

private:
    std::size_t left_;
};

}  // namespace quorate::group
