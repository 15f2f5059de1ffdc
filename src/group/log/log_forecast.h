// Predicts the state that a command will meet if the leader appends it now. Entries that are in the
// log but not yet applied may change that state before then.
//
// The first query of a term reads the unapplied entries, and the leader reports each later one. A
// scan for each query would take quadratic time in a burst, and make the leader miss its
// heartbeats.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "group/core/group_state.h"

namespace quorate::group {

/// This member must be the leader for all calls.
class LogForecast {
public:
    explicit LogForecast(const GroupState& group) : group_(group) {}

    /// Records the entry at `index`. Ordered messages that address no machine may be omitted.
    void appended(raft::Index index, const consensus::Command& command);

    std::uint16_t level();
    consensus::Attendance attendance();
    /// Returns the index of the last unapplied entry that removes `machine`, or 0 if there is none.
    raft::Index last_removal_of(std::string_view machine);

private:
    void follow_term();
    consensus::Attendance replay_changes() const;

    const GroupState& group_;
    /// Describes the log of one term, in which the leader removes no entry.
    struct Known {
        raft::Term term = 0;
        std::uint16_t level = 0;
        raft::Index last_change = 0;  ///< The last entry that may change the attendance.
        std::optional<consensus::Attendance> after_last_change = {};
        std::map<std::string, raft::Index, std::less<>> removals = {};
    } known_;
};

}  // namespace quorate::group
