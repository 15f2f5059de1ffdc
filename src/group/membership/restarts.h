// Handles the restarts of durable peers, and data directories that are copies or have diverged
// (docs/internals/members.md, Restarts of a durable member).
//
// - A *start* (base::Start) identifies one process of a member. It consists of a run number, which
//   counts the starts on the data directory, and a random token.
// - For each peer, this member handles the frames of only one start, the *accepted* start.
// - A process is *admitted* once the group has committed its start to the roster.
// - A *clone* is a process that runs on a copy of another member's data directory.
#pragma once

#include "group/membership/auto_repair.h"
#include "group/membership/older_peers.h"
#include "group/membership/restart_guard.h"

namespace quorate::group {

class MembershipSubsystem;

class RestartHandler : Services {
public:
    RestartHandler(const Services& services, MembershipSubsystem& membership,
                   PeerDiscovery& discovery, QuorumWatch& watch, Access& access,
                   const OlderPeers& older_peers, AutoRepair& auto_repair);

    bool is_sole_durable_voter() const;

    /// Returns whether the frame comes from the sender's accepted start. Any other frame is
    /// dropped, or held until take_held_frames() returns it.
    bool is_of_accepted_start(const io::FrameArrived& arrived, const wire::Frame& frame);
    std::vector<io::FrameArrived> take_held_frames() { return guard_.on_turn(); }
    bool has_contenders() const { return guard_.has_contenders(); }
    bool is_outdated_copy(const wire::Header& from) const;
    /// Handles a fresh HelloReply, in which the peer may object that this member's data directory
    /// is a copy. Returns false if this member has stopped using the directory as a result.
    bool withstands_objection(const wire::Header& from, const wire::HelloReply& reply);
    void await_objection(const wire::Header& from, const wire::Hello& hello);
    /// `led_for` is AgeTracker::led_for().
    void take_frame_with_own_id(const io::FrameArrived& arrived, const wire::Frame& frame,
                                Nanos led_for);
    void retire_copied_directory(MemberId detected_by);
    bool is_overruled();
    void give_way_to(MemberId leader);

private:
    void handle_outdated_reply(const wire::Header& from, const wire::HelloReply& reply);

    MembershipSubsystem& membership_;
    PeerDiscovery& discovery_;
    QuorumWatch& watch_;
    Access& access_;
    const OlderPeers& older_peers_;
    AutoRepair& auto_repair_;
    RestartGuard guard_;
    /// The time from which is_overruled() measures how long a lease-holding leader's log has
    /// conflicted with this member's committed entries. Each call that cannot confirm such a
    /// conflict sets it to the current time.
    Nanos not_overruled_at_{};
    /// Set while the log of the most recently known leader conflicts with this member's committed
    /// entries: that leader, and the time when the conflict began. Otherwise `leader` is empty.
    struct {
        MemberId leader;
        Nanos since = base::never;
    } conflict_;
};

}  // namespace quorate::group
