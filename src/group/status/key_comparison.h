// Finds the members whose authorized keys differ from this member's (GroupStatus::keys_differ).
//
// Every Hello and HelloReply carries a digest of its sender's keys. Members of a settled group
// exchange no Hellos, so a member that has started or changed its keys sends one to each peer. The
// request and the reply update both sides.
#pragma once

#include <functional>

#include "group/membership/links.h"

namespace quorate::group {

class KeyComparison : Services {
public:
    KeyComparison(const Services& services, const Links& links)
        : Services(services), links_(links) {}

    /// Updates differing() and schedules Hellos, at most once a second.
    void on_heartbeat();
    const std::vector<std::string>& differing() const { return differing_; }

private:
    const Links& links_;  ///< In a large group, only the leader keeps links to all peers.
    std::vector<std::string> differing_;
    std::uint64_t digest_ = 0;
    Nanos changed_at_{};  ///< when this object first saw `digest_`
    Nanos check_at_ = base::long_ago;
    std::size_t hellos_ = 0;  ///< Counts the Hellos, so that the peers of a large group take turns.
};

}  // namespace quorate::group
