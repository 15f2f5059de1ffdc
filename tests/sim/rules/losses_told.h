// Rule: what a link took of one member's messages beside the log arrives at the other one, or it is
// told how many did not, before any later one arrives.
//
// What was taken is seen at the network, what arrived and what was told at the component. A message
// to a leader that leads no more, and an answer that comes too late, are dropped by rule, and may
// be missing untold. So may what was under way while one of the two was out of the roster. Who is
// not told everything, because its component does not read, is not looked at.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "quorate/id.h"

namespace quorate::sim {

class LossesTold {
public:
    /// Messages as compose_message() writes them.
    void taken(MemberId sender, MemberId receiver, std::string_view message);
    void received(MemberId receiver, MemberId sender, std::string_view message);
    void told(MemberId receiver, MemberId sender, std::uint64_t count);
    /// Records that a receiver may drop `message` silently (drop_stale_leader_messages).
    void may_drop(std::string_view message);
    /// Checks, at the MemberLeft event of a clean leave, that every message has arrived or was
    /// reported lost.
    void left(MemberId receiver, MemberId sender);
    void excuse(MemberId receiver) { excused_.insert(receiver); }
    /// `receiver` has learned that it, or that `sender` (none: everybody), was not in the roster.
    void parted(MemberId receiver, MemberId sender = {});

    /// Another component goes by that id: what the former one sent and was sent may be lost with
    /// it.
    void starts_again(MemberId member);

private:
    bool may_be_dropped(const std::string& name) const;

    struct Flow {
        std::deque<std::string> under_way;
        std::uint64_t told = 0;    ///< since the last that arrived
        bool parted = false;       ///< likewise
        std::uint64_t untold = 0;  ///< missing since they parted; may still be told
        std::uint64_t former = 0;  ///< of those under way: sent by or to what was there before
    };
    std::map<std::pair<MemberId, MemberId>, Flow> flows_;  ///< by receiver and sender
    std::set<MemberId> excused_;
    std::set<std::string> droppable_;
};

}  // namespace quorate::sim
