// Keeps this member apart from *older* processes, whose releases lack the base protocol level, or
// the higher level that the group has adopted (docs/internals/protocol.md, Older processes).
//
// An older process never reaches the rest of the loop, so it is no founder, voter or rival. It gets
// only HelloReplies, and the refusal of its JoinRequest. No member stops because of it.
#pragma once

#include "group/membership/access.h"
#include "group/membership/founding.h"
#include "group/membership/peer_discovery.h"

namespace quorate::group {

class OlderPeers : Services {
public:
    OlderPeers(const Services& services, PeerDiscovery& discovery, Founding& founding,
               Access& access)
        : Services(services), discovery_(discovery), founding_(founding), access_(access) {}

    /// Returns whether `frame` is from an older process. Only its Hellos and HelloReplies show
    /// that, so take() must have seen one before this recognizes any other frame.
    bool is_older(const wire::Frame& frame) const;
    /// Handles such a frame.
    void take(const wire::Frame& frame);
    /// Returns whether this member may accept Raft messages from `id`. If that depends on a
    /// release that is still unknown, returns false and queries `id`.
    bool may_hear(MemberId id);
    /// Like may_hear(), but for sending. On a leader, `log_level` is the protocol level at the end
    /// of its log.
    bool may_send_to(MemberId id, std::uint16_t log_level);

private:
    void note(const wire::Header& from, const wire::Introduction& peer,
              const wire::Standing& standing);
    std::uint16_t required_level() const { return context_.options.required_level(group_.level()); }
    bool lacks(MemberId id, std::uint16_t level) const;
    bool has_announced(MemberId id, std::uint16_t level);

    PeerDiscovery& discovery_;
    Founding& founding_;
    Access& access_;
    bool has_led_below_level_ = false;
};

}  // namespace quorate::group
