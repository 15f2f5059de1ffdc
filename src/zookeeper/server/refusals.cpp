#include "zookeeper/server/refusals.h"

#include <algorithm>

namespace quorate::zookeeper {

void Refusals::tell(std::string_view address, std::string_view why, base::Nanos now) {
    constexpr std::size_t most_a_minute = 10;
    if (!write_) return;
    turn(now);
    std::string sentence = "rejected client " + std::string(address) + ": " + std::string(why);
    if (told_.size() == most_a_minute ||
        std::find(told_.begin(), told_.end(), sentence) != told_.end()) {
        ++left_out_;
        return;
    }
    if (told_.empty()) minute_ends_ = now + std::chrono::minutes(1);
    write_(sentence);
    told_.push_back(std::move(sentence));
}

void Refusals::turn(base::Nanos now) {
    if (now < minute_ends_) return;
    if (left_out_ > 0) {
        write_("client rejections not logged in the last minute: " + std::to_string(left_out_));
    }
    minute_ends_ = base::never;
    told_.clear();
    left_out_ = 0;
}

}  // namespace quorate::zookeeper
