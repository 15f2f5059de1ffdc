// QuorumWatch reports changes of the leader and the quorum to the component. It also decides when
// this member must abandon its incarnation (docs/internals/protocol.md, Lost quorum).
//
//   watch.entered();
//   if (const MemberId leader = watch.report_leader()) …   // every iteration: a new leader
//   if (const auto why = watch.check_quorum()) …          // every heartbeat: must abandon
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "group/core/services.h"
#include "group/membership/failure_detector.h"
#include "group/reconfiguration/resize_tracker.h"

namespace quorate::group {

class QuorumWatch : Services {
public:
    using WhyElected = std::function<ElectionTrigger(MemberId leader, raft::Term term)>;
    QuorumWatch(const Services& services, const FailureDetector& failure_detector,
                const ResizeTracker& sizes, WhyElected why_elected)
        : Services(services),
          failure_detector_(failure_detector),
          sizes_(sizes),
          why_elected_(std::move(why_elected)) {}

    /// Schedules periodic Hellos to this incarnation's members, even to those that have long been
    /// silent. The replies reveal restarts, rival incarnations, and members that were wrongly
    /// declared dead. While uses_hubs() is true, only the hubs are contacted (hubs.h).
    void greet_members();

    void entered();
    /// Marks the quorum as unconfirmed until this member hears a leader or times out waiting.
    /// Call it after entered() if the incarnation was read from the data directory.
    void recovered() { seen_.is_presumed = true; }
    void left();
    /// Restarts the leader timeout after this member stalled, because the leader may still be
    /// alive.
    void on_local_stall() {
        seen_.leader_heard_at = seen_.listening_since = context_.now();
        seen_.founders_since = base::never;
        seen_.founders_before = {};
    }

    // ---- the leader ----
    /// Returns true on the first call after this member became the leader.
    bool begins_to_lead();
    /// Posts LeaderLost and LeaderElected if the leader or its term changed. LeaderLost is delayed
    /// if a heartbeat may only be late, and LeaderElected waits until this member has joined.
    /// Returns the newly reported leader, or an empty id if there is none.
    MemberId report_leader();
    void report_leader_lost();
    /// Returns when this member last heard a leader whose endpoint it knows. Entering an
    /// incarnation and resuming after a stall also reset this time.
    Nanos leader_heard_at() const { return seen_.leader_heard_at; }
    /// Returns whether a leader was heard within the time that an election takes (2 *
    /// election_max).
    bool is_led() const {
        return seen_.leader_heard_at + 2 * context_.timing().election_max >= context_.now();
    }
    /// Returns true if the group has made no progress for 2 * election_max, although a quorum was
    /// reachable in that time. Progress means a new commit or, if there is nothing to commit,
    /// hearing the leader. Call it every heartbeat.
    bool check_stuck();
    /// Returns the time at which this member became the leader, or base::never if it is not the
    /// leader.
    Nanos led_since() const { return seen_.led_since; }

    // ---- the quorum ----
    /// Returns whether the incarnation has a quorum, as far as this member knows. The result stays
    /// true if this member is cut off from the leader but still hears a quorum of voters. The rules
    /// for abandoning an incarnation use this value, so such a member keeps its state.
    bool has_quorum() const { return seen_.has_quorum; }
    /// Returns whether has_quorum() is true and this member is not cut off from a leader that the
    /// other voters follow. The component's events and the status report this value.
    bool has_usable_quorum() const { return seen_.has_quorum && !seen_.is_cut_off; }
    /// Like has_usable_quorum(), but returns false while a restarted durable member only assumes a
    /// quorum, because it has neither heard a leader nor timed out waiting for one.
    bool has_confirmed_quorum() const { return has_usable_quorum() && !seen_.is_presumed; }
    /// Collects evidence for has_usable_quorum(). Records whether `message` comes from a leader, or
    /// from a voter that has no leader. This member must be in an incarnation.
    void on_raft_message(MemberId from, const raft::Message& message);
    /// Returns whether the voters that have not been declared dead could form a quorum. Also
    /// returns true while this member has not joined, and has heard a leader recently. This member
    /// must be in an incarnation.
    bool is_possible() const;
    /// Reevaluates the quorum and notifies the component of a change. Returns the reason if the
    /// incarnation must be abandoned, otherwise nullopt.
    std::optional<std::string> check_quorum();
    /// Returns the reason to give up waiting for a leader: there has been no leader or no quorum
    /// for refound_after, or a quorum is impossible. Returns nullopt if this member should keep
    /// waiting, or if refound_after is unset.
    std::optional<std::string> why_overdue() const;
    /// Returns whether this member has been without a quorum for longer than refound_after.
    bool has_waited_long() const { return seen_.has_waited_long; }
    /// Returns whether enough members for a founding have been available throughout the last
    /// `time`.
    bool has_had_founders_for(Nanos time) const {
        return seen_.founders_since <= context_.now() - time;
    }
    /// Posts QuorumLost or QuorumRegained if this member has joined and has_usable_quorum()
    /// changed since the last such event. The two events strictly alternate, even across evictions
    /// and incarnations.
    void report_quorum();
    bool is_alive(MemberId id) const;
    /// Overwrites `members` in place with the roster, so that the strings reuse their memory.
    void list_members(std::vector<MemberInfo>& members) const;

