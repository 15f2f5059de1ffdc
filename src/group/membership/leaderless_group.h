// Membership of a leaderless group, which has no leader and no log. A newcomer joins immediately.
// Each member discovers the others independently, by Hello and HelloReply, and notifies its
// component (docs/internals/members.md, Leaderless groups).
//
// The member list is stored in GroupState.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "group/membership/failure_detector.h"

namespace quorate::group {

class LeaderlessGroup : Services {
public:
    LeaderlessGroup(const Services& services, FailureDetector& failure_detector)
        : Services(services), failure_detector_(failure_detector) {}

    /// Starts the member list with only this member in it.
    void open();
    /// Removes members that have been silent for peer_timeout, and keeps sending Hellos to their
    /// endpoints for an hour. Silence during this member's own stall is ignored.
    void on_heartbeat();
    /// Handles a HelloReply with a valid nonce, which proves that its sender is alive. Returns true
    /// if the sender was added to the member list.
    bool met(const wire::Header& from, const Peer& peer);
    void remove_member(MemberId id, Departure reason);
    /// Stores the properties of `id` and notifies the component if they changed. If `id` is not a
    /// member yet, the notification follows when it joins.
    void shows(MemberId id, const std::vector<Property>& properties);
    void send_farewell(const std::function<wire::Farewell(MemberId)>& farewell_to);

private:
    void show(MemberRecord& member, const std::vector<Property>& properties);

    FailureDetector& failure_detector_;
    struct Missed {
        MemberId id;
        Nanos since{};
    };
    /// The endpoints of members that timed out but were not declared dead. Hellos are still sent
    /// there, so that the group merges again after a long partition.
    std::map<std::string, Missed> out_of_touch_;
};

}  // namespace quorate::group
