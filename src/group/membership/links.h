// Decides which links to peers stay open. Each link uses file descriptors and redials a dead
// endpoint forever. In a large group, most pairs of members need no link.
#pragma once

#include <map>
#include <string_view>
#include <vector>

#include "group/membership/hello_scheduler.h"
#include "group/membership/hubs.h"
#include "group/messages/messages.h"

namespace quorate::group {

class Links : Services {
public:
    Links(const Services& services, const HelloScheduler& hellos, const Messages& messages,
          const Joining& joining)
        : Services(services), hellos_(hellos), messages_(messages), joining_(joining) {}

    /// Periodically calls Transport::monitor() for the peers that measures() selects. Closes unused
    /// links once per peer_timeout. `clients` has the endpoints of recent external clients.
    void on_heartbeat(const std::map<std::string, Nanos>& clients);
    /// Returns whether this member should probe `id` when its connection closes.
    bool monitors(MemberId id) const;
    /// Returns whether the transport should monitor the network paths to the roster member `id`.
    bool measures(MemberId id) const;
    /// Returns whether to send Raft messages to `id` now: never if it is declared dead, and always
    /// if it is in the roster or was heard recently. Any other receiver is an evicted member that
    /// is still in the Raft configuration. It may only be partitioned, so this returns true once
    /// every peer_timeout / 2. Each such retry closes the old link first, so that frames do not
    /// accumulate.
    bool reaches(MemberId id);
    /// Clears the retry times that reaches() keeps for evicted members. Called when this member
    /// abandons its incarnation.
    void reset() { retry_at_.clear(); }

private:
    bool in_a_crowd() const;
    bool talks_to(MemberId id) const;
    /// Returns true if no frame from `id` has arrived within peer_timeout.
    bool is_silent(MemberId id) const;

    const HelloScheduler& hellos_;
    const Messages& messages_;
    const Joining& joining_;
    Nanos tidied_at_{};
    /// The hubs: the full members (no witnesses or observers) with the smallest ids, in ascending
    /// order. The leader may be a hub. In a large Raft configuration, the hubs campaign first when
    /// the leader fails (raft::first_successors), so each hub keeps links to all voters.
    Hubs hubs_;
    Nanos measure_at_ = base::long_ago;
    std::vector<std::string_view> in_use_;  ///< Scratch space for on_heartbeat().
    /// For each silent evicted member, the earliest time at which reaches() allows another retry.
    std::map<MemberId, Nanos> retry_at_;
};

}  // namespace quorate::group
