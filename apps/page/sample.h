// Holds the latest status of each polled member, and ranks the members. This code does no I/O.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "quorate/inspector.h"

namespace quorate::apps::page {

/// The result of the latest status query to one endpoint.
struct StatusSample {
    std::string endpoint;
    /// The response; null if there is none, or if a later query is overdue.
    std::shared_ptr<const InspectedStatus> response;
    Duration age{};       ///< the time since the query ended
    std::string why_not;  ///< the error if there is no response; empty during the first query
    /// True if no further query to this endpoint is running or has been requested.
    bool is_idle = false;
};

/// Returns the sample with the most authoritative response, or null if there is none. Prefers a
/// member that has joined the group, then one with a quorum, then the latest epoch and term, then
/// the leader. If `with_data` is true, skips witnesses, which store no data.
const StatusSample* best_of(const std::vector<StatusSample>& samples, bool with_data = false);

}  // namespace quorate::apps::page
