#include "tests/sim/rules/losses_told.h"

#include <algorithm>

#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

namespace {
/// Returns a prefix that is long enough to identify the message.
std::string name_of(std::string_view message) {
    return std::string(message.substr(0, 40));
}
}  // namespace

void LossesTold::taken(MemberId sender, MemberId receiver, std::string_view message) {
    if (!excused_.contains(receiver)) {
        flows_[{receiver, sender}].under_way.push_back(name_of(message));
    }
}

void LossesTold::told(MemberId receiver, MemberId sender, std::uint64_t count) {
    flows_[{receiver, sender}].told += count;
}

void LossesTold::may_drop(std::string_view message) {
    droppable_.insert(name_of(message));
}

bool LossesTold::may_be_dropped(const std::string& name) const {
    return name.starts_with('l') || name.starts_with('a') || droppable_.contains(name);
}

void LossesTold::left(MemberId receiver, MemberId sender) {
    const auto found = flows_.find({receiver, sender});
    if (found == flows_.end() || excused_.contains(receiver)) return;
    const Flow& flow = found->second;
    if (flow.parted || flow.former > 0) return;
    const auto required = static_cast<std::uint64_t>(std::ranges::count_if(
        flow.under_way, [this](const std::string& each) { return !may_be_dropped(each); }));
    if (flow.told >= required && flow.told <= flow.under_way.size() + flow.untold) return;
    broken("messages arrive before a clean leave, or are reported lost",
           brief(receiver) + " lacks " + std::to_string(required) + " messages of " +
               brief(sender) + ", but MessagesLost reported " + std::to_string(flow.told));
}

void LossesTold::parted(MemberId receiver, MemberId sender) {
    for (auto& [way, flow] : flows_) {
        flow.parted |= way.first == receiver && (!sender || way.second == sender);
    }
}

void LossesTold::starts_again(MemberId member) {
    for (auto& [way, flow] : flows_) {
        if (way.first != member && way.second != member) continue;
        flow.parted = true;
        flow.former = flow.under_way.size();
    }
}

void LossesTold::received(MemberId receiver, MemberId sender, std::string_view message) {
    if (receiver == sender || excused_.contains(receiver)) return;
    Flow& flow = flows_[{receiver, sender}];
    const auto arrived = std::find(flow.under_way.begin(), flow.under_way.end(), name_of(message));
    if (arrived == flow.under_way.end()) {
        broken("messages arrive that were sent, once and in order",
               brief(receiver) + " got one of " + brief(sender) +
                   " that was not under way: " + name_of(message));
    }
    const auto missing = static_cast<std::uint64_t>(arrived - flow.under_way.begin());
    const auto untold = static_cast<std::uint64_t>(
        std::count_if(flow.under_way.begin(), arrived,
                      [this](const std::string& each) { return may_be_dropped(each); }));
    const std::uint64_t passed = std::min<std::uint64_t>(flow.former, missing + 1);
    flow.former -= passed;
    if (flow.parted || passed > 0) {
        flow.untold += missing;
    } else if (flow.told > missing + flow.untold || flow.told + untold < missing) {
        broken("lost messages are counted and told",
               brief(receiver) + " misses " + std::to_string(missing) + " of " + brief(sender) +
                   ", " + std::to_string(untold) + " of them dropped by rule, and was told of " +
                   std::to_string(flow.told) + " before " + name_of(message));
    }
    flow.under_way.erase(flow.under_way.begin(), arrived + 1);
    flow.told = 0;
    flow.parted = false;
}

}  // namespace quorate::sim
