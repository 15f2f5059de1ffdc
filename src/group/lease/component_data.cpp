#include "group/lease/component_data.h"

#include <algorithm>

#include "support/hand_over_text.h"

namespace quorate::group {

bool ComponentData::needs_takeover() const {
    return group_.leads() && context_.life.is_joined() && taken_over_ != term() &&
           group_.raft->is_up_to_date();
}

void ComponentData::take_over() {
    taken_over_ = term();
    io::LeaseSignals& signals = mailbox_.lease_signals();
    signals.offer.open(group_.term());
    signals.awaits_component = true;
    // A replica that is created later starts from the published machines, and needs no entry.
    set_to_latest(needed_);
    // A change of the registry wakes only a component that watches it.
    if (signals.registry_seen < needed_.registry) mailbox_.wake_component();
}

void ComponentData::set_to_latest(Position& position) {
    position.registry = mailbox_.lease_signals().registry_published;
    position.commands.clear();
    for (const io::LocalReplica& replica : mailbox_.replicas())
        position.commands.emplace_back(replica.signals.get(), commands_end(replica));
}

std::uint64_t ComponentData::commands_end(const io::LocalReplica& replica) const {
    if (!group_.machine) return 0;
    const auto* machine = group_.machine->user_machines().find(replica.name);
    return machine != nullptr ? machine->commands.end() : 0;
}

bool ComponentData::is_behind(const io::LocalReplica& replica, const Position& position) const {
    if (!replica.required_for_lease || replica.closed) return false;
    return std::ranges::any_of(position.commands, [&](const auto& entry) {
        // The offsets begin again in a new incarnation, and after the machine's removal.
        return entry.first == replica.signals.get() &&
               replica.signals->applied < std::min(entry.second, commands_end(replica));
    });
}

bool ComponentData::take_progress() {
    // Without a leader, no component can make its data current.
    if (!is_current_ && group_.leader()) return false;
    const auto lags = [this](const io::LocalReplica& each) { return is_behind(each, sampled_); };
    if (mailbox_.lease_signals().registry_seen < sampled_.registry ||
        std::ranges::any_of(mailbox_.replicas(), lags)) {
        return false;
    }
    set_to_latest(sampled_);
    is_probing_ = false;
    return true;
}

void ComponentData::probe() {
    mailbox_.lease_signals().awaits_component = is_probing_ = true;
    mailbox_.wake_component();
}

void ComponentData::update(std::uint64_t synced, const io::MirrorsState& mirrors) {
    io::LeaseSignals& signals = mailbox_.lease_signals();
    is_ready_ = is_current_ = awaits_only_new_data_ = true;
    has_fault_ = false;
    bool lacks_writes =
        signals.registry_seen < needed_.registry || (needed_.registry != 0 && signals.views_wait);
    if (lacks_writes) note(true, "copy of the registry", {}, {});
    for (const io::LocalReplica& replica : mailbox_.replicas()) {
        if (!replica.required_for_lease || replica.closed) continue;
        const bool is_ready = replica.ready && replica.member == context_.self;
        const bool lacks_commands = is_behind(replica, needed_);
        lacks_writes |= lacks_commands;
        if (!is_ready || lacks_commands || synced == 0 || replica.current_in != synced)
            note(is_ready, "replica", replica.name, replica.problem);
        // Only `ready` makes the component itself hide the lease.
        if (replica.ready && !is_ready) awaits_only_new_data_ = false;
    }
    if (mirrors.awaited != nullptr) {
        note(mirrors.are_ready, "mirror", mirrors.awaited->name,
             mirrors.is_too_small ? "the newest block exceeds its capacity" : "");
    }
    if (!lacks_writes || !has_taken_over()) {
        needed_.registry = 0;
        needed_.commands.clear();
        if (!is_probing_ && signals.awaits_component) signals.awaits_component = false;
    }
    awaited_since_ =
        is_current_ || !group_.leads() ? base::never : std::min(awaited_since_, context_.now());
}

void ComponentData::note(bool is_ready, const char* kind, const std::string& name,
                         const std::string& problem) {
    const bool is_first = std::exchange(is_current_, false);
    is_ready_ &= is_ready;
    const bool is_faulty = !is_ready && !problem.empty();
    awaits_only_new_data_ &= !is_ready && !is_faulty;
    if (!is_first && (has_fault_ || !is_faulty)) return;
    has_fault_ = is_faulty;
    awaited_.kind = kind;
    awaited_.name = name;
    awaited_.problem = problem;
}

bool ComponentData::declines() const {
    if (!group_.leads()) return !is_ready_;
    return has_fault_ && awaited_since_ <= context_.now() - context_.timing().election_min;
}

std::string ComponentData::obstacle() const {
    const bool lasts = awaited_since_ <= context_.now() - context_.timing().election_max;
    if (!has_fault_ && !lasts) return {};
    return std::string("for this member's ") + awaited_.kind +
           (awaited_.name.empty() ? "" : " \"" + awaited_.name + "\"") + support::awaits_data +
           (has_fault_ ? awaited_.problem : "check that the component dispatches");
}

}  // namespace quorate::group
