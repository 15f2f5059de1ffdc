// A follower's path from a command to the leader's Appender. It lives as long as an incarnation.
//
//   forwarder.add(request, command);      // queue a command
//   forwarder.flush();                    // send at the end of the loop iteration
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "base/payload_list.h"
#include "group/core/services.h"

namespace quorate::group {

/// Forwards a follower's commands to the leader. The commands of one loop iteration share a frame,
/// up to a size limit. Queries to the leader (Sync, KeepSession, KeepClients) are not commands, and
/// use their own frames.
class Forwarder : Services {
public:
    /// Called for each command that could not be sent, because the link to the leader is full or
    /// the leader's endpoint is unknown.
    using Stuck = std::function<void(std::uint64_t request)>;

    Forwarder(const Services& services, Stuck stuck)
        : Services(services), stuck_(std::move(stuck)) {}

    /// Queues `command`. If the leader rejects it, the leader sends a ProposalReply that carries
    /// `request`, unless `request` is 0.
    void add(std::uint64_t request, Payload command);
    /// Queues the commands of a run, whose request numbers count up from `request`.
    void add_run(std::uint64_t request, const base::PayloadList& run);
    /// If the link to the leader is congested, sends a copy of `command` ahead of the queued
    /// frames. Returns whether it sent a copy.
    ///
    /// The copy may be lost, so the caller must also call add(). The leader may then receive the
    /// command twice, so use this only for idempotent commands.
    bool send_copy_ahead(const Payload& command);
    /// Calls flush() if the queued commands fill at least one frame. Returns false if that flush
    /// fails.
    bool send_if_long();
    /// Sends all queued commands. Returns false if some could not be sent; those are dropped and
    /// reported to the Stuck callback.
    bool flush();

private:
    /// `bytes` is the size of the commands, each with its header.
    void add(wire::Proposal proposal, std::size_t bytes);
    bool send(wire::Proposals together, bool has_room);

    const Stuck stuck_;
    std::vector<wire::Proposals> frames_;  ///< The frames that wait to be sent.
    std::size_t bytes_ = 0;                ///< The bytes of commands in the last frame.
};

}  // namespace quorate::group
