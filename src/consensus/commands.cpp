#include "consensus/commands.h"

#include "consensus/ordered_bytes.h"

namespace quorate::consensus {

std::uint16_t level_needed_by(const Command& command) {
    const auto* poll = std::get_if<OpenPoll>(&command);
    if (poll != nullptr && !poll->voters.empty()) return level_of_voters;
    if (is_proposal(command)) return level_of_exactly_once;
    const auto* message = std::get_if<OrderedMessage>(&command);
    if (message == nullptr || !message->for_machine) return 0;
    const auto addressed = AddressedCommand::read(message->data.view());
    return addressed && addressed->is_numbered() ? level_of_exactly_once : std::uint16_t{0};
}

Payload encode(const Command& command) {
    const auto* ordered = std::get_if<OrderedMessage>(&command);
    return ordered != nullptr ? to_bytes(*ordered) : encode_by_schema(command);
}

Result<Command> decode(const Payload& bytes) {
    Command command{std::in_place_type<OrderedMessage>};
    if (read_ordered_bytes(bytes, std::get<OrderedMessage>(command))) return command;
    return decode_by_schema(bytes);
}

}  // namespace quorate::consensus
