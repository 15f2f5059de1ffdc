// The room `membership` has who is there, who lives, who is let in and who is missed. Who leads is
// decided in src/raft, who is dead in detection.h.
//
// Leader and quorum as the component sees them, and when an incarnation is to be given up (rule 6).
//
//   watch.entered();
//   if (const MemberId leader = watch.tell_leader()) …   // every turn: a new one
//   if (const auto why = watch.check_quorum()) …          // every heartbeat: to be given up
//   if (const auto why = watch.met_other_incarnation(id, peer)) …  // … as well
//
// One loop owns it.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "group/core/context.h"
#include "group/membership/detection.h"

namespace quorate::group {

class QuorumWatch {
public:
    using WhyElected = std::function<ElectionTrigger(MemberId leader, raft::Term term)>;
    QuorumWatch(Context& context, const GroupState& group, Peers& peers, const Post& post,
                const Detection& detection, WhyElected why_elected)
        : context_(context),
          group_(group),
          peers_(peers),
          post_(post),
          detection_(detection),
          why_elected_(std::move(why_elected)) {}

    void entered();
    void left();
    /// This member was stopped itself: it may have a leader still.
    void on_local_stall() { seen_.leader_heard_at = context_.now(); }

    // ---- the leader ----
    /// True once, when this member has begun to lead.
    bool begins_to_lead();
    /// Tells the component who is lost, and who leads from now on; returns that one.
    MemberId tell_leader();
    void tell_leader_lost();
    /// When this member last had a leader that it can answer.
    Nanos leader_heard_at() const { return seen_.leader_heard_at; }
    /// That was no longer ago than an election takes.
    bool is_led() const {
        return seen_.leader_heard_at + 2 * context_.timing().election_max >= context_.now();
    }
    /// never: it does not lead.
    Nanos led_since() const { return seen_.led_since; }

    // ---- the quorum ----
    bool has_quorum() const { return seen_.has_quorum; }
    /// Inside only: whether enough of those with a seat aren't proven dead.
    bool is_possible() const;
    /// Tells the component whether there is a quorum; returns why the incarnation is to be given
    /// up, if it is.
    std::optional<std::string> check_quorum();
    /// Lost and regained take turns, also where an eviction or another incarnation lies between
    /// them.
    void tell_quorum();
    bool is_alive(MemberId id) const;

    /// A fresh answer from another incarnation of this group: why ours is to be given up for it, if
    /// it is.
    std::optional<std::string> met_other_incarnation(MemberId id, const Peer& peer);
    /// Nobody has said anything in this incarnation, as far as this member knows.
    bool is_unused() const;

private:
    bool hears_quorum() const;
    std::optional<std::string> why_hopeless() const;
    bool has_come_to_nothing() const;
    std::uint32_t alive_count() const;
    bool decides_for_long(const wire::Standing& theirs);
    bool was_used(raft::Index up_to) const;

    Context& context_;
    const GroupState& group_;
    Peers& peers_;
    const Post& post_;
    const Detection& detection_;
    WhyElected why_elected_;
    /// Of the incarnation that this member is in.
    struct Seen {
        MemberId told_leader;
        raft::Term told_term = 0;
        Nanos leader_heard_at{};
        Nanos led_since = base::never;
        bool has_quorum = false;
        Nanos quorum_at{};  ///< when this member last had one
    } seen_;
    bool told_quorum_lost_ = false;  ///< the last that was told of it
    std::set<IncarnationId> told_splits_;
    IncarnationId other_seen_;  ///< another that decides, and since when it is seen beside ours
    Nanos other_seen_at_{};
};

/// The component's wish that another member leads from now on: one at a time, answered when that
/// one does, or when it is over. Lives as long as an incarnation. Raft does the rest (raft.h,
/// transfer_leadership).
class LeadershipTransfer {
public:
    explicit LeadershipTransfer(Context& context) : context_(context) {}

    /// Raft has begun to hand over. `deadline`: that of a request which has waited.
    void begin(RequestId request, MemberId to, Nanos deadline = base::never) {
        fail("another transfer was asked for");
        request_ = request;
        to_ = to;
        deadline_ = std::min(deadline, context_.now() + Nanos(request_timeout) / 2);
    }
    /// The component was told that this one leads.
    void follows(MemberId leader) {
        if (!request_ || leader != to_) return;
        context_.done(*request_);
        request_.reset();
    }
    void on_heartbeat() {
        if (request_ && context_.now() >= deadline_) {
            fail("the member has not taken over in time; see who leads before asking again");
        }
    }
    void fail(const char* why) {
        if (!request_) return;
        context_.failed(*request_, ErrorCode::unknown_outcome, why);
        request_.reset();
    }

private:
    Context& context_;
    std::optional<RequestId> request_;
    MemberId to_;
    Nanos deadline_ = base::never;
};

}  // namespace quorate::group
