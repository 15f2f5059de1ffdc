// Membership, the leader's side: who is let in, who is given up, who holds the seats (rules 1, 3,
// 4).
//
//   admission.asked(from, request);
//   admission.on_heartbeat();   // every heartbeat, and when something has changed
//
// What it decides goes through the log like everything else. One value an incarnation; the loop
// owns it.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "group/membership/quorum_watch.h"
#include "group/membership/sizes.h"

namespace quorate::group {

/// What a member is told that understands less than the group goes by (consensus::RaiseLevel).
std::string why_left_behind(const std::string& group);

class Admission {
public:
    /// Tried once; what was refused is proposed again when it is due.
    using Propose = std::function<void(const consensus::Command&)>;
    /// The members of the state that this member has entered with count as heard now.
    Admission(Context& context, const GroupState& group, Post& post, Detection& detection,
              const Peers& peers, const QuorumWatch& watch, Sizes& sizes, Propose propose);

    void asked(const wire::Header& from, const wire::JoinRequest& request);
    /// Evicted first and elected then, the leader lets itself in like anybody else.
    void let_itself_in();
    void on_heartbeat();

    // ---- by the log ----
    void entered(MemberId id);
    void left(MemberId id);
    /// This member has been given the state.
    void restored();

private:
    void consider(MemberId id, std::uint64_t run, const wire::JoinRequest& request,
                  wire::JoinReply& reply);
    std::optional<std::string> find_difference_in(const GroupSpec& theirs) const;
    bool all_heard_since(Nanos moment, const std::function<bool(Role)>& counts) const;
    void note_move(const MemberRecord& member);
    void keep_seats();
    void raise_level();

    struct Newcomer {
        Nanos first_asked{};
        Nanos last_asked{};
        Nanos propose_at{};
    };

    Context& context_;
    const GroupState& group_;
    Post& post_;
    Detection& detection_;
    const Peers& peers_;
    const QuorumWatch& watch_;
    Sizes& sizes_;
    Propose propose_;
    Nanos raise_level_at_ = base::long_ago;  ///< not proposed again before
    std::map<MemberId, Newcomer> newcomers_;
    std::map<MemberId, Nanos> evicting_;    ///< by when to propose it again
    std::map<MemberId, Nanos> entered_at_;  ///< roster members
};

}  // namespace quorate::group