    /// Returns whether this incarnation holds no data, as far as this member knows: no entry is
    /// committed, and the log contains only roster changes and Raft's own entries.
    bool is_unused() const;
    /// Returns whether this member is in a durable incarnation and its log holds no application
    /// data, committed or not. Unlike is_unused(), it stays true after a roster change or one of
    /// Raft's own entries commits.
    bool is_empty() const;
    /// Returns whether the log up to index `up_to` contains application data. Every entry counts as
    /// such, except for Raft's own entries and changes of the roster, protocol level or epoch. Also
    /// returns true if the log has been compacted.
    bool was_used(raft::Index up_to) const;

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    bool hears_quorum() const;
    void check_cut_off();
    void check_use_of_hubs();
    std::optional<std::string> reason_to_refound();
    bool can_be_replaced() const;
    std::uint32_t alive_count() const;

    const FailureDetector& failure_detector_;
    const ResizeTracker& sizes_;
    WhyElected why_elected_;
    /// State that is reset when this member leaves its incarnation.
    struct Seen {
        MemberId reported_leader;
        raft::Term reported_term = 0;
        std::uint64_t reported_epoch = 0;
        /// True while a restarted durable member only assumes that it has a quorum: it has neither
        /// heard a leader nor timed out waiting for one.
        bool is_presumed = false;
        Nanos leader_heard_at{};
        raft::Index commit_index = 0;  ///< at the last call of check_stuck()
        Nanos progress_at{};
        Nanos led_since = base::never;
        bool has_quorum = false;
        /// The last time that `has_quorum` was true, or that a quorum was replying to Hellos.
        Nanos quorum_at{};
        /// The start and the end (so far) of the period in which enough members have been available
        /// to found a new incarnation (Founders::suffice).
        Nanos founders_since = base::never;
        Nanos founders_at{};
        /// The total length of the earlier such periods, if only brief shortfalls separate them.
        Nanos founders_before{};
        bool has_waited_long = false;
        bool logged_wait = false;
        bool is_cut_off = false;
        /// When this member entered the incarnation, or resumed after a stall.
        Nanos listening_since{};
        Nanos leader_frame_at = base::long_ago;
        /// The last time that this member was the leader or had steady contact with a leader.
        /// Contact is steady when two frames from a leader arrive within election_max.
        Nanos steadily_led_at = base::long_ago;
        /// For each voter, when its vote request or response last showed that it has no leader.
        std::map<MemberId, Nanos> leaderless_at;
    } seen_;
    bool reported_quorum_lost_ = false;  ///< True if the last quorum event was QuorumLost.
};

/// Tracks the component's request for a leadership transfer, which Raft::transfer_leadership()
/// performs. The request succeeds when the target becomes the leader. It fails on timeout, or when
/// another transfer replaces it.
class LeadershipTransfer {
public:
    explicit LeadershipTransfer(Context& context) : context_(context) {}

    /// Starts tracking a transfer that Raft has begun. The request fails at `deadline` or after
    /// half of request_timeout, whichever comes first.
    void begin(RequestId request, MemberId to, Nanos deadline = base::never) {
        fail("this leadership transfer was superseded by a later request");
        request_ = request;
        to_ = to;
        deadline_ = std::min(deadline, context_.now() + Nanos(request_timeout) / 2);
    }
    /// Completes the request if `leader`, just reported to the component, is the target.
    void follows(MemberId leader) {
        if (!request_ || leader != to_) return;
        context_.done(*request_);
        request_.reset();
    }
    void on_heartbeat() {
        if (request_ && context_.now() >= deadline_) {
            fail(
                "the leadership transfer timed out: check which member is the leader before "
                "retrying");
        }
    }

private:
    void fail(const char* why) {
        if (request_)
            context_.failed(*std::exchange(request_, {}), ErrorCode::unknown_outcome, why);
    }

    Context& context_;
    std::optional<RequestId> request_;
    MemberId to_;
    Nanos deadline_ = base::never;
};

}  // namespace quorate::group
