// Founding an incarnation (rule 2; docs/internals/protocol.md, Founding): outside, where enough
// others are outside too, and none of them leads anywhere.
//
//   founding.begin_if_possible();   // every turn, while none is under way: proposes one
//   founding.on_turn();             // … while one is: enough have accepted it, or too few
//   founding.proposed(from, …);     // another member's
//
// Proposing and accepting are promises (promises.h). One loop owns it.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "group/core/group_state.h"
#include "group/core/post.h"
#include "group/membership/promises.h"

namespace quorate::group {

class Founding {
public:
    Founding(Context& context, const GroupState& group, Peers& peers, Post& post,
             Promises& promises, Enter enter)
        : context_(context),
          group_(group),
          peers_(peers),
          post_(post),
          promises_(promises),
          enter_(std::move(enter)) {}

    /// Outside, and asking nobody to be let in.
    void begin_if_possible();
    /// One of our own is under way: it may have been accepted by enough, or by too few in time.
    void on_turn();
    bool is_under_way() const { return own_.has_value(); }
    void abandon(const std::string& why);
    /// What was seen of others says nothing any more.
    void look_anew() { majority_seen_at_ = base::never; }
    /// This member is inside.
    void reset();
    void may_try_at_once() { retry_at_ = base::long_ago; }

    /// True: this member backs it.
    bool proposed(const wire::Header& from, const wire::FoundingProposal& proposal);
    void answered(const wire::Header& from, const wire::FoundingAck& answer);
    /// By another member, or by this one.
    void founded(const wire::FoundingDone& done);

private:
    /// One of our own, under way.
    struct Own {
        IncarnationId id;
        Nanos sent{};  ///< Moment::elapsed
        std::set<MemberId> asked;
        std::set<MemberId> answered;
        std::map<MemberId, MemberRecord> accepted;
        std::map<MemberId, bool> waiting;
        std::uint64_t highest_epoch = 0;
    };
    void propose(const std::vector<MemberId>& invited);
    std::vector<MemberRecord> choose_roster(bool by_all);
    void found(std::vector<MemberRecord> roster, bool by_all);
    /// `inheritance`: what its registry begins with; null: nothing.
    void enter(const wire::FoundingDone& done, const Inheritance* inheritance);
    bool waits_for_heir() const;
    bool may_have_kept_lease() const;
    Nanos age_limit() const;
    Nanos some_time();
    /// When a promise that lasts until `raw` is over, or was.
    Nanos when_over(Nanos raw) const { return context_.now() + (raw - context_.time.raw); }

    Context& context_;
    const GroupState& group_;
    Peers& peers_;
    Post& post_;
    Promises& promises_;
    Enter enter_;
    std::optional<Own> own_;
    Nanos majority_seen_at_ = base::never;
    Nanos delay_{};  ///< how long others wait for the one with the smallest id
    Nanos retry_at_ = base::long_ago;
};

}  // namespace quorate::group
