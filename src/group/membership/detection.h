// Who is dead: from a reason to look to a proof (rule 7; docs/internals/protocol.md, Detection).
//
//   detection.suspect(id);   // a connection closed, or somebody is silent
//   detection.on_turn();     // until the member is heard, or proven dead
//   detection.probe_answered(answer);
//
// Silence proves no death, but costs a member its place: is_silent(). One loop owns it.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "group/core/post.h"

namespace quorate::group {

class Detection {
public:
    /// `died`: for a group of kind `membership`, which has no log.
    Detection(Context& context, const GroupState& group, Peers& peers, Post& post,
              io::Transport& transport, std::function<void(MemberId)> died)
        : context_(context),
          group_(group),
          peers_(peers),
          post_(post),
          transport_(transport),
          died_(std::move(died)) {}

    /// Looks after a member until it is heard again or proven dead: its process may be on its way
    /// down, so one probe that still finds it listening doesn't settle it.
    void suspect(MemberId id);
    bool suspects(MemberId id) const { return suspects_.contains(id); }
    void on_turn();
    void probe_answered(const io::ProbeAnswered& answer);
    /// Peers keep that it is dead. Raft is told, and keeps it as well: nobody waits for a dead
    /// leader (Raft::declare_dead). A living leader's Admission evicts the member, by a log entry
    /// that tells everybody; in a group of kind `membership`, LeaderlessGroup parts with it.
    void prove_dead(MemberId id, const std::string& how, raft::Proof proof = raft::Proof::refusal);

    // ---- a refused connection may have been a firewall's ----
    /// A frame of `id` has come. Long after its death that disproves it.
    void speaks(MemberId id);
    /// True: a durable member has started again since it was last heard of. Then it lives, whatever
    /// it had said or was proven before.
    bool starts_again(MemberId id, std::uint64_t run);
    /// Every heartbeat, while a leader is heard: it evicts whom it doesn't hear, so who is in the
    /// roster long after its death lives.
    void reconsider();

    /// Every heartbeat, by whoever looks after it: nothing was heard of it for peer-timeout,
    /// counted from `since` at the earliest, and not while this member was stopped itself (rule
    /// 10). Half of that is a reason to look.
    bool is_silent(MemberId id, Nanos since = base::long_ago);
    /// When this member last heard of it, by whatever frame.
    Nanos last_sign(MemberId id) const;

    void forget(MemberId id) { suspects_.erase(id); }
    void forget_all() { suspects_.clear(); }
    Nanos next_deadline() const;

private:
    void lift(MemberId id);

    struct Suspicion {
        Nanos since{};
        Nanos probe_at{};
        Nanos probed_at = base::long_ago;
        Nanos pause{};
        bool asked = false;  ///< a probe is under way
    };

    Context& context_;
    const GroupState& group_;
    Peers& peers_;
    Post& post_;
    io::Transport& transport_;
    std::function<void(MemberId)> died_;
    std::map<MemberId, Suspicion> suspects_;
};

}  // namespace quorate::group
