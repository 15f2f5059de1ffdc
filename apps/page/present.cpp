#include "apps/page/present.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "apps/common/budget_output.h"
#include "apps/common/clock_output.h"
#include "apps/common/machine_output.h"
#include "apps/common/path_output.h"
#include "apps/common/transfer_output.h"
#include "apps/common/verdict.h"
#include "apps/page/programs.h"
#include "apps/page/text.h"
#include "support/reserved_properties.h"

namespace quorate::apps::page {

namespace {

/// The page shows the leader's lease state only if the leader's response is at most this old. A
/// lease is short, so an older response does not show whether the leader still holds it.
constexpr Duration lease_is_known = std::chrono::milliseconds(500);
constexpr std::size_t max_message_length = 400;
/// A path briefly appears to be down whenever a process stalls, so a fault must last this long.
constexpr std::int64_t lasting_fault_ms = 1500;

// The findings that no single member's status can show.
constexpr health::Kind no_response{
    "no_response", "", "Check that the members are running and not stalled, and then the network",
    "No member responds", true};
constexpr health::Kind split_group{"split", "", "Reconnect the two sides, or stop one of them",
                                   "Split brain", true};
constexpr health::Kind member_apart{"member_apart", "", "Run `quorate status` on that member"};
constexpr health::Kind member_unreachable{"member_unreachable", "",
                                          "Check that process, and the network to its host"};

Json describe_member(const Roster::Entry& entry, const char* condition, bool leads,
                     bool hides_data) {
    const MemberInfo& member = entry.member;
    Json properties = Json::array();
    for (const Property& each : member.properties) {
        if (hides_data && each.name != support::tie_breaker_property &&
            each.name != support::program_property && each.name != support::fence_property)
            continue;
        properties.push_back({{"name", as_text(each.name)}, {"value", as_text(each.value)}});
    }
    return {{"id", member.id.hex()},
            {"name", as_text(member.name)},
            {"endpoint", as_text(member.endpoint)},
            {"role", to_string(member.role)},
            {"voter", member.voter},
            {"leader", leads},
            {"condition", condition},
            {"gone_ms", entry.lost_ms ? Json(*entry.lost_ms) : Json()},
            {"properties", std::move(properties)}};
}

/// Returns the fields `paths` and `paths_left_out`, given one sample per member.
Json describe_paths(const std::vector<const StatusSample*>& members) {
    constexpr std::size_t max_rows = 100;
    std::vector<std::pair<const InspectedStatus*, const PathStatus*>> rows;
    for (const StatusSample* member : members) {
        for (const PathStatus& path : member->response->paths)
            rows.emplace_back(member->response.get(), &path);
    }
    std::ranges::sort(rows, {}, [](const auto& row) {
        return std::tuple(!health::is_faulty(*row.second),
                          std::tie(row.first->name, row.second->name, row.second->endpoint));
    });
    Json table = Json::array();
    for (const auto& [from, path] : rows) {
        if (table.size() == max_rows) break;
        table.push_back(describe_path(*path));
        table.back().update({{"name", as_text(path->name)},
                             {"endpoint", as_text(path->endpoint)},
                             {"from", as_text(from->name)},
                             {"faulty", health::is_faulty(*path)}});
    }
    return {{"paths", table}, {"paths_left_out", rows.size() - table.size()}};
}

}  // namespace

/// The status from the member with the most recent state, and the latest responses of all members.
struct Present::View {
    const std::vector<StatusSample>& samples;
    const GroupStatus& status;

