#include "standby/program_status.h"

#include <algorithm>

#include "standby/json.h"

namespace quorate::standby {

namespace {

/// The names of OrderStorage::Kind. With a component's longest reason, the property has only about
/// 70 bytes left for the storage and the name.
constexpr std::array<std::string_view, 5> storage_names{"", "none", "file", "failed", "log"};

/// Returns the leader if it runs no program and may hold the lease, or else null.
const MemberInfo* find_lease_holder_without_program(const GroupStatus& group) {
    const auto leader = std::ranges::find(group.members, group.leader, &MemberInfo::id);
    const bool is_found = leader != group.members.end() && leader->alive &&
                          !is_tie_breaker(*leader) && !published_program(*leader);
    return is_found ? &*leader : nullptr;
}

/// Sets the problem of a group in which no program is active.
void explain_outage(const GroupStatus& group, Assessment& assessment) {
    assessment.problem = "no program is active";
    if (!group.quorum) {
        assessment.problem += ": there is no quorum";
        for (const MemberInfo& member : group.members) {
            const FenceStatus fence = published_fence(member);
            if (member.id == group.id && !fence.problem.empty())
                assessment.problem += "; fence: " + describe(fence);
        }
        return;
    }
    const MemberInfo* holder = find_lease_holder_without_program(group);
    if (holder == nullptr || assessment.ready.empty() || group.pair) return;
    assessment.needs_tie_breaker = true;
    assessment.problem += ": " + holder->name + " holds the lease without a program, although " +
                          assessment.ready.front() + " is ready. Start " + holder->name +
                          " with the option tie_breaker";
}

}  // namespace

std::string_view to_string(Redundancy redundancy) {
    constexpr std::array names{"good", "degraded", "down"};
    return names.at(static_cast<std::size_t>(redundancy));
}

std::string encode(const ProgramStatus& program) {
    Json json{{"state", to_string(program.state)}};
    if (program.restarts > 0) json["restarts"] = program.restarts;
    if (!program.last_exit.empty()) json["last_exit"] = program.last_exit;
    if (!program.reason.empty()) json["reason"] = program.reason;
    const auto delay = std::chrono::duration_cast<std::chrono::milliseconds>(program.preempt_after);
    if (delay.count() > 0) json["preempt_after_ms"] = delay.count();
    if (program.expects_standby) json["expects_standby"] = true;
    if (program.has_temporary_name) json["temporary_name"] = true;
    if (program.storage.kind != OrderStorage::Kind::unknown)
        json["store"] = storage_names.at(static_cast<std::size_t>(program.storage.kind));
    if (program.storage.stamp != 0) json["stored"] = program.storage.stamp;
    if (program.storage.error != 0) json["errno"] = program.storage.error;
    if (program.priority && program.state == ProgramState::ready)
        json["priority"] = *program.priority;
    return serialize(json);
}

std::optional<ProgramStatus> published_program(const MemberInfo& member) {
    const auto property = std::ranges::find(member.properties, program_property, &Property::name);
    if (property == member.properties.end()) return std::nullopt;
    const Json json = parse_object(property->value);
    const auto name = field_or<std::string>(json, "state", "");
    ProgramStatus program;
    for (const ProgramState state : program_states) {
        if (to_string(state) == name) program.state = state;
    }
    program.restarts = field_or<std::uint64_t>(json, "restarts", 0);
    program.last_exit = field_or<std::string>(json, "last_exit", "");
    program.reason = field_or<std::string>(json, "reason", "");
    const std::chrono::milliseconds delay(field_or<std::int64_t>(json, "preempt_after_ms", 0));
    program.preempt_after = std::clamp<std::chrono::milliseconds>(delay, {}, std::chrono::years(1));
    program.expects_standby = field_or(json, "expects_standby", false);
    program.has_temporary_name = field_or(json, "temporary_name", false);
    const auto* kind = std::ranges::find(storage_names, field_or<std::string>(json, "store", ""));
    if (kind != storage_names.end())
        program.storage.kind = static_cast<OrderStorage::Kind>(kind - storage_names.begin());
    program.storage.stamp = field_or<std::int64_t>(json, "stored", 0);
    program.storage.error = field_or(json, "errno", 0);
    if (const auto priority = field_or<std::int64_t>(json, "priority", -1); priority >= 0)
        program.priority = static_cast<std::uint8_t>(std::min<std::int64_t>(priority, 255));
    program.fence = published_fence(member);
    return program;
}

std::optional<ProgramStatus> program_of(const MemberInfo& member, const GroupStatus& group) {
    std::optional<ProgramStatus> program = published_program(member);
    if (!program || program->state == ProgramState::maintenance) return program;
    const bool leads = group.quorum && group.leader == member.id;
    // A new leader has not confirmed its quorum yet.
    const bool is_cut_off = !group.quorum && group.state != State::leader;
    if (!member.alive) {
        program->state = ProgramState::failed;
        program->reason = "the member does not respond";
    } else if (program->state == ProgramState::active && !leads) {
        program->state = ProgramState::starting;
        program->reason = "the member has lost the lease";
    } else if (program->state == ProgramState::ready && (!member.voter || is_cut_off)) {
        program->state = ProgramState::starting;
        program->reason = is_cut_off ? "there is no quorum" : "the member is not a voter";
    }
    return program;
}

bool is_tie_breaker(const MemberInfo& member) {
    return std::ranges::count(member.properties, support::tie_breaker_property, &Property::name) >
           0;
}

std::string details_of(const ProgramStatus& program) {
    std::string text = program.reason.empty() ? "" : " (" + program.reason + ')';
    if (program.restarts > 0) {
        text += ", " + std::to_string(program.restarts) +
                (program.restarts == 1 ? " restart" : " restarts");
    }
    if (!program.last_exit.empty()) text += ", last exit: " + program.last_exit;
    if (const std::string fence = describe(program.fence); !fence.empty())
        text += ", fence: " + fence;
    return text;
}

bool seems_to_have_one_program(const GroupStatus& group) {
    std::size_t present = 0;
    std::ptrdiff_t programs = 0;
    for (const MemberInfo& member : group.members) {
        if (member.role != Role::observer) ++present;
        programs += std::ranges::count(member.properties, program_property, &Property::name);
    }
    return present >= group.size && programs <= 1;
}

std::string find_hidden_fault(const GroupStatus& group) {
    std::vector<std::string_view> names;
    for (const MemberInfo& member : group.members) {
        if (member.role == Role::observer || !member.alive) continue;
        if (member.voter && member.disk_stalled)
            return "the disk of " + member.name + " is stalled";
        names.emplace_back(member.name);
    }
    std::ranges::sort(names);
    const auto twin = std::ranges::adjacent_find(names);
    if (twin == names.end()) return {};
    return "two members have the same name, " + std::string(*twin) +
           ", so orders and fences cannot tell them apart";
}

std::optional<Assessment> assess(const GroupStatus& group) {
    Assessment result;
    bool has_program = false;
    bool expects_standby = !seems_to_have_one_program(group);
    for (const MemberInfo& member : group.members) {
        const std::optional<ProgramStatus> program = program_of(member, group);
        if (!program) continue;
        has_program = true;
        expects_standby |= program->expects_standby;
        if (program->state == ProgramState::active) result.active = member.name;
        if (program->state == ProgramState::ready) result.ready.push_back(member.name);
    }
    if (!has_program) return std::nullopt;
    if (result.active.empty()) {
        explain_outage(group, result);
        return result;
    }
    const std::optional<Assessment> pair = assess_pair(group);
    if (!group.other_leader.empty()) {
        result.problem = "another group with this name has a leader: " + group.other_leader;
    } else if (std::string fault = find_hidden_fault(group); !fault.empty()) {
        result.problem = std::move(fault);
    } else if (pair && pair->redundancy == Redundancy::degraded) {
        result.problem = "no standby is ready: " + pair->problem;
    } else if (expects_standby && result.ready.empty()) {
        result.problem = "no standby is ready";
    } else if (expects_standby && group.size > 2 && group.may_fail == 0) {
        result.problem = "the group would lose its quorum with the next member that fails";
    }
    result.redundancy = result.problem.empty() ? Redundancy::good : Redundancy::degraded;
    return result;
}

std::optional<Assessment> assess_pair(const GroupStatus& group) {
    if (!group.pair) return std::nullopt;
    const auto is_live_voter = [](const MemberInfo& member) {
        return member.voter && member.alive;
    };
    const auto voters = std::ranges::count_if(group.members, is_live_voter);
    Assessment result;
    if (!group.quorum || voters == 0) {
        result.problem = "there is no quorum";
    } else if (voters == 1) {
        result.redundancy = Redundancy::degraded;
        result.problem = std::ranges::find_if(group.members, is_live_voter)->name +
                         " runs alone, so writes are stored on one machine";
    } else {
        result.problem = find_hidden_fault(group);
        result.redundancy = result.problem.empty() ? Redundancy::good : Redundancy::degraded;
    }
    return result;
}

}  // namespace quorate::standby
