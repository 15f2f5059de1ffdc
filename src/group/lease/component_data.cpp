#include "group/lease/component_data.h"

#include <algorithm>

#include "group/lease/component_watch.h"

namespace quorate::group {

bool ComponentData::needs_takeover() const {
    return group_.leads() && context_.life.is_joined() && taken_over_ != term() &&
           group_.raft->is_up_to_date();
}

void ComponentData::take_over() {
    taken_over_ = term();
    io::LeaseSignals& signals = mailbox_.lease_signals();
    signals.awaits_component = true;
    registry_needed_ = signals.registry_published;
    // A change of the registry wakes only a component that watches it.
    if (signals.registry_seen < registry_needed_) mailbox_.wake_component();
    // A replica that is created later starts from the published machines, and needs no entry.
    commands_needed_.clear();
    for (const io::LocalReplica& replica : mailbox_.replicas()) {
        if (const auto* machine = group_.machine->user_machines().find(replica.name))
            commands_needed_.emplace_back(replica.name, machine->commands.end());
    }
}

bool ComponentData::lacks_takeover(const io::LocalReplica& replica) const {
    return std::ranges::any_of(commands_needed_, [&](const auto& needed) {
        return needed.first == replica.name && replica.signals->applied < needed.second;
    });
}

void ComponentData::update(std::uint64_t synced, const io::MirrorsState& mirrors) {
    io::LeaseSignals& signals = mailbox_.lease_signals();
    // Offsets are comparable only within an incarnation.
    if (taken_over_.first != group_.incarnation()) commands_needed_.clear();
    is_ready_ = is_current_ = true;
    has_fault_ = false;
    bool is_behind = signals.registry_seen < registry_needed_;
    if (is_behind) note(true, "copy of the registry", {}, {});
    for (const io::LocalReplica& replica : mailbox_.replicas()) {
        if (!replica.required_for_lease || replica.closed) continue;
        const bool is_ready = replica.ready && replica.member == context_.self;
        const bool lacks_commands = lacks_takeover(replica);
        is_behind |= lacks_commands;
        if (!is_ready || lacks_commands || synced == 0 || replica.current_in != synced)
            note(is_ready, "replica", replica.name, replica.problem);
    }
    if (mirrors.awaited != nullptr) {
        note(mirrors.are_ready, "mirror", mirrors.awaited->name,
             mirrors.is_too_small ? "the newest block exceeds its capacity" : "");
    }
    if (!is_behind && signals.awaits_component) {
        signals.awaits_component = false;
        registry_needed_ = 0;
        commands_needed_.clear();
    }
    // A member that has lost leadership for its data declines until that is current.
    const bool is_overdue = awaited_since_ <= context_.now() - hung_after;
    if (is_current_ || (!group_.leads() && !is_overdue)) {
        awaited_since_ = base::never;
    } else {
        awaited_since_ = std::min(awaited_since_, context_.now());
    }
}

void ComponentData::note(bool is_ready, const char* kind, const std::string& name,
                         const std::string& problem) {
    const bool is_first = std::exchange(is_current_, false);
    is_ready_ &= is_ready;
    const bool is_faulty = !is_ready && !problem.empty();
    if (!is_first && (has_fault_ || !is_faulty)) return;
    has_fault_ = is_faulty;
    awaited_.kind = kind;
    awaited_.name = name;
    awaited_.problem = problem;
}

bool ComponentData::declines() const {
    const Nanos timeout = has_fault_ ? context_.timing().election_min : hung_after;
    return (!is_ready_ && !group_.leads()) || awaited_since_ <= context_.now() - timeout;
}

std::string ComponentData::obstacle() const {
    const bool lasts = awaited_since_ <= context_.now() - context_.timing().election_max;
    if (!has_fault_ && !lasts) return {};
    return std::string("for this member's ") + awaited_.kind +
           (awaited_.name.empty() ? "" : " \"" + awaited_.name + "\"") +
           " to become current, which it needs for the lease: " +
           (has_fault_ ? awaited_.problem : "check that the component dispatches");
}

}  // namespace quorate::group
