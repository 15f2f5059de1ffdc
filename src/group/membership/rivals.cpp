#include "group/membership/rivals.h"
#include "group/membership/discovery_rules.h"
#include "raft/quorum.h"

namespace quorate::group {

bool prevails(const wire::Standing& one, const wire::Standing& other) {
    if (one.incarnation == other.incarnation) return false;
    const bool is_older =
        std::pair(one.epoch, one.incarnation) < std::pair(other.epoch, other.incarnation);
    const wire::Standing& older = is_older ? one : other;
    const wire::Standing& newer = is_older ? other : one;
    const bool newer_survives =
        newer.recovered || (older.empty && !newer.empty && newer.token_epoch != 0);
    return is_older != newer_survives;
}

MemberId derive_id(MemberId fresh, MemberId former) {
    constexpr std::uint64_t kept_bits = 0xffff'ffff;
    return {fresh.high, (fresh.low & ~kept_bits) | (former.low & kept_bits)};
}

bool Rivals::yields_to(const wire::Standing& theirs) const {
    const consensus::Founding& founding = group_.machine->founding();
    wire::Standing ours;
    ours.incarnation = founding.incarnation;
    ours.epoch = founding.epoch;
    ours.token_epoch = group_.epoch();
    ours.recovered = founding.is_recovery();
    ours.empty = watch_.is_empty();
    return prevails(theirs, ours);
}

bool may_have_committed_data(const Context& context, const GroupState& group, const Peers& peers,
                             IncarnationId destination) {
    // A voter is known to have stored no data only if it has reappeared in `destination`, with an
    // id derived from its old one (derive_id()).
    const auto may_store_data = [&](MemberId voter) {
        return std::ranges::none_of(peers.all(), [&](const auto& each) {
            const auto& [id, peer] = each;
            // If `destination` is empty (no incarnation), a stale reply from before the voter
            // joined would match too. To rule that out, require a recent reply from a new id.
            const bool is_current = destination || (id != voter && answers(context, peers, peer));
            return is_current && peer.standing.incarnation == destination &&
                   derive_id(id, voter) == id;
        });
    };
    // Check every configuration since the commit index, because an entry may have committed under a
    // configuration that a later entry replaces.
    const raft::Log& log = group.raft->log();
    for (raft::Index index = group.raft->commit_index(); index <= log.last_index(); ++index) {
        if (raft::is_quorum(log.configuration_at(index), may_store_data)) return true;
    }
    return false;
}

bool Rivals::has_stored_data(const Peer& rival) const {
    if (!context_.options.spec.durable || context_.run == 0) return false;
    // Entries beyond the commit index count as data if they may have committed without this member
    // knowing.
    //
    // The exception is a rival that runs an older Quorate version. meet() never lets a member with
    // data yield to such a rival. Counting the entries would therefore strand this member without a
    // quorum, while the other founders join the rival.
    const bool counts_uncommitted =
        rival.intro.level >= consensus::level_of_fleets &&
        may_have_committed_data(context_, group_, peers_, rival.standing.incarnation);
    return counts_uncommitted ? !watch_.is_empty() : watch_.was_used(group_.raft->commit_index());
}

/// Returns whether this member still hears its own leader 2 * election_max after it first saw the
/// incarnation in `theirs`. The wait keeps delayed frames from a former leader, or frames that
/// queued up while this member was stalled, from being mistaken for a split.
bool Rivals::has_coexisted_with(const wire::Standing& theirs) {
    const bool decides =
        group_.raft->commit_index() > 0 && group_.raft->hears_leader(context_.time);
    if (!decides || other_seen_ != theirs.incarnation) {
        other_seen_ = decides ? theirs.incarnation : IncarnationId{};
        other_seen_at_ = context_.now();
        return false;
    }
    return other_seen_at_ + 2 * context_.timing().election_max <= context_.now();
}

void Rivals::report_split(IncarnationId rival) {
    if (!reported_splits_.insert(rival).second) return;
    context_.log_info("split detected: incarnation " + rival.hex().substr(0, 8) +
                      " of this group also has a quorum");
    context_.outbox.post(Split{group_.incarnation(), rival});
}

std::optional<std::string> Rivals::meet(const wire::Header& from, const Peer& peer) {
    const wire::Standing& theirs = peer.standing;
    if (context_.leaving || !peer.same_but_size) return std::nullopt;
    note_epoch(theirs);
    const bool yields = yields_to(theirs);
    const std::string rival = "another incarnation (" + theirs.incarnation.hex().substr(0, 8) + ")";
    // A rival created by `quorate recover` is the operator's decision, so it ends an earlier
    // incarnation even if the rival has no quorum yet.
    if (theirs.recovered && yields && theirs.epoch > group_.machine->founding().epoch &&
        from.run > 0 && has_stored_data(peer)) {
        return "`quorate recover` has replaced this member's incarnation with " + rival;
    }
    if (!theirs.quorum) return std::nullopt;
    if (theirs.leader != from.sender || !theirs.lease) {
        // Only a reply from the rival's lease holder proves that the rival is active.
        if (!theirs.leader_endpoint.empty()) peers_.greet(theirs.leader_endpoint, context_.now());
        return std::nullopt;
    }
    const bool we_lead = group_.leads() && context_.time.elapsed < group_.raft->lease_until();
    const bool split = watch_.has_quorum() && (we_lead || (yields && has_coexisted_with(theirs)));
    if (split) report_split(theirs.incarnation);

    bool has_lost = split && yields;
    if (has_stored_data(peer)) {
        // Never yield to a rival that runs an older Quorate version. It does not report whether
        // `quorate recover` created it, so prevails() could choose the wrong survivor. An older
        // version never stops because of a split either, so both incarnations may keep running.
        if (peer.intro.level < consensus::level_of_fleets) return std::nullopt;
        // Yield to a rival that has data if this incarnation has had no leader for 3 * peer_timeout
        // since the partition healed (`contact_since_`). The wait is long because yielding stops
        // this member until an operator intervenes.
        const Nanos now = context_.now();
        if (std::exchange(contact_at_, now) + context_.forgets_after() < now) contact_since_ = now;
        const bool has_no_leader = std::max(watch_.leader_heard_at(), contact_since_) +
                                       3 * context_.timing().peer_timeout <
                                   now;
        const consensus::Founding& founding = group_.machine->founding();
        const bool supersedes_rival = founding.is_recovery() && theirs.epoch < founding.epoch;
        has_lost |= has_no_leader && !theirs.empty && !supersedes_rival;
    } else {
        has_lost |=
            !watch_.has_quorum() || (context_.run == 0 && !watch_.is_led() && watch_.why_overdue());
    }
    return has_lost ? std::optional(rival + " has a leader and a quorum") : std::nullopt;
}

void Rivals::note_epoch(const wire::Standing& theirs) {
    if (theirs.incarnation == group_.incarnation() || theirs.token_epoch < group_.epoch()) return;
    // Ignore the rival's epoch if this incarnation is about to lose to it. Raising this
    // incarnation's epoch would put the loser's fencing tokens above the survivor's.
    if ((theirs.quorum || theirs.recovered) && yields_to(theirs)) return;
    rival_epoch_ = std::max(rival_epoch_, theirs.token_epoch);
}

std::optional<consensus::RaiseEpoch> Rivals::raise_epoch() {
    if (rival_epoch_ < group_.epoch() || group_.epoch() == consensus::max_epoch ||
        !context_.joined || !group_.leader() || hears_older_peer(context_, peers_) ||
        context_.now() < raise_at_ || !supports_level(group_, peers_, consensus::level_of_fleets))
        return std::nullopt;
    raise_at_ = context_.now() + context_.timing().election_max;
    // The new epoch must put this incarnation's fencing tokens above the rival's. A lock's token is
    // (epoch * constant) + log index. So the rival's epoch plus 1 may be too small if the rival's
    // log is much longer. Use the wall clock (in seconds), which normally gives a larger increase.
    const Nanos own_offset = context_.wall_clock().deviation().value_or(Deviation{}).offset;
    const std::uint64_t epoch =
        consensus::epoch_after(rival_epoch_, context_.clock.realtime() - own_offset);
    context_.log_info("raising the epoch to " + std::to_string(epoch) +
                      ", because another incarnation has issued higher fencing tokens");
    return consensus::RaiseEpoch{epoch};
}

}  // namespace quorate::group
