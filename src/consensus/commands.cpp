#include "consensus/commands.h"

#include "consensus/command_fields.h"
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
    return has_ordered_bytes && ordered != nullptr ? to_bytes(*ordered) : encode_by_schema(command);
}

Payload encode_by_schema(const Command& command) {
    FlatBuilder message(1 + record_words<schema_log::Command>(command));
    write_record(message.initRoot<schema_log::Command>(), command);
    return message.finish();
}

Result<Command> decode(const Payload& bytes) {
    Command command{std::in_place_type<OrderedMessage>};
    if (has_ordered_bytes && read_ordered_bytes(bytes, std::get<OrderedMessage>(command))) {
        return command;
    }
    return decode_by_schema(bytes);
}

Result<Command> decode_by_schema(const Payload& bytes) {
    try {
        const Payload aligned = align(bytes);
        FlatReader message(aligned.view());
        Command command;
        read_record(message.root<schema_log::Command>(), aligned.owner(), command);
        return command;
    } catch (const Invalid& invalid) {
        return Error{ErrorCode::bad_argument,
                     std::string("cannot decode the log entry: ") + invalid.what};
    } catch (const kj::Exception&) {
        return Error{ErrorCode::bad_argument,
                     "cannot decode the log entry: malformed Cap'n Proto message"};
    }
}

}  // namespace quorate::consensus