    bool is_formed() const { return status.state != State::outside; }
    bool is_coordinated() const { return !is_formed() || static_cast<bool>(status.incarnation); }
    const StatusSample* answer_of(MemberId id) const {
        const auto found = std::ranges::find_if(samples, [id](const StatusSample& each) {
            return each.response && each.response->status.id == id;
        });
        return found == samples.end() ? nullptr : &*found;
    }
    /// Returns one sample of each responding member.
    std::vector<const StatusSample*> responding() const {
        std::vector<const StatusSample*> all;
        std::set<MemberId> seen;
        for (const StatusSample& each : samples) {
            if (each.response && seen.insert(each.response->status.id).second) all.push_back(&each);
        }
        return all;
    }
    /// Returns true if the member with the status `own` runs outside the formed group. That it is
    /// not listed does not suffice, because `own` may be its last response before it left.
    bool is_apart(const GroupStatus& own) const {
        const auto reporter = std::ranges::find(own.members, status.id, &MemberInfo::id);
        const bool is_cut_off = (reporter == own.members.end() || !reporter->alive) &&
                                std::ranges::count(status.members, own.id, &MemberInfo::id) == 0;
        return is_formed() && own.id != status.id && (own.state == State::outside || is_cut_off);
    }
    /// Returns the error from querying `member`, or an empty string if it responded or was not
    /// queried.
    std::string why_no_answer(const MemberInfo& member) const {
        const auto at = std::ranges::find(samples, member.endpoint, &StatusSample::endpoint);
        return at == samples.end() || answer_of(member.id) != nullptr ? "" : at->why_not;
    }
    /// Returns the group's members. If no responding member has joined the group, returns the
    /// responding members instead.
    std::vector<MemberInfo> members() const {
        if (is_formed()) return status.members;
        std::vector<MemberInfo> waiting;
        for (const StatusSample& each : samples) {
            if (!each.response || answer_of(each.response->status.id) != &each) continue;
            waiting.push_back({.id = each.response->status.id,
                               .name = each.response->name,
                               .endpoint = each.response->status.endpoint});
        }
        return waiting;
    }
    /// Returns whether the leader holds its lease, or null if there is no recent response from the
    /// leader.
    Json may_act() const {
        const StatusSample* leader = answer_of(status.leader);
        if (leader == nullptr || leader->age > lease_is_known) return nullptr;
        return leader->response->status.lease;
    }
};

/// Diagnoses the group by `group`, and each other member by its own status.
std::vector<health::Finding> Present::diagnose(const View& view, const InspectedStatus& group,
                                               std::int64_t now_ms) {
    std::vector<health::Finding> findings;
    auto before = std::exchange(faulty_since_ms_, {});
    const auto add = [&](const InspectedStatus& member, health::Background background) {
        const std::int64_t reported_ms =
            now_ms - view.answer_of(member.status.id)->age / std::chrono::milliseconds(1);
        for (health::Finding& finding : health::diagnose(member, background)) {
            if (finding.subject.contains("endpoint")) {
                const auto since = *before.try_emplace(finding.cause, reported_ms).first;
                faulty_since_ms_.insert(since);
                if (reported_ms < since.second + lasting_fault_ms) continue;
            }
            findings.push_back(std::move(finding));
        }
    };
    add(group, {.was_formed = was_formed_, .has_programs = is_standby_});
    for (const StatusSample* sample : view.responding()) {
        const InspectedStatus& peer = *sample->response;
        if (peer.status.id == view.status.id) continue;
        if (peer.status.quorum && peer.status.incarnation != view.status.incarnation) {
            findings.push_back({&split_group, peer.name + " is in a separate group of this name"});
        } else if (view.is_apart(peer.status)) {
            findings.push_back({&member_apart, peer.name + " is running but is not in the group"});
        }
        add(peer, {.is_peer = true});
    }
    for (const MemberInfo& member : view.status.members) {
        const std::string why = as_text(view.why_no_answer(member), max_message_length);
        if (!member.alive || why.empty()) continue;
        findings.push_back(
            {&member_unreachable, member.name + " does not respond to this page's server: " + why});
    }
    return findings;
}

/// Returns how many members the group should have. A leaderless group need not state a size, and
/// its status then shows a default. So it should have as many members as were ever alive at once,
/// or its stated size if it reports that members are missing.
std::uint32_t Present::expected_size(const InspectedStatus& response, bool is_coordinated) {
    if (is_coordinated) return response.status.size;
    // A restarted member is briefly listed twice.
    std::set<std::string_view> names;
    for (const MemberInfo& each : response.status.members) {
        if (each.alive && each.role != Role::observer) names.insert(each.name);
    }
    most_alive_ = std::max(most_alive_, static_cast<std::uint32_t>(names.size()));
    return response.missing > 0 ? std::max(most_alive_, response.status.size) : most_alive_;
}

Json Present::describe(const std::string& group, const std::vector<StatusSample>& samples,
                       const std::vector<health::Finding>& findings, std::int64_t now_ms) {
    const StatusSample* best = best_of(samples);
    // Round the time down to whole seconds, so that the data of an idle group changes only once per
    // second.
    Json now{{"updated_ms", now_ms / 1000 * 1000},
             {"group", as_text(group)},
             {"data_hidden", hides_data_},
             {"live", best != nullptr},
             {"leader", nullptr},
             {"standby", is_standby_ ? describe_standby(std::nullopt) : Json()}};
    std::vector<health::Finding> found;
    Json members = Json::array();
    if (best == nullptr) {
        const std::string why = samples.empty() ? "" : samples.front().why_not;
        const std::string cause = "The group is down or unreachable, so the data below is old";
        if (!why.empty()) {
            found.push_back({&no_response, cause + ": " + as_text(why, max_message_length)});
        } else if (!roster_.members().empty()) {
            found.push_back({&no_response, cause});
        }
        roster_.lose_all(now_ms);
        for (const auto entries : {std::span(roster_.members()), roster_.gone()}) {
            for (const Roster::Entry& each : entries)
                members.push_back(describe_member(each, "unknown", false, hides_data_));
        }
    } else {
        const View view{samples, best->response->status};
        const GroupStatus& status = view.status;
        const auto is_reachable = [&view](const MemberInfo& member) {
            return view.why_no_answer(member).empty();
        };
        const std::uint32_t size = expected_size(*best->response, view.is_coordinated());
        roster_.update(view.members(), size, is_reachable, now_ms);
        std::size_t alive = 0;
        for (const Roster::Entry& entry : roster_.members()) {
            const MemberInfo& each = entry.member;
            alive += each.role != Role::observer && each.alive;
            const bool leads = each.id == status.leader;
            const char* heard = is_reachable(each) ? "well" : "unreachable";
            const char* formed = each.alive ? heard : "silent";
            members.push_back(
                describe_member(entry, view.is_formed() ? formed : "waiting", leads, hides_data_));
            add_program_of(each, status, members.back());
            if (const StatusSample* own = view.answer_of(each.id);
                own != nullptr && own->response->status.clock_offset)
                members.back()["clock"] = readable_clock_offset(own->response->status);
            if (!leads) continue;
            now["leader"] = {
                {"id", each.id.hex()}, {"name", as_text(each.name)}, {"may_act", view.may_act()}};
        }
        was_formed_ |= view.is_formed();
        coordinated_ = view.is_coordinated();
        // A leaderless group need not state a size, so its vacancies alone are no problem.
        const std::size_t missing =
            coordinated_ ? roster_.vacancies()
                         : std::max<std::size_t>(best->response->missing, roster_.gone().size());
        // The page remembers departed members for longer than a restarted member does.
        InspectedStatus merged = *best->response;
        merged.status.size = size;
        if (view.is_formed())
            merged.missing = std::max(merged.missing, static_cast<std::uint32_t>(missing));
        for (const Roster::Entry& each : roster_.gone()) {
            if (std::ranges::count(merged.missing_members, each.member.name,
                                   &MissingMember::name) == 0)
                merged.missing_members.push_back({each.member.name, each.member.endpoint});
            members.push_back(describe_member(each, "gone", false, hides_data_));
            add_program_of(each.member, status, members.back());
        }
        const auto programs = standby::assess(status);
        // The roster shows no program once every controller has left, which is an outage.
        is_standby_ =
            programs || has_switchovers_ || (is_standby_ && (!view.is_formed() || missing > 0));
        const standby::Assessment outage{standby::Redundancy::down, "no program is active", "", {}};
        now["standby"] = is_standby_ ? describe_standby(programs.value_or(outage)) : Json();
        if (std::exchange(paths_second_, now_ms / 1000) != now_ms / 1000)
            paths_ = describe_paths(view.responding());
        now.update(paths_);
        for (const StatusSample* sample : view.responding()) {
            const InspectedStatus* sender = sample->response.get();
            for (const TransferStatus& transfer : sender->transfers) {
                Json row = describe_transfer(transfer);
                row.update({{"name", as_text(transfer.name)}, {"from", as_text(sender->name)}});
                now["transfers"].push_back(std::move(row));
            }
        }
        if (const StatusSample* holder = best_of(samples, true)) {
            merged.machines = holder->response->machines;
            merged.budgets = holder->response->budgets;
            last_data_ = {{"machines", describe_machines(merged.machines)},
                          {"budgets", describe_budgets(merged)}};
        }
        found = diagnose(view, merged, now_ms);
        now.update({{"term", status.term},
                    {"epoch", status.epoch},
                    {"quorum", status.quorum},
                    {"size", size},
                    {"alive", alive},
                    {"short", coordinated_ ? alive < status.size : missing > 0},
                    {"may_fail", status.may_fail}});
    }
    now["coordinated"] = coordinated_;
    now.update(last_data_);
    const bool is_looking = best == nullptr && found.empty();
    found.insert(found.end(), findings.begin(), findings.end());
    now.update(describe_verdict(std::move(found)));
    if (is_looking) now.update({{"health", "unknown"}, {"headline", "Looking for the group"}});
    now["members"] = std::move(members);
    return now;
}

}  // namespace quorate::apps::page
