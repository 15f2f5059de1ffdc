// Restores a StateMachine from an untrusted snapshot that arrives in pieces of any size. The cost
// of adding a piece depends only on its size. The exception is the piece that completes the leading
// metadata section, which is then decoded all at once.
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
    /// Parses the next piece. Returns false if the snapshot is invalid; do not call add() again
    /// then.
    bool add(std::string_view piece);
    /// Returns the restored state machine, or nullopt if the snapshot is incomplete or invalid.
    std::optional<StateMachine> take();

private:
    /// The received bytes of the current item: the metadata section, a topic or a client record.
    std::string beginning_;
    /// The state machine, without its registry until take().
    std::optional<StateMachine> machine_;
    StateMachine::BehindBeginning to_come_;
    std::size_t topics_there_ = 0;
    bool has_clients_ = false;
    registry::ImageReader tree_;
    bool has_tree_ = false;
};

}  // namespace quorate::consensus
