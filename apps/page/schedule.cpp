#include "apps/page/schedule.h"

#include <algorithm>
#include <utility>

#include "health/diagnosis.h"

namespace quorate::apps::page {

namespace {

bool is_suspect(const StatusSample& sample, const InspectedStatus& best) {
    if (!sample.response) return true;
    const GroupStatus& own = sample.response->status;
    const auto leads_to_it = [&own](const PathStatus& path) {
        return path.id == own.id && health::is_faulty(path);
    };
    return own.leader != best.status.leader || std::ranges::any_of(best.paths, leads_to_it) ||
           std::ranges::any_of(sample.response->paths, health::is_faulty);
}

}  // namespace

std::vector<bool> Schedule::step(const std::vector<StatusSample>& samples,
                                 const StatusSample* source, std::uint64_t actions_version) {
    const StatusSample* best = best_of(samples);
    Situation now;
    if (best != nullptr) {
        const GroupStatus& status = best->response->status;
        now = {status.id, status.leader, status.term, status.quorum, status.may_fail};
        for (const MemberInfo& member : status.members)
            now.members.emplace_back(member.id, member.alive, member.disk_stalled);
        now.actions_version = actions_version;
    }
    const bool has_changed = std::exchange(situation_, now) != now;
    std::vector<bool> selected(samples.size(), has_changed || best == nullptr);
    if (best == nullptr) return selected;

    const StatusSample* oldest = nullptr;
    const StatusSample* oldest_suspect = nullptr;
    for (const StatusSample& each : samples) {
        if (&each == best || &each == source ||
            (each.response && each.response->status.id == now.leader)) {
            selected[static_cast<std::size_t>(&each - samples.data())] = true;
        } else if (each.is_idle) {
            const StatusSample*& next = is_suspect(each, *best->response) ? oldest_suspect : oldest;
            if (next == nullptr || each.age > next->age) next = &each;
        }
    }
    for (const StatusSample* next : {oldest, oldest_suspect}) {
        if (next != nullptr) selected[static_cast<std::size_t>(next - samples.data())] = true;
    }
    return selected;
}

}  // namespace quorate::apps::page
