// Copies the transport's measurements of the network paths into the member's metrics, which status
// responses also use. Logs a change of a path's state if the new state persists.
//
// Does not allocate while the roster stays the same.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "group/membership/links.h"

namespace quorate::group {

class PathWatch : Services {
public:
    PathWatch(const Services& services, const Links& links) : Services(services), links_(links) {}

    /// Refreshes GroupMetrics::paths and GroupMetrics::datagram_problem, if that is due.
    void on_heartbeat();

private:
    struct History {
        /// The state that was last logged. Starts as `up`, so that a path that always works is
        /// never logged.
        PathState logged = PathState::up;
        bool has_warned = false;  ///< True if `logged` was logged as a fault.
        PathState current = PathState::unknown;
        Nanos since{};
        Nanos listed_at{};
    };

    void list_paths(std::vector<PathStatus>& paths) const;
    void log_changes(const std::vector<PathStatus>& paths);

    const Links& links_;
    Nanos refresh_at_ = base::long_ago;
    std::size_t roster_size_ = 0;
    std::map<std::string, History> histories_;  ///< by endpoint
};

}  // namespace quorate::group
