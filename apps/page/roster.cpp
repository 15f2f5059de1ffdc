#include "apps/page/roster.h"

#include <algorithm>

namespace quorate::apps::page {

namespace {

/// A restarted member and a new leader presume at first that all members are alive. So a lost
/// member that the page cannot reach counts as returned only after this long.
constexpr std::int64_t presumed_alive_ms = 30'000;

void mark_missed(Roster::Entry& entry, std::int64_t now_ms) {
    if (!entry.lost_ms) entry.lost_ms = now_ms;
    entry.last_missed_ms = now_ms;
}

}  // namespace

void Roster::update(const std::vector<MemberInfo>& members, std::uint32_t size,
                    const std::function<bool(const MemberInfo&)>& is_reachable,
                    std::int64_t now_ms) {
    gone_.insert(gone_.end(), members_.begin(), members_.end());
    members_.clear();
    std::size_t listed = 0;
    std::size_t alive = 0;
    for (const MemberInfo& member : members) {
        const auto known =
            std::ranges::find(gone_, member.id, [](const Entry& each) { return each.member.id; });
        Entry& entry = members_.emplace_back(known == gone_.end() ? Entry{} : *known);
        entry.member = member;
        if (!member.alive) {
            mark_missed(entry, now_ms);
        } else if (is_reachable(member) || now_ms > entry.last_missed_ms + presumed_alive_ms) {
            entry.lost_ms.reset();
        }
        listed += member.role != Role::observer;
        alive += member.role != Role::observer && member.alive;
    }
    vacancies_ = size - std::min<std::size_t>(size, listed);

    std::erase_if(gone_, [&](const Entry& each) {
        return alive >= size || each.member.role == Role::observer ||
               std::ranges::count(members, each.member.name, &MemberInfo::name) > 0;
    });
    for (Entry& each : gone_) mark_missed(each, now_ms);
    std::ranges::stable_sort(gone_, {}, &Entry::lost_ms);
    while (gone_.size() > size) gone_.erase(gone_.begin());
}

void Roster::lose_all(std::int64_t now_ms) {
    for (Entry& each : members_) mark_missed(each, now_ms);
    for (Entry& each : gone_) mark_missed(each, now_ms);
}

std::span<const Roster::Entry> Roster::gone() const {
    return std::span(gone_).last(std::min(gone_.size(), vacancies_));
}

bool Roster::has_endpoint(const std::string& endpoint) const {
    const auto has_it = [&](const Entry& each) { return each.member.endpoint == endpoint; };
    return std::ranges::any_of(members_, has_it) || std::ranges::any_of(gone(), has_it);
}

}  // namespace quorate::apps::page
