// Founds a new incarnation (docs/internals/protocol.md, Founding). A member proposes a founding
// when it sees no incarnation to join, and the members that are in no incarnation make up a
// majority of the group's size.
//
//   founding.begin_if_possible();   // every loop iteration, while there is no incarnation to join
//   founding.on_turn();             // while a proposal is pending: completes or abandons it
//   founding.proposed(from, …);     // handles another member's proposal
//
// A member that proposes or accepts a founding promises to support no other founding or leader for
// election_min (election_hold_off.h). An acceptance counts only within that time, so no member is
// counted by two foundings at once.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "group/membership/state_fetch.h"

namespace quorate::group {

class Founding : Services {
public:
    Founding(const Services& services, StateFetch& fetch, Enter enter)
        : Services(services), fetch_(fetch), enter_(std::move(enter)) {}

    /// Proposes a founding if enough members are available and this member's delay has passed. Call
    /// it only while this member is neither in an incarnation nor trying to join one.
    void begin_if_possible();
    /// Completes the pending proposal if enough members have accepted. Abandons it if it has timed
    /// out, or if all have replied and too few accepted. Requires is_under_way().
    void on_turn();
    /// Founds an incarnation whose only member is this one. Returns false, and does nothing, while
    /// this member is bound by a promise or its startup wait, or fetches a donor's state.
    bool found_alone();
    bool is_under_way() const { return own_.has_value(); }
    void abandon(const std::string& why);  ///< Does nothing unless is_under_way().
    /// Restarts the delay before this member proposes a founding. The new delay begins when this
    /// member next sees a majority.
    void restart_wait() { majority_seen_at_ = base::never; }
    /// Discards the pending proposal. Called when this member enters an incarnation.
    void reset();
    void may_try_after(Nanos delay) { retry_at_ = context_.now() + delay; }
    /// Skips the usual wait for more peers before this member proposes a founding. The effect lasts
    /// for election_max. Call it if this member already waited for peers before it abandoned its
    /// previous incarnation. The separate wait for earlier leader leases to expire still applies
    /// (election_hold_off.h).
    void skip_wait() { skips_wait_until_ = context_.now() + context_.timing().election_max; }

    /// Records whether the sender of a Hello or HelloReply stores data of this group. While a peer
    /// does, a durable member takes no part in a founding, which would start without that data.
    void note_data(const wire::Header& from, const wire::Introduction& sender,
                   const wire::Standing& standing);
    /// Records that a process of a refused release reports a working group. For peer_timeout, this
    /// member then takes no part in a founding, because each group would have a leader.
    void note_older_group(std::string problem) {
        older_group_ = std::move(problem);
        older_group_until_ = context_.now() + context_.timing().peer_timeout;
    }
    /// Stores which peers hold the group's data, because this blank member could otherwise found an
    /// empty group after a restart. At most one such write is pending, however many peers reply.
    void store_data_holders();
    /// Continues with the data holders that this member knew before it restarted.
    void remember_data_holders(const std::vector<io::DataHolder>& stored);

    /// Replies to another member's proposal. Returns true if this member accepted it.
    bool proposed(const wire::Header& from, const wire::FoundingProposal& proposal);
    void answered(const wire::Header& from, const wire::FoundingAck& answer);
    /// Enters the founded incarnation if this member accepted that founding and is in its roster.
    /// Ignores `done` if this member is leaving, is already in an incarnation, or has a different
    /// spec.
    void founded(const wire::FoundingDone& done);

    void check_invariants() const;  ///< Defined in tests/invariants.

private:
    /// This member's pending proposal.
    struct Own {
        IncarnationId id;
        Nanos sent{};  ///< The time when the proposal was sent (Moment::elapsed).
        std::set<MemberId> asked;
        std::set<MemberId> answered;
        std::map<MemberId, MemberRecord> accepted;
        std::map<MemberId, bool> waiting;
        std::uint64_t highest_epoch = 0;
        /// The wall-clock time that each peer reported in its reply to the proposal.
        std::map<MemberId, Nanos> wall_clocks;
    };
    struct DataHolder {
        io::DataHolder peer;
        Nanos heard_at = base::long_ago;
        bool has_quorum = false;  ///< as the peer reported at `heard_at`
    };
    bool is_running(const DataHolder& holder) const;
    void propose(const std::vector<MemberId>& invited);
    std::vector<MemberRecord> choose_roster(bool by_all);
    void found(std::vector<MemberRecord> roster, bool by_all);
    /// Enters the incarnation. `inheritance` is the initial registry, or null for an empty
    /// registry.
    void enter(const wire::FoundingDone& done, const CarriedState* inheritance);
    bool waits_for_better_claim() const;
    bool waits_for_data() const;
    std::string why_forbidden() const;
    bool may_have_kept_lease() const;
    Nanos age_limit() const;
    Nanos random_backoff();
    /// Converts a time on the raw clock (Moment::raw) to the monotonic clock.
    Nanos when_over(Nanos raw) const { return context_.now() + (raw - context_.time.raw); }

    StateFetch& fetch_;
    Enter enter_;
    std::optional<Own> own_;
    /// The spec of the last founding that this member proposed or accepted. FoundingDone must match
    /// it. The member's current spec cannot serve for that check, because the member may already
    /// have adopted a newer size or timing from the founded group.
    GroupSpec accepted_spec_;
    /// The peers that store the group's data, by endpoint. A listed peer keeps this member from
    /// founding an empty group (see waits_for_data()). A peer stays listed when it falls silent:
    /// the operator may have stopped it to run `quorate recover`, and it will then return with the
    /// data.
    std::map<std::string, DataHolder> data_holders_;
    bool holders_changed_ = false;
    std::uint64_t holders_write_ = 0;  ///< The last write of store_data_holders().
    std::string older_group_;          ///< The join_problem until `older_group_until_`.
    Nanos older_group_until_ = base::long_ago;
    Nanos majority_seen_at_ = base::never;
    Nanos majority_last_seen_at_ = base::long_ago;
    /// The extra wait before proposing if a full member with a smaller id could propose instead.
    Nanos delay_{};
    Nanos retry_at_ = base::long_ago;
    Nanos skips_wait_until_ = base::long_ago;
};

}  // namespace quorate::group
