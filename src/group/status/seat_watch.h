// Tracks how many voters are alive and how many of them can fail without loss of quorum. The counts
// are reported to the component. The leader also sends them to its followers, which hear only from
// the leader. When the information is incomplete, the reported failure tolerance errs on the low
// side.
#pragma once

#include <functional>
#include <optional>

#include "group/membership/quorum_watch.h"
#include "quorate/events.h"
#include "raft/types.h"

namespace quorate::group {

/// Returns the numbers of seats, live voters and tolerable failures. `committed` is the last
/// committed configuration, and `latest` is the last configuration in the log. Until `latest`
/// commits, a quorum of either may be needed, so the counts of live voters and tolerable failures
/// are each the minimum over both.
Seats count_seats(const raft::Configuration& committed, const raft::Configuration& latest,
                  const std::function<bool(MemberId)>& alive);

class SeatWatch : Services {
public:
    SeatWatch(const Services& services, const FailureDetector& failure_detector,
              const QuorumWatch& watch)
        : Services(services), failure_detector_(failure_detector), watch_(watch) {}

    /// Recounts the voters. Posts a Seats event if this member has joined and the counts have
    /// changed. Call whenever the status may have changed.
    void refresh();
    /// On the leader, recounts if the configuration has changed. The leader must not send a new
    /// configuration with the old failure tolerance: if it then crashed, its followers would keep
    /// reporting the wrong value.
    void on_configuration();
    /// Returns the number of simultaneous voter failures that the group tolerates, as last reported
    /// to the component.
    std::uint32_t may_fail() const { return reported_ ? reported_->may_fail : 0; }

private:
    Seats count();
    bool judges() const;
    raft::Backing reported_by_leader();
    bool answers(MemberId id, bool judges) const;

    const FailureDetector& failure_detector_;
    const QuorumWatch& watch_;
    /// The log index of the configuration that this member used when it last counted the voters as
    /// leader.
    raft::Index counted_by_ = 0;
    /// The last reported counts. Empty while this member has not joined.
    std::optional<Seats> reported_;
    /// The time since which the leader has been heard without interruption.
    Nanos leader_heard_since_ = base::never;
};

}  // namespace quorate::group
