// A leaderless group: no leader and no log. A newcomer is in at once; each member finds out for
// itself who else is there, by Hello and its answer, and tells its component
// (docs/internals/protocol.md, Leaderless groups).
//
// One loop owns it; the list of who is there is GroupState's.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "group/membership/detection.h"

namespace quorate::group {

class LeaderlessGroup {
public:
    LeaderlessGroup(Context& context, GroupState& group, Peers& peers, Post& post,
                    Detection& detection)
        : context_(context), group_(group), peers_(peers), post_(post), detection_(detection) {}

    /// This member alone.
    void open();
    /// Every heartbeat: who has been silent for peer-timeout is gone, unless this member was
    /// stopped itself (rule 10).
    void on_heartbeat();
    /// A fresh answer to a Hello: proof that somebody is there now, under that id. True: it is new.
    bool met(const wire::Header& from, const Peer& peer);
    void part_with(MemberId id, Departure reason);
    /// The component is told if anything of them is new; of a member that isn't met yet, once it
    /// is.
    void shows(MemberId id, const std::vector<Property>& properties);
    void say_farewell();

private:
    void show(MemberRecord& member, const std::vector<Property>& properties);

    Context& context_;
    GroupState& group_;
    Peers& peers_;
    Post& post_;
    Detection& detection_;
    struct Missed {
        MemberId id;
        Nanos since{};
    };
    /// Endpoints of members that fell silent, unproven dead, and since when: the way back together
    /// after a long cut.
    std::map<std::string, Missed> out_of_touch_;
};

}  // namespace quorate::group
