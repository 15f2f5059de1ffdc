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

/// The maximum size of a run's encoding, with its table of offsets. Its whole buffer stays
/// allocated while the component retains one of its messages. A leader drops a longer run.
inline constexpr std::size_t max_run_bytes = 32'000;

/// Adds the single request `next` to `run`, or returns false and changes neither.
inline bool extend_run(SendOrdered& run, SendOrdered& next) {
    const std::size_t added = consensus::ordered_size(next.data.size());
    const std::size_t bytes = consensus::ordered_size(run.data.size()) + run.following_bytes +
                              added + (run.following.size() + 2) * base::PayloadList::start_bytes;
    if (next.request != run.end() || bytes > max_run_bytes || run.start || next.start ||
        next.as_leader != run.as_leader || next.for_machine != run.for_machine ||
        (run.for_machine &&
         !consensus::AddressedCommand::share_machine(run.data.view(), next.data.view())))
        return false;
    constexpr std::size_t typical_length = 64;
    if (run.following.empty()) run.following.reserve(typical_length);
    run.following_bytes += added;
    run.following.push_back(std::move(next.data));
    return true;
}

/// Estimates the size of a transaction's encoding.
inline std::size_t encoded_bytes_of(const SendTransaction& change) {
    constexpr std::size_t per_command = 128;
    constexpr std::size_t per_operation = 64;
    std::size_t bytes = per_command;
    for (const registry::Part& part : change.parts)
        bytes += per_operation + registry::bytes_of(part);
    for (const std::string& identity : change.identities) bytes += identity.size();
    return bytes;
}

inline bool extend_run(SendTransaction& run, SendTransaction& next) {
    const std::size_t added = encoded_bytes_of(next);
    if (next.request != run.end() || next.identities != run.identities ||
        encoded_bytes_of(run) + run.following_bytes + added > max_run_bytes)
        return false;
    run.following_bytes += added;
    run.following.push_back(std::move(next.parts));
    return true;
}

/// The loop processes these fields in declaration order.
struct Inputs {
    std::vector<Written> written;         ///< results of disk writes
    std::vector<TransportEvent> arrived;  ///< network events
    std::vector<Command> commands;        ///< component requests and timed action wake-ups
    std::vector<ClientRequests> clients;  ///< requests of the clients that this member serves

    /// Appends `command`, or adds it to the run at the end of `commands`.
    void add(Command&& command) {
        if (auto* const message = std::get_if<SendOrdered>(&command))
            return add(std::move(*message));
        auto* const next = std::get_if<SendTransaction>(&command);
        auto* const run =
            commands.empty() ? nullptr : std::get_if<SendTransaction>(&commands.back());
        if (next == nullptr || run == nullptr || !extend_run(*run, *next))
            commands.push_back(std::move(command));
    }
    void add(SendOrdered&& message) {
        auto* const run = commands.empty() ? nullptr : std::get_if<SendOrdered>(&commands.back());
        if (run == nullptr || !extend_run(*run, message)) commands.emplace_back(std::move(message));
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
