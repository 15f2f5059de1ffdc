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

Effects StateMachine::apply(std::uint64_t index, const Payload& command, RunTail tail) {
    QUORATE_CHECK(index > applied_, "entries must be applied once, in index order");
    applied_ = index + tail.size();
    Effects effects;
    // Most commands are ordered messages. A Command has room for any kind, and is slow to move.
    if (OrderedMessage message; read_ordered_bytes(command, message)) {
        take(index, message, effects, tail);
        return effects;
    }
    const bool is_change = read_registry_change(command.view(), last_change_);
    if (is_change) take(index, last_change_, effects);
    if (last_change_.parts.size() > 1) last_change_ = {};  // it may occupy megabytes
    if (is_change) return effects;
    Result<Command> decoded = decode_by_schema(command);
    if (!decoded) {
        effects.push_back(Malformed{decoded.error()});
        return effects;
    }
    std::visit([&](auto& value) { take(index, value, effects); }, *decoded);
    return effects;
}

void StateMachine::take(std::uint64_t index, OrderedMessage& message, Effects& effects,
                        RunTail tail) {
    const MemberId from = message.from;
    // Proposed while its sender was in, appended after it was evicted: nobody's message any more.
    if (find_member(from) == nullptr) return;
    const auto command =
        message.for_machine ? AddressedCommand::read(message.data.view()) : std::nullopt;
    if (message.for_machine && (!command || level_ < level_of_machines)) {
        effects.push_back(Malformed{{ErrorCode::bad_argument, "invalid state machine command"}});
        return;
    }
    const std::uint64_t last = message.request + tail.size();
    if (!seen_requests_.apply_range(from, {message.request, index, tail.size() + 1},
                                    std::min(message.settled_below, last))) {
        // Any of the messages may be a duplicate, so each is checked by itself.
        for (; !tail.empty(); ++index, ++message.request) {
            OrderedMessage single = message;
            take(index, single, effects);
            message.data = Payload(tail.pop_front(), message.data.owner());
        }
        if (auto repeated = record_request(
                index, from, {message.request, message.settled_below, message.again})) {
            if (command) repeated->machine = Payload(command->machine, message.data.owner());
            effects.push_back(std::move(*repeated));
            return;
        }
    }
    if (command) return store_commands(index, message, tail, effects);
    effects.push_back(Ordered{index, std::move(message), tail});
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

/// Stores a run of valid commands that are no duplicates.
void StateMachine::store_commands(std::uint64_t index, const OrderedMessage& first, RunTail tail,
                                  Effects& effects) {
    std::string_view data = first.data.view();
    for (std::uint64_t request = first.request;;) {
        const AddressedCommand command = *AddressedCommand::read(data);
        const std::size_t following = tail.size();
        std::optional<Error> error;
        if (command.machine.empty() && level_ >= level_of_machine_versions) {
            close_proposals_for(index, command.command, effects);
            user_machines_.remove(index, command.command);
        } else if (command.is_numbered() && level_ < level_of_exactly_once) {
            error = above_level("submit_once()");
        } else {
            error = user_machines_.add_commands(index, level_, first.from, first.sent_ns, command,
                                                first.provisional, tail);
        }
        if (error) seen_requests_.was_refused(first.from, request);
        const std::size_t count = 1 + following - tail.size();
        effects.emplace_back(CommandStored{first.from, request, index,
                                           Payload(command.machine, first.data.owner()),
                                           std::move(error), PollId{}, count});
        if (tail.empty()) return;
        data = tail.pop_front();
        request += count;
        index += count;
    }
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
