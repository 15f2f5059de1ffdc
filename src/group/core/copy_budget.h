// Limits how many bytes of requests one loop iteration copies, so that heartbeats and network reads
// are not delayed. Code that copies charges the budget. Code that drains a queue of requests stops
// when the budget is spent, and the loop then starts the next iteration at once.
#pragma once

#include <algorithm>
#include <cstddef>

#include "quorate/events.h"

namespace quorate::group {

class CopyBudget {
public:
    explicit CopyBudget(std::size_t bytes) : left_(bytes) {}

    /// Subtracts `bytes`, stopping at zero: an iteration's last request may exceed the budget.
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
