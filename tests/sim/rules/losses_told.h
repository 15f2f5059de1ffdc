// Invariant: each unreplicated message that a link accepts is either delivered or reported as lost
// before any later message of the same sender is delivered.
//
// Accepted messages are observed at the network, and deliveries and loss reports at the component.
// No report is required for a message to a former leader, for a late answer, or for a message that
// was in flight while its sender or receiver was out of the roster. A receiver whose component does
// not read its events is not checked.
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
    /// Records that a link has accepted `message`, which must come from compose_message().
    void taken(MemberId sender, MemberId receiver, std::string_view message);
    void received(MemberId receiver, MemberId sender, std::string_view message);
    void told(MemberId receiver, MemberId sender, std::uint64_t count);
    /// Records that a receiver may drop `message` silently.
    void may_drop(std::string_view message);
    /// Checks, at the MemberLeft event of a clean leave, that every message has arrived or was
    /// reported lost.
    void left(MemberId receiver, MemberId sender);
    void excuse(MemberId receiver) { excused_.insert(receiver); }
    /// Records that `receiver` has learned that it or `sender` was out of the roster. An empty
    /// `sender` means all senders.
    void parted(MemberId receiver, MemberId sender = {});

    /// Records a restart under the same id. Messages to and from the previous process may be lost.
    void starts_again(MemberId member);

private:
    bool may_be_dropped(const std::string& name) const;

    struct Flow {
        std::deque<std::string> under_way;
        std::uint64_t told = 0;  ///< losses reported since the last delivery
        bool parted = false;     ///< parted() was called since the last delivery
        /// The number of messages lost during a restart or an absence from the roster. Reporting
        /// them is optional.
        std::uint64_t untold = 0;
        std::uint64_t former = 0;  ///< messages in flight from before a restart
    };
    std::map<std::pair<MemberId, MemberId>, Flow> flows_;  ///< by receiver and sender
    std::set<MemberId> excused_;
    std::set<std::string> droppable_;
};

}  // namespace quorate::sim
