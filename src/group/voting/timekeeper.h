// Connects a GroupClock and a WallClockMonitor to the group's loop: adds timestamps to Raft's
// frames, reads them from incoming frames, and publishes the group time to other threads.
//
// Which Appends and AppendReplies carry timestamps depends on MemberOptions::clock:
// - `group`: all of them.
// - `realtime` or `tai`: about one per follower in each heartbeat interval.
// - `monotonic`: none.
#pragma once

#include <functional>
#include <optional>

#include "group/voting/wall_clock_monitor.h"

namespace quorate::group {

class Timekeeper : Services {
public:
    /// The callback `news` runs when the group time becomes known, and when GroupTime::strayed (the
    /// total error that leader changes may have added to the group time) changes.
    Timekeeper(const Services& services, GroupClock& clock, WallClocks& wall_clocks,
               std::function<void()> news)
        : Services(services), clock_(clock), wall_clocks_(wall_clocks), news_(std::move(news)) {}

    /// Makes this member the source of the group time if it leads, and ends that role otherwise.
    /// Call after every Raft step that changes state.
    void on_raft_step();
    void on_heartbeat();
    /// Returns the timestamps for an Append to `follower`, or nullopt if none are due.
    std::optional<wire::Tick> tick_for(MemberId follower, bool has_entries = false);
    /// Wraps a Raft message in a frame. If the message is an Append, AppendReply or ElectionReply,
    /// adds any timestamps that are due.
    wire::RaftFrame frame_for(const raft::Outgoing& outgoing);
    /// Reads the timestamps of an incoming frame. Call after Raft has processed the frame, so that
    /// the current leader is known.
    void hear(MemberId from, const wire::RaftFrame& frame);

private:
    /// The leader's state for deciding when an Append to this follower must carry timestamps.
    struct Follower {
        Nanos tick_at = base::long_ago;
        std::uint64_t replies = 0;
        bool has_median = false;
    };

    bool keeps() const { return context_.options.member.clock != ActionClock::monotonic; }
    void show();
    Nanos held_for(const raft::AppendReply& reply) const;
    void take_report(const wire::ClockReport& report, const raft::Message& reply);

    GroupClock& clock_;
    WallClocks& wall_clocks_;
    std::function<void()> news_;
    WallClockMonitor monitor_{*this, clock_, wall_clocks_};
    base::RecyclingMap<MemberId, Follower> followers_;
    /// True if the next AppendReply must carry timestamps, in response to the leader's wire::Tick.
    bool owes_reply_ = false;
    /// The term of the last log entry, frozen while this member leads. GroupClock::consider()
    /// ignores a voter's error bound if it was measured before this term.
    ///
    /// Reading the term from the log would not work for the winning vote. By the time hear() sees
    /// that vote, Raft has appended an entry of the new term, so the bound would always be ignored.
    raft::Term last_term_ = 0;
    struct {
        raft::Term term = 0;
        Nanos sent{};      ///< the leader's Moment::elapsed
        Nanos received{};  ///< this member's Moment::elapsed
    } last_append_;
};

}  // namespace quorate::group
