#include "apps/page/sample.h"

#include <algorithm>
#include <tuple>

namespace quorate::apps::page {

const StatusSample* best_of(const std::vector<StatusSample>& samples, bool with_data) {
    const auto worth = [](const StatusSample& each) {
        const GroupStatus& status = each.response->status;
        return std::tuple(status.state != State::outside, status.quorum, status.epoch, status.term,
                          status.state == State::leader, static_cast<bool>(status.leader),
                          status.members.size());
    };
    const StatusSample* best = nullptr;
    for (const StatusSample& each : samples) {
        if (!each.response || (best != nullptr && worth(each) <= worth(*best))) continue;
        const GroupStatus& status = each.response->status;
        const auto self = std::ranges::find(status.members, status.id, &MemberInfo::id);
        if (!with_data || self == status.members.end() || self->role != Role::witness) best = &each;
    }
    return best;
}

}  // namespace quorate::apps::page
