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

/// The maximum size of a run's encoding, with its table of offsets. Its whole buffer stays allocated while the component
/// retains one of its messages.
inline constexpr std::size_t max_run_bytes = 32'000;

/// Returns whether the single request `next` can join `run`.
inline bool continues(const SendOrdered& run, const SendOrdered& next) {
    const std::size_t bytes = consensus::ordered_size(run.data.size()) + run.following_bytes +
                              consensus::ordered_size(next.data.size()) +
                              (run.following.size() + 2) * base::PayloadList::start_bytes;
    return next.request == run.end() && bytes <= max_run_bytes && !run.start && !next.start &&
           next.as_leader == run.as_leader && next.for_machine == run.for_machine &&
           (!run.for_machine ||
            consensus::AddressedCommand::share_machine(run.data.view(), next.data.view()));
}

/// The loop processes these fields in declaration order.
struct Inputs {
    std::vector<Written> written;         ///< results of disk writes
    std::vector<TransportEvent> arrived;  ///< network events
    std::vector<Command> commands;        ///< component requests and timed action wake-ups
    std::vector<ClientRequests> clients;  ///< requests of the clients that this member serves

    /// Appends `command`, or adds it to the run of ordered messages at the end of `commands`.
    void add(Command&& command) {
        auto* const next = std::get_if<SendOrdered>(&command);
        auto* const run = commands.empty() ? nullptr : std::get_if<SendOrdered>(&commands.back());
        if (next == nullptr || run == nullptr || !continues(*run, *next)) {
            commands.push_back(std::move(command));
            return;
        }
        run->following_bytes += consensus::ordered_size(next->data.size());
        run->following.push_back(std::move(next->data));
    }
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
