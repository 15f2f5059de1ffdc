// Restores a StateMachine from an untrusted snapshot that arrives in pieces of any size. Each item
// is decoded as soon as its last byte arrives, so the work is spread over the pieces. The leading
// metadata section (roster, polls and so on) is a single item, and is decoded all at once.
//
//   StateParser parser;
//   while (…) if (!parser.add(next_piece())) return refuse();
//   std::optional<StateMachine> machine = parser.take();
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "consensus/state_machine.h"
#include "registry/image.h"

namespace quorate::consensus {

class StateParser {
public:
    /// `metadata` ignores everything after the metadata section, and so needs little memory.
    enum class Scope : std::uint8_t { metadata, all };
    StateParser() = default;
    explicit StateParser(Scope scope) : scope_(scope) {}

    /// Parses the next piece. Returns false if the snapshot is invalid, after which add() must not
    /// be called again.
    bool add(std::string_view piece);
    /// Returns the restored state machine, or nullopt if the snapshot is incomplete or invalid. A
    /// snapshot counts as complete if it omits the whole client section or the whole registry tree,
    /// as a witness's snapshot does.
    std::optional<StateMachine> take();

private:
    Scope scope_ = Scope::all;
    /// The bytes received so far of the incomplete item: the metadata section, the topic of a poll
    /// or action, or a client record.
    std::string beginning_;
    /// The state machine, once the metadata section has been decoded. take() adds its registry.
    std::optional<StateMachine> machine_;
    StateMachine::BehindBeginning to_come_;
    std::size_t topics_there_ = 0;
    bool has_clients_ = false;
    registry::ImageReader tree_;
    bool has_tree_ = false;
};

}  // namespace quorate::consensus
