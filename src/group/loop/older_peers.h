// Keeps this member apart from *older* processes, whose releases lack protocol level 7, or the
// higher level that the group has adopted (docs/internals/protocol.md, Older processes).
//
// An older process never reaches the rest of the loop, so it is no founder, voter or rival. It gets
// only HelloReplies, and the refusal of its JoinRequest. A starting member stops if it finds that
// older processes run its group. A member that has been admitted never stops because of them.
#pragma once

#include <optional>
#include <string>

#include "group/loop/access.h"
#include "group/membership/founding.h"
#include "group/membership/peer_discovery.h"

namespace quorate::group {

class OlderPeers {
public:
    OlderPeers(Context& context, const GroupState& group, Peers& peers, FrameSender& sender,
               PeerDiscovery& discovery, Founding& founding, const Joining& joining, Access& access)
        : context_(context),
          group_(group),
          peers_(peers),
          sender_(sender),
          discovery_(discovery),
          founding_(founding),
          joining_(joining),
          access_(access) {}

    /// Returns whether `frame` is from an older process. Only its Hellos and HelloReplies show
    /// that, so take() must have seen one before this recognizes any other frame.
    bool is_older(const wire::Frame& frame) const;
    /// Handles such a frame. Returns the reason if this member must stop.
    std::optional<std::string> take(const wire::Frame& frame);
    /// Returns whether this member may accept Raft messages from `id`. If that depends on a
    /// release that is still unknown, returns false and queries `id`.
    bool may_hear(MemberId id);
    /// Like may_hear(), but for sending. On a leader, `log_level` is the protocol level at the end
    /// of its log.
    bool may_send_to(MemberId id, std::uint16_t log_level);
    /// Returns whether this starting member must not yet found, vote or request admission, because
    /// older processes may be running its group.
    bool delays_start() const;

private:
    std::optional<std::string> take_reply(const wire::Header& from, const wire::HelloReply& reply);
    std::uint16_t required_level() const { return context_.options.required_level(group_.level()); }
    bool lacks(MemberId id, std::uint16_t level) const;
    bool has_announced(MemberId id, std::uint16_t level);
    bool is_starting() const;
    bool is_below_level() const;
    bool knows_other_incarnation() const;

    Context& context_;
    const GroupState& group_;
    Peers& peers_;
    FrameSender& sender_;
    PeerDiscovery& discovery_;
    Founding& founding_;
    const Joining& joining_;
    Access& access_;
    bool has_led_below_level_ = false;
    /// The working group with an older member that this member has found while outside.
    struct {
        IncarnationId incarnation;
        Nanos since{};
        Nanos until = base::long_ago;  ///< when the last reply expires
    } found_;
};

}  // namespace quorate::group
