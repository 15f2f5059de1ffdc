#include "group/log/log_forecast.h"

#include <algorithm>

#include "base/variants.h"
#include "raft/quorum.h"

namespace quorate::group {

namespace {

bool may_change_attendance(const consensus::Command& command) {
    return consensus::is_of_the_roster(command) ||
           base::is_one_of<consensus::SetProperties, consensus::Resize, consensus::FinishResize,
                           consensus::RaiseLevel, consensus::RaiseEpoch>(command);
}

}  // namespace

void LogForecast::appended(raft::Index index, const consensus::Command& command) {
    if (const auto* raise = std::get_if<consensus::RaiseLevel>(&command))
        known_.level = std::max(known_.level, raise->level);
    if (may_change_attendance(command)) {
        known_.last_change = index;
        known_.after_last_change.reset();
    }
    const auto* message = std::get_if<consensus::OrderedMessage>(&command);
    if (message == nullptr || !message->for_machine) return;
    const auto removal = consensus::AddressedCommand::read(message->data.view());
    if (!removal || !removal->machine.empty()) return;
    std::erase_if(known_.removals,
                  [this](const auto& each) { return each.second <= group_.machine->applied(); });
    known_.removals[std::string(removal->command)] = index;
}

void LogForecast::follow_term() {
    if (known_.term == group_.term()) return;
    known_ = {.term = group_.term()};
    for (const auto kind : {raft::EntryKind::command, raft::EntryKind::application})
        group_.scan_unapplied(kind, std::bind_front(&LogForecast::appended, this));
}

std::uint16_t LogForecast::level() {
    follow_term();
    return std::max(known_.level, group_.machine->level());
}

raft::Index LogForecast::last_removal_of(std::string_view machine) {
    follow_term();
    const auto found = known_.removals.find(machine);
    if (found == known_.removals.end()) return 0;
    return found->second > group_.machine->applied() ? found->second : 0;
}

consensus::Attendance LogForecast::attendance() {
    follow_term();
    const bool will_change = known_.last_change > group_.machine->applied();
    if (will_change && !known_.after_last_change) known_.after_last_change = replay_changes();
    consensus::Attendance result =
        will_change ? *known_.after_last_change : group_.machine->attendance();
    // The leader of a pair that continues alone counts no member as absent.
    const auto is_leader = [this](MemberId id) { return id == group_.leader(); };
    if (group_.machine->spec().pair && raft::is_quorum(group_.raft->configuration(), is_leader))
        result.absent = 0;
    return result;
}

/// Applies the changes to a copy of the state machine, because that may reject some of them.
consensus::Attendance LogForecast::replay_changes() const {
    consensus::StateMachine copy = *group_.machine;
    copy.forget_registry();  // Otherwise a Leave would report deleted nodes to the watchers.
    const auto replay = [&](raft::Index index, const consensus::Command& command) {
        if (may_change_attendance(command))
            (void)copy.apply(index, group_.raft->log().at(index).data);
    };
    group_.scan_unapplied(raft::EntryKind::command, replay, 0, known_.last_change);
    return copy.attendance();
}

}  // namespace quorate::group
