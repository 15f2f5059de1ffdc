#include "consensus/state_machine.h"

#include <algorithm>
#include <chrono>

#include "base/check.h"
#include "base/voters.h"
#include "consensus/epochs.h"
#include "consensus/ordered_bytes.h"

namespace quorate::consensus {

std::uint64_t epoch_after(std::uint64_t highest, base::Nanos realtime) {
    const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(realtime).count();
    const auto now = static_cast<std::uint64_t>(std::max<std::int64_t>(seconds, 0));
    const std::uint64_t next = highest == last_early_epoch ? 2 * highest + 1 : highest + 1;
    // Use the date only if that raises the change numbers too. A date after 2017 does not if
    // `highest` stems from a clock that showed, say, 2000. An epoch that covers both would lie in
    // the future, and a later founding that knows no epoch would then fall below it.
    return std::min(covering_epoch(next, now) == now ? now : next, max_epoch);
}

StateMachine::StateMachine(Founding founding)
    : founding_(std::move(founding)),
      roster_(founding_.roster),
      level_(std::min(level_of_all(), founding_level)) {
    founding_.spec.max_voters = base::exchanged_max_voters(spec());  // as a snapshot stores it
    if (founding_.all_vote && spec().size > base::max_explicit_voters)
        level_ = std::max(level_, level_of_fleets);
    if (spec().pair || std::ranges::any_of(roster_, is_tie_breaker)) level_ = level_of_pairs;
    for (const MemberRecord& member : roster_) begin_session(member.id);
}

Effects StateMachine::apply(std::uint64_t index, const Payload& command) {
    QUORATE_CHECK(index > applied_, "entries must be applied once, in index order");
    applied_ = index;
    Effects effects;
    // Most commands are ordered messages. A Command has room for any kind, and is slow to move.
    if (OrderedMessage message; has_ordered_bytes && read_ordered_bytes(command, message)) {
        take(index, message, effects);
        return effects;
    }
    Result<Command> decoded = decode_by_schema(command);
    if (!decoded) {
        effects.push_back(Malformed{decoded.error()});
        return effects;
    }
    std::visit([&](auto& value) { take(index, value, effects); }, *decoded);
    return effects;
}

bool StateMachine::apply_run(const OrderedRun& run) {
    QUORATE_CHECK(run.first_index > applied_, "runs must be applied once, in index order");
    const OrderedMessage& first = run.messages.front();
    if (find_member(first.from) == nullptr ||
        !seen_requests_.apply_range(
            first.from, {first.request, run.first_index, run.messages.size()}, run.settled_below))
        return false;
    applied_ = run.first_index + run.messages.size() - 1;
    return true;
}

void StateMachine::take(std::uint64_t index, OrderedMessage& command, Effects& effects) {
    // Proposed while its sender was in, appended after it was evicted: nobody's message any more.
    if (find_member(command.from) == nullptr) return;
    if (command.for_machine) return store_command(index, command, effects);
    const auto before = seen_requests_.apply(
        command.from, {command.request, command.settled_below, command.again}, index);
    if (before) {
        effects.push_back(Repeated{command.from, command.request, *before, command.again});
        return;
    }
    seen_requests_.bound(max_roster, [this](MemberId id) { return find_member(id) != nullptr; });
    effects.push_back(Ordered{index, std::move(command)});
}

std::optional<Repeated> StateMachine::record_request(std::uint64_t index, MemberId from,
                                                     const SeenRequests::Request& request) {
    if (const auto before = seen_requests_.apply(from, request, index)) {
        return Repeated{from, request.serial, *before & ~SeenRequests::refused, request.again,
                        (*before & SeenRequests::refused) != 0};
    }
    seen_requests_.bound(max_roster, [this](MemberId id) { return find_member(id) != nullptr; });
    return std::nullopt;
}

void StateMachine::store_command(std::uint64_t index, const OrderedMessage& message,
                                 Effects& effects) {
    const auto command = AddressedCommand::read(message.data.view());
    if (!command || level_ < level_of_machines) {
        effects.push_back(Malformed{{ErrorCode::bad_argument, "invalid state machine command"}});
        return;
    }
    Payload name(command->machine, message.data.owner());
    if (auto repeated = record_request(index, message.from,
                                       {message.request, message.settled_below, message.again})) {
        repeated->machine = std::move(name);
        effects.push_back(std::move(*repeated));
        return;
    }
    std::optional<Error> error;
    if (command->machine.empty() && level_ >= level_of_machine_versions) {
        close_proposals_for(index, command->command, effects);
        user_machines_.remove(index, command->command);
    } else if (command->is_numbered() && level_ < level_of_exactly_once) {
        error = above_level("submit_once()");
    } else {
        error = user_machines_.add_command(index, level_, message.from, message.sent_ns, *command,
                                           message.provisional);
    }
    if (error) seen_requests_.was_refused(message.from, message.request);
    effects.push_back(
        CommandStored{message.from, message.request, index, std::move(name), std::move(error)});
}

void StateMachine::take(std::uint64_t index, const ControlMachine& command, Effects& /*effects*/) {
    if (level_ < level_of_machines || find_member(command.from) == nullptr) return;
    user_machines_.control(index, level_, command,
                           spec().size - std::min(spec().size, witnesses()));
}

void StateMachine::take(std::uint64_t index, const RaiseEpoch& command, Effects& effects) {
    take(index, RaiseLevel{level_of_fleets}, effects);
    if (level_ >= level_of_fleets && command.epoch <= max_epoch)
        raised_epoch_ = std::max(raised_epoch_, command.epoch);
}

void StateMachine::take_user_machines(UserMachines machines, std::uint16_t former_level) {
    if (machines.all().empty()) return;
    user_machines_ = std::move(machines);
    level_ = std::max(level_, level_of_machines);
    // The commands and snapshots may then have a format that lower levels lack.
    if (former_level >= level_of_exactly_once) level_ = std::max(level_, former_level);
}

}  // namespace quorate::consensus
