// Repeated leadership transfers, for the tests of recipes.
#pragma once

#include <vector>

#include "engine.h"

namespace quorate::testing {

/// Transfers the leadership from one member to the next, repeatedly.
class Unrest {
public:
    explicit Unrest(Room& room) : room_(room), all_(room.pointers()) {}
    /// Starts a transfer unless one is in progress. Returns true, for use in a condition.
    bool stir() {
        Member* leader = room_.leader_now();
        const Member* next = all_[turn_ % all_.size()];
        if (asks_ || leader == nullptr) return true;
        ++turn_;
        if (next == leader) return true;
        const auto done = [this](const RequestDone&) { asks_ = false; };
        asks_ = leader->group.transfer_leadership(next->group.id(), done).ok();
        return true;
    }

private:
    Room& room_;
    const std::vector<Member*> all_;
    std::size_t turn_ = 0;
    bool asks_ = false;
};

}  // namespace quorate::testing
