// Decides whether a member may currently serve ZooKeeper clients, and in which role.
//
//   ServingMode mode(sync);
//   if (const auto now = mode.of(*status)) …
//
// A member that rejoins or regains its quorum may have stale state. It learns only later what the
// group committed in its absence, which may include its own eviction. It therefore serves no
// clients until it has found a leader and completed a sync. A member that keeps its quorum
// continues to serve during a leader change, because the change is brief.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "quorate/events.h"
#include "zookeeper/server/store.h"

namespace quorate::serving {

class ServingMode {
public:
    using Mode = zookeeper::Store::Mode;
    /// Starts a sync. `done` receives true once all earlier commits are visible locally, or false
    /// if that cannot be confirmed.
    using Sync = std::function<void(const std::function<void(bool)>& done)>;

    explicit ServingMode(Sync sync) : sync_(std::move(sync)) {}

    /// Returns the role in which to serve, or nullopt if the member must not serve. Starts a sync
    /// if one is needed.
    std::optional<Mode> of(const GroupStatus& status);

private:
    const Sync sync_;
    bool asks_ = false;
    bool is_current_ = false;
    /// The number of times that this member was seen outside the roster or without a quorum. A sync
    /// that started before such an absence does not prove that the member is up to date.
    std::uint64_t absences_ = 0;
};

/// Returns a status message that names the server's role and the leader, or the reason why the
/// server is not serving.
std::string describe_serving(std::optional<ServingMode::Mode> mode, const GroupStatus& status);

}  // namespace quorate::serving
