// Defines the inputs that a member collects between two iterations of its loop.
#pragma once

#include <cstddef>
#include <vector>

#include "io/log_store.h"
#include "io/mailbox.h"
#include "io/transport.h"

namespace quorate::io {

/// The maximum number of network events, and of requests, that a worker passes to one loop
/// iteration. The bound keeps a flood from delaying the timers.
inline constexpr std::size_t max_inputs_per_turn = 1024;

/// The loop processes these fields in declaration order.
struct Inputs {
    std::vector<Written> written;         ///< results of disk writes
    std::vector<TransportEvent> arrived;  ///< network events
    std::vector<Command> commands;        ///< component requests and timed action wake-ups
    std::vector<ClientRequests> clients;  ///< requests of the clients that this member serves

    bool empty() const {
        return written.empty() && arrived.empty() && commands.empty() && clients.empty();
    }
    void clear() {
        written.clear();
        arrived.clear();
        commands.clear();
        clients.clear();
    }
};

}  // namespace quorate::io
