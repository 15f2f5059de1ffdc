#include "apps/member/ordered_reads.h"

#include <utility>

namespace quorate::apps {

std::optional<OrderedReads::Read> OrderedReads::take(std::int64_t now_ms) {
    if (waiting_.empty()) return std::nullopt;
    const Waiting& next = waiting_.front();
    const bool first = changes_.empty() || *changes_.begin() > next.read.name.seq;
    if (!first && now_ms < next.deadline_ms) return std::nullopt;
    return take_any();
}

std::optional<OrderedReads::Read> OrderedReads::take_any() {
    if (waiting_.empty()) return std::nullopt;
    Read read = std::move(waiting_.front().read);
    waiting_.pop_front();
    return read;
}

}  // namespace quorate::apps
