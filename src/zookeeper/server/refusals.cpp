#include "zookeeper/server/refusals.h"

#include <algorithm>

namespace quorate::zookeeper {

void Refusals::log(std::string_view address, std::string_view why, base::Nanos now) {
    constexpr std::size_t most_a_minute = 10;
    if (!write_) return;
    turn(now);
    std::string message = "rejected client " + std::string(address) + ": " + std::string(why);
    if (logged_.size() == most_a_minute ||
        std::find(logged_.begin(), logged_.end(), message) != logged_.end()) {
        ++left_out_;
        return;
    }
    if (logged_.empty()) minute_ends_ = now + std::chrono::minutes(1);
    write_(message);
    logged_.push_back(std::move(message));
}

void Refusals::turn(base::Nanos now) {
    if (now < minute_ends_) return;
    if (left_out_ > 0) {
        write_("client rejections not logged in the last minute: " + std::to_string(left_out_));
    }
    minute_ends_ = base::never;
    logged_.clear();
    left_out_ = 0;
}

}  // namespace quorate::zookeeper
