// Defines the messages between a member's loop and the server that gives ZooKeeper clients access
// to the member's registry. In src/group they travel over an inproc socket; in tests/sim a recorder
// takes the server's place.
#pragma once

#include <cstdint>
#include <vector>

#include "base/drift.h"
#include "base/time.h"
#include "consensus/state_machine.h"
#include "registry/recorded.h"

namespace quorate::io {

/// Client requests and keepalives that the server passes to the loop.
struct ClientRequests {
    /// OpenClient, ChangeRegistry and CloseClient commands, in order. The loop fills in the serving
    /// member.
    std::vector<consensus::Command> commands;
    std::vector<std::uint64_t> heard;  ///< sessions whose clients were recently heard from
    /// True if the server admits clients without a credential. MemberOptions::registry_needs_key
    /// then exempts this host, whose processes could use the client port anyway.
    bool needs_no_login = false;
};

/// Request results, registry changes and session updates that the loop passes to the server.
struct ClientNews {
    std::vector<registry::Recorded> changes;  ///< registry changes since the previous update
    bool lists_all = true;                    ///< false if `changes` is incomplete
    std::uint64_t changed_at = 0;             ///< the sequence number of the latest registry change
    std::vector<consensus::ClientOpened> opened;
    std::vector<consensus::ClientChanged> changed;  ///< results of change and close requests
    /// A session that this member has stopped serving. This applies to the client connection that
    /// `link` identifies (consensus::Client::link) and to the session's earlier connections.
    struct Gone {
        std::uint64_t session = 0;
        std::uint64_t link = 0;
        /// True if the session ended, false if it moved to another connection.
        bool is_over = false;
    };
    std::vector<Gone> gone;
    /// The leader's acknowledgement of forwarded keepalives.
    struct Kept {
        base::Nanos asked{};  ///< when this member forwarded the keepalives (Moment::elapsed)
        /// Sessions that stay valid for a full timeout after `asked`.
        std::vector<std::uint64_t> sessions;
    };
    std::vector<Kept> kept;
    /// True if the outcome of all earlier requests and the state of all sessions are now unknown.
    bool is_reset = false;

    bool empty() const {
        return changes.empty() && lists_all && opened.empty() && changed.empty() && gone.empty() &&
               kept.empty() && !is_reset;
    }
};

// ---- session timeouts ----
// The serving member forwards a client's keepalives to the leader at a limited rate. The leader
// delays session expiry by that interval, so no session expires within its timeout of the client's
// last keepalive.

/// Returns the minimum interval between two keepalives forwarded to the leader for one session.
inline base::Nanos keepalive_interval(base::Nanos timeout) {
    return timeout / 10;
}
/// Returns how long after the last forwarded keepalive the leader expires a session. `drift` is the
/// maximum relative difference between the clock rates.
inline base::Nanos expiry_delay(base::Nanos timeout, double drift) {
    return base::longer_than(timeout + keepalive_interval(timeout), drift);
}

}  // namespace quorate::io
