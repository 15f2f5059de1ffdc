// Remembers the members that have left the group, and the peers that it refuses for their spec, so
// that a status can name them. The group itself stores only its size and its present members.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "group/membership/quorum_watch.h"

namespace quorate::group {

class MissingMembers : Services {
public:
    MissingMembers(const Services& services, const QuorumWatch& watch)
        : Services(services), watch_(watch) {}

    /// Compares the spec in a Hello or HelloReply of the peer `id` with this member's.
    void compare(MemberId id, const wire::Introduction& peer, const wire::Standing& standing,
                 const GroupSpec& spec);
    /// Records a member that has entered the roster.
    void met(const MemberRecord& member);
    /// Refreshes the records of the live members, and forgets those that have been replaced.
    void on_heartbeat();

    wire::Attendance attendance() const;
    /// Returns a sentence about one peer with another spec, or an empty string.
    std::string spec_conflict() const;

private:
    /// A name and an endpoint. These outlast a restart, and several members may share a name.
    using Key = std::pair<std::string, std::string>;
    using KeyView = std::pair<std::string_view, std::string_view>;
    /// Allows a lookup without copying the strings, so that a heartbeat allocates nothing.
    struct KeyOrder {
        using is_transparent = void;
        bool operator()(const KeyView& one, const KeyView& other) const { return one < other; }
    };
    struct Known {
        Nanos seen_at{};
        std::string conflict = {};  ///< how its spec differs, and the next step; or empty
        GroupSpec required = {};    ///< required_spec() when `conflict` was found
    };

    GroupSpec required_spec() const;
    Known& remember(const std::string& name, const std::string& endpoint);

    const QuorumWatch& watch_;
    std::map<Key, Known, KeyOrder> known_;  ///< Has neither observers nor this member.
};

}  // namespace quorate::group
