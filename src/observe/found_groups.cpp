// Implements find_groups(), which merges members' beacon announcements with the group status that
// the seeds report.
#include <algorithm>
#include <map>
#include <tuple>

#include "io/monotonic_clock.h"
#include "observe/beacon_listener.h"
#include "observe/search.h"

namespace quorate {

namespace {

/// The limit on recorded members. It bounds memory, since announcements can be forged.
constexpr std::size_t most_sightings = 65536;

/// One member, and the state of its group as last reported.
struct DiscoveredMember {
    MemberInfo member;
    IncarnationId incarnation;
    bool leaderless = false;
    bool quorum = false;
    MemberId leader;
    base::Nanos at{};
};

class DiscoveredMembers {
public:
    void add(const wire::Announcement& heard) {
        const wire::Introduction& self = heard.said.self;
        const wire::Standing& standing = heard.said.standing;
        note(heard.group,
             {{.id = heard.id, .name = self.name, .role = self.role, .endpoint = self.endpoint},
              standing.incarnation,
              standing.company,
              standing.quorum,
              standing.leader});
    }

    void add(const observe::QueryClient::Answer& answer) {
        const auto* status = std::get_if<GroupStatus>(&answer.response.answer);
        if (status == nullptr) return;
        const std::string group(answer.from.group);
        const bool leaderless = status->state != State::outside && !status->incarnation;
        DiscoveredMember seen{
            {.id = answer.from.sender, .name = answer.response.name, .endpoint = status->endpoint},
            status->incarnation,
            leaderless,
            status->quorum,
            status->leader};
        // Record the responder itself, which is in no roster until it has joined
        note(group, seen);
        for (const MemberInfo& member : status->members) {
            seen.member = {
                .id = member.id,
                .name = member.name,
                .role = member.role,
                .endpoint = member.id == answer.from.sender ? status->endpoint : member.endpoint};
            if (member.alive) note(group, seen);
        }
    }

    std::vector<FoundGroup> groups(const std::string& wanted) const;

private:
    void note(const std::string& group, DiscoveredMember seen) {
        if (all_.size() >= most_sightings) return;
        seen.at = io::read_monotonic();
        const std::pair key(group, seen.member.id);
        all_[key] = std::move(seen);
    }

    std::map<std::pair<std::string, MemberId>, DiscoveredMember> all_;
};

std::vector<FoundGroup> DiscoveredMembers::groups(const std::string& wanted) const {
    std::vector<std::pair<std::string, const DiscoveredMember*>> newest_first;
    for (const auto& [key, seen] : all_) {
        if (wanted.empty() || key.first == wanted) newest_first.emplace_back(key.first, &seen);
    }
    std::ranges::sort(newest_first, std::greater{},
                      [](const auto& each) { return each.second->at; });

    std::set<std::pair<std::string, std::string>> places;
    std::map<std::tuple<std::string, IncarnationId, bool>, FoundGroup> groups;
    for (const auto& [name, seen] : newest_first) {
        // One endpoint can appear with several ids, for example because a volatile member gets a
        // new id when it restarts or abandons its incarnation. Keep only the most recently seen id.
        const std::string& endpoint = seen->member.endpoint;
        if (!endpoint.empty() && !places.emplace(name, endpoint).second) continue;
        FoundGroup& group = groups[{name, seen->incarnation, seen->leaderless}];
        group.group = name;
        group.incarnation = seen->incarnation;
        group.leaderless = seen->leaderless;
        group.quorum |= seen->quorum;
        if (!group.leader && seen->quorum) group.leader = seen->leader;
        group.members.push_back(seen->member);
    }
    std::vector<FoundGroup> found;
    for (auto& [key, group] : groups) {
        std::ranges::sort(group.members, {},
                          [](const MemberInfo& each) { return std::tie(each.name, each.id); });
        found.push_back(std::move(group));
    }
    return found;
}

}  // namespace

Result<std::vector<FoundGroup>> find_groups(const InspectorOptions& options) {
    if (auto problem = observe::find_problem_in(options)) return *problem;
    observe::BeaconListener listener(options.beacon, options.beacon_interface);
    const base::Nanos end =
        io::read_monotonic() + (listener.descriptors().empty() ? Duration{0} : options.search_time);
    std::optional<Error> failure;
    if (!listener.problem().empty()) failure = Error{ErrorCode::no_answer, listener.problem()};

    observe::QueryClient asker(options);
    std::set<std::string> seeds(options.seeds.begin(), options.seeds.end());
    if (!options.endpoint.empty()) seeds.insert(options.endpoint);
    for (const std::string& seed : seeds) {
        const Result<> begun = asker.begin(seed, {.reply_to = {}});
        if (begun) continue;
        if (begun.error().code != ErrorCode::no_answer) return begun.error();
        failure = begun.error();
    }

    DiscoveredMembers sightings;
    while (asker.under_way() > 0 || io::read_monotonic() < end) {
        const base::Nanos until = asker.under_way() > 0 ? base::never : end;
        for (const auto& outcome : asker.wait(until, listener.descriptors())) {
            if (outcome.answer) {
                sightings.add(*outcome.answer);
            } else {
                failure = outcome.answer.error();
            }
        }
        for (const auto& heard : listener.collect()) sightings.add(heard);
    }
    std::vector<FoundGroup> found = sightings.groups(options.group);
    if (found.empty() && failure) return *failure;
    return found;
}

}  // namespace quorate
