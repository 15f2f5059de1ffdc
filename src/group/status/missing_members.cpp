#include "group/status/missing_members.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "group/membership/discovery_rules.h"
#include "group/reconfiguration/retiming_tracker.h"

namespace quorate::group {

namespace {

/// How many names are remembered beyond the group's size.
constexpr std::size_t spare_names = 16;
/// A refused member exits at once, so a complete group still reports it for this long.
constexpr Nanos refusal_shown_for = std::chrono::minutes(1);

}  // namespace

GroupSpec MissingMembers::required_spec() const {
    GroupSpec spec = context_.options.spec;
    if (group_.machine) spec.size = group_.machine->coming_size();
    return spec;
}

MissingMembers::Known& MissingMembers::remember(const std::string& name,
                                                const std::string& endpoint) {
    auto found = known_.find(KeyView{name, endpoint});
    if (found == known_.end()) {
        // A member can return with another process id in its name, or at another endpoint.
        const auto is_alive = [&](const Key& other) {
            return std::ranges::any_of(group_.roster(), [&](const MemberRecord& member) {
                return member.endpoint == other.second && watch_.is_alive(member.id);
            });
        };
        std::erase_if(known_, [&](const auto& each) {
            return each.first.second == endpoint ||
                   (each.first.first == name && !is_alive(each.first));
        });
        const auto seen_at = [](const auto& each) { return each.second.seen_at; };
        while (known_.size() >= context_.options.spec.size + spare_names)
            known_.erase(std::ranges::min_element(known_, {}, seen_at));
        found = known_.try_emplace({name, endpoint}).first;
    }
    found->second.seen_at = context_.now();
    return found->second;
}

void MissingMembers::compare(MemberId id, const wire::Introduction& peer,
                             const wire::Standing& standing, const GroupSpec& spec) {
    if (peer.role == Role::observer || context_.is_leaderless()) return;
    GroupSpec theirs = spec_once_retimed(context_, spec, standing);
    const GroupSpec ours = required_spec();
    // An observer adopts these two.
    if (context_.options.adopts_size && !group_.machine) theirs.size = ours.size;
    if (context_.options.member.role == Role::observer) theirs.durable = ours.durable;
    // A member of this incarnation learns of each change from the log.
    const bool is_admitted =
        group_.machine && (group_.has(id) || standing.incarnation == group_.incarnation());
    const auto difference =
        is_admitted || theirs == ours ? std::nullopt : find_difference(theirs, ours);
    if (!difference) {
        for (auto& [key, known] : known_) {
            if (key.first == peer.name) known.conflict.clear();
        }
        return;
    }
    // A member that has been in the group has the agreed value, also after a reset.
    const bool was_inside = context_.life.was_in_incarnation();
    const bool peer_was_inside = standing.uptime_ms == 0;
    Known& known = remember(peer.name, peer.endpoint);
    known.required = ours;
    known.conflict = "its " + *difference + " as on this member: " +
                     (was_inside == peer_was_inside
                          ? "give all members the same value, and restart those that differ"
                      : was_inside ? "restart it with this member's value"
                                   : "restart this member with that value");
}

void MissingMembers::met(const MemberRecord& member) {
    if (member.role != Role::observer && member.id != context_.self)
        remember(member.name, member.endpoint).conflict.clear();
}

void MissingMembers::on_heartbeat() {
    const GroupSpec required = required_spec();
    for (auto& [key, known] : known_) {
        if (known.required != required) known.conflict.clear();
    }
    if (!group_.machine) return;
    std::size_t alive = 0;
    for (const MemberRecord& member : group_.roster()) {
        if (member.role == Role::observer || !watch_.is_alive(member.id)) continue;
        ++alive;
        // The roster may list the refused peer's previous process until it is evicted.
        const auto known = known_.find(KeyView{member.name, member.endpoint});
        if (known == known_.end() || known->second.conflict.empty() ||
            known->second.seen_at + 2 * context_.timing().peer_timeout < context_.now())
            met(member);
    }
    if (alive < context_.options.spec.size) return;
    std::erase_if(known_, [&](const auto& each) {
        const Known& known = each.second;
        return known.seen_at + (known.conflict.empty() ? Nanos{} : refusal_shown_for) <
               context_.now();
    });
}

wire::Attendance MissingMembers::attendance() const {
    const std::size_t size = context_.options.spec.size;
    if (context_.is_leaderless()) {
        // Such a group plans for a number of members only if it states its size.
        if (context_.options.adopts_size) return {};
        const auto listed = static_cast<std::size_t>(std::ranges::count_if(
            group_.roster(), [](const MemberRecord& each) { return each.role != Role::observer; }));
        return {static_cast<std::uint32_t>(size - std::min(size, listed))};
    }
    std::multimap<std::string_view, std::string_view> present;  // endpoints by name
    std::map<Key, std::string> absent;                          // with the conflict
    std::string_view own_endpoint;
    for (const MemberRecord& member : group_.roster()) {
        if (member.role == Role::observer) continue;
        if (member.id == context_.self) {
            own_endpoint = member.endpoint;
        } else if (watch_.is_alive(member.id)) {
            present.emplace(member.name, member.endpoint);
        } else {
            absent.try_emplace({member.name, member.endpoint});
        }
    }
    if (context_.options.member.role != Role::observer)
        present.emplace(context_.options.name, own_endpoint);
    for (const auto& [id, peer] : peers_.all()) {
        if (!group_.machine && peer.intro.role != Role::observer && peer.same_spec &&
            answers(context_, peers_, peer))
            present.emplace(peer.intro.name, peer.intro.endpoint);
    }
    wire::Attendance result{static_cast<std::uint32_t>(size - std::min(size, present.size()))};
    for (const auto& [key, known] : known_) absent[key] = known.conflict;
    std::vector<wire::Absentee> namesakes;
    for (const auto& [key, conflict] : absent) {
        const auto& [name, endpoint] = key;
        const auto [first, last] = present.equal_range(name);
        if (!conflict.empty() || (result.missing > 0 && first == last)) {
            result.known.push_back({name, endpoint, conflict});
        } else if (std::ranges::count(first, last, endpoint,
                                      [](const auto& each) { return each.second; }) == 0) {
            namesakes.push_back({name, endpoint});
        }
    }
    // A namesake of a present member may be its previous process, so it is listed only if needed.
    if (group_.machine && result.known.size() < result.missing)
        result.known.insert(result.known.end(), namesakes.begin(), namesakes.end());
    return result;
}

std::string MissingMembers::spec_conflict() const {
    const auto found = std::ranges::find_if(
        known_, [](const auto& each) { return !each.second.conflict.empty(); });
    if (found == known_.end()) return {};
    return found->first.first + " at " + found->first.second +
           " has another specification: " + found->second.conflict;
}

}  // namespace quorate::group
