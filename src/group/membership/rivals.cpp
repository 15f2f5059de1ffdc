#include "group/membership/rivals.h"

#include <algorithm>

#include "consensus/epochs.h"
#include "group/membership/adoption.h"
#include "group/membership/carried_state.h"
#include "group/membership/discovery_rules.h"
#include "raft/quorum.h"

namespace quorate::group {

namespace {

using wire::Verdict;

/// The longest interval between Hellos to a rival's lease holder.
constexpr Nanos query_interval = std::chrono::seconds(1);
/// How long after its last reply a rival's lease holder is still reported.
constexpr Nanos rival_silence = 3 * query_interval;

/// Returns how long after a Hello was sent the verdict in its reply is valid. The lower limit
/// allows for a link between the incarnations that is slower than their timing permits.
Nanos verdict_validity(const Timing& timing) {
    return std::max<Nanos>(timing.election_min, std::chrono::milliseconds(250));
}

std::string name_and_endpoint(const wire::Introduction& peer) {
    return peer.name + " at " + peer.endpoint;
}

std::string incarnation_of(const Peer& rival) {
    return "another incarnation (" + rival.standing.incarnation.hex().substr(0, 8) + ", with " +
           name_and_endpoint(rival.intro) + ")";
}

Defeat outranked_by(const Peer& rival, wire::Ground ground, bool is_final) {
    return {
        incarnation_of(rival) + " prevails over this member's: " + std::string(describe(ground)),
        is_final};
}

}  // namespace

MemberId derive_id(MemberId fresh, MemberId former) {
    constexpr std::uint64_t kept_bits = 0xffff'ffff;
    return {fresh.high, (fresh.low & ~kept_bits) | (former.low & kept_bits)};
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
    const bool counts_uncommitted =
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
    context_.log_warning("split detected: incarnation " + rival.hex().substr(0, 8) +
                         " of this group also has a quorum");
    context_.outbox.post(Split{group_.incarnation(), rival});
}

void Rivals::note_other_leader(MemberId id, const wire::Introduction& holder) {
    if (!other_leader_.empty() && id != other_leader_id_) return;
    if (other_leader_.empty() && group_.leader()) {
        context_.log_warning(name_and_endpoint(holder) +
                             " holds the lease of another group with this name");
    }
    other_leader_id_ = id;
    other_leader_at_ = context_.now();
    show_other_leader(name_and_endpoint(holder));
}

void Rivals::show_other_leader(std::string leader) {
    if (leader == other_leader_) return;
    context_.measurements.values().other_leader = !leader.empty();
    other_leader_ = std::move(leader);
    context_.status_changed();
}

wire::Seniority Rivals::own_seniority() const {
    const std::uint32_t size = context_.options.spec.size;
    return {.age = ages_.age(),
            .led_for = ages_.led_for(),
            .size = size,
            .versions = has_queried_roster() ? wire::Versions::current : wire::Versions::unknown,
            .grows = group_.machine->growing() || sizes_.configured() > size,
            .origin = ages_.origin()};
}

/// Returns the fields that rank() reads.
wire::Standing Rivals::own_standing() const {
    const consensus::Founding& founding = group_.machine->founding();
    wire::Standing ours;
    ours.incarnation = founding.incarnation;
    ours.epoch = founding.epoch;
    if (group_.raft->commit_index() > 0) ours.token_epoch = group_.epoch();
    ours.recovered = founding.is_recovery();
    ours.empty = watch_.is_empty();
    ours.seniority = own_seniority();
    return ours;
}

bool Rivals::has_queried_roster() const {
    return group_.leads() && !contests_.empty() &&
           std::ranges::all_of(group_.roster(), [this](const MemberRecord& member) {
               const Peer* peer = peers_.find(member.id);
               return member.id == context_.self ||
                      (peer != nullptr && peer->answered_at >= queries_since_);
           });
}

/// Sends a Hello to each roster member whose reply has_queried_roster() lacks.
void Rivals::query_roster() {
    const Nanos since =
        std::max(queries_since_, context_.now() - verdict_validity(context_.timing()));
    for (const MemberRecord& member : group_.roster()) {
        const Peer* peer = peers_.find(member.id);
        if (peer != nullptr && peer->answered_at < queries_since_)
            peers_.request_reply(peer->address.endpoint, context_.now(), since);
    }
}

Rivals::Contest& Rivals::contest_with(IncarnationId rival, const Timing& timing) {
    const Nanos now = context_.now();
    queries_since_ = std::min(queries_since_, now);
    Contest& contest = contests_.try_emplace(rival, Contest{.began_at = now}).first->second;
    contest.active_at = now;
    for (const Timing& each : {timing, context_.timing()})
        contest.pause = std::max(contest.pause, 2 * (verdict_validity(each) + each.election_min));
    return contest;
}

/// Returns whether this member holds the lease, has queried its roster, and has led for so
/// long that a former leader's verdict has no more effect.
bool Rivals::may_decide(const Contest& contest) const {
    return holds_raft_lease() && watch_.led_since() <= context_.now() - contest.pause &&
           has_queried_roster();
}

Verdict Rivals::own_verdict(IncarnationId rival) const {
    const auto found = contests_.find(rival);
    if (found == contests_.end() || !holds_raft_lease()) return Verdict::none;
    const Contest& contest = found->second;
    const bool is_valid = contest.term == group_.term() && context_.now() < contest.valid_until;
    return is_valid ? contest.verdict : Verdict::none;
}

wire::Seniority Rivals::seniority_for(IncarnationId receiver) {
    wire::Seniority seniority = own_seniority();
    seniority.verdict = own_verdict(receiver);
    // Once the loser has stopped, it can no longer report its tokens. So commit the new epoch
    // first.
    if (seniority.verdict == Verdict::stays && must_raise_epoch())
        seniority.verdict = Verdict::none;
    if (seniority.verdict != Verdict::none) {
        Contest& contest = contests_.at(receiver);
        contest.active_at = context_.now();
        seniority.ground = contest.ground;
    }
    return seniority;
}

/// Decides the split, or follows the decision of `rival`. Both members must hold their leases.
/// A decision stands for the rest of the term.
void Rivals::update_verdict(Contest& contest, const Peer& rival, Nanos asked_at) {
    const wire::Standing ours = own_standing();
    const wire::Seniority& theirs = *rival.standing.seniority;
    if (has_earlier_date(ours, rival.standing)) {
        // The rival's leader must first have heard from its whole roster.
        if (contest.term == group_.term() || !may_decide(contest) ||
            theirs.versions != wire::Versions::current)
            return;
        const Ranking ranking = rank(ours, rival.standing);
        contest.verdict = ranking.prevails ? Verdict::stays : Verdict::concedes;
        contest.ground = ranking.ground;
        contest.valid_until = base::never;
    } else {
        if (theirs.verdict != Verdict::concedes) return;
        contest.verdict = Verdict::stays;
        contest.ground = theirs.ground;
        contest.valid_until = asked_at + verdict_validity(context_.timing());
    }
    contest.term = group_.term();
    if (contest.verdict == Verdict::stays) log_victory(contest, rival, contest.ground);
}

void Rivals::log_victory(Contest& contest, const Peer& rival, wire::Ground ground) {
    if (std::exchange(contest.is_victory_logged, true)) return;
    context_.log_warning(incarnation_of(rival) + " must end: " + std::string(describe(ground)));
}

/// Returns whether this member has heard no leader for `time`, counted from the end of the
/// partition at the earliest.
bool Rivals::lacks_leader_for(Nanos time, const Contest& contest) const {
    return std::max(watch_.leader_heard_at(), contest.began_at) + time < context_.now();
}

std::optional<Defeat> Rivals::meet(const wire::Header& from, const Peer& peer, Nanos asked_at,
                                   const Timing& timing) {
    if (context_.life.is_leaving()) return std::nullopt;
    const wire::Standing& theirs = peer.standing;
    // Only a reply from the rival's lease holder proves that the rival is active.
    const bool is_holder = theirs.quorum && theirs.leader == from.sender && theirs.lease;
    if (theirs.quorum && !is_holder && !theirs.leader_endpoint.empty())
        peers_.add_target(theirs.leader_endpoint, context_.now());
    if (is_holder) peers_.request_within(peer.address.endpoint, query_interval);
    const bool has_room =
        contests_.contains(theirs.incarnation) || contests_.size() < context_.options.member.peers;
    if (peer.same_but_size && has_room && theirs.seniority) {
        Contest& contest = contest_with(theirs.incarnation, timing);
        if (group_.leads()) query_roster();
        std::optional<Defeat> defeat;
        if (theirs.recovered && from.run > 0) defeat = meet_recovery(peer, contest);
        if (!defeat && is_holder) defeat = meet_lease_holder(peer, contest, asked_at);
        if (defeat) return defeat;
        // A durable rival without a leader stops without a verdict, but still needs an operator.
        if (from.run > 0 && !theirs.leader && may_decide(contest)) {
            const Ranking ranking = rank(own_standing(), theirs);
            if (ranking.prevails) log_victory(contest, peer, ranking.ground);
        }
        note_epoch(from, theirs);
    }
    if (is_holder) note_other_leader(from.sender, peer.intro);
    return std::nullopt;
}

/// Handles a member of a recovery that can state no verdict, because it has no quorum. A recovery
/// is the operator's decision, so it ends the incarnations that it outranks even then.
std::optional<Defeat> Rivals::meet_recovery(const Peer& rival, const Contest& contest) const {
    const wire::Standing& theirs = rival.standing;
    if (theirs.quorum || theirs.epoch <= group_.machine->founding().epoch ||
        !has_stored_data(rival))
        return std::nullopt;
    const Ranking ranking = rank(theirs, own_standing());
    if (!ranking.prevails || ranking.ground != wire::Ground::recovery) return std::nullopt;
    // The rest of the recovery may have lost an earlier split, so this defeat is not final. A
    // follower may not know how long its incarnation has been led, and leaves the decision to its
    // leader.
    const bool yields =
        (may_decide(contest) && own_verdict(theirs.incarnation) != Verdict::stays) ||
        lacks_leader_for(contest.pause + context_.timing().peer_timeout, contest);
    return yields ? std::optional(outranked_by(rival, ranking.ground, false)) : std::nullopt;
}

std::optional<Defeat> Rivals::meet_lease_holder(const Peer& rival, Contest& contest,
                                                Nanos asked_at) {
    const wire::Standing& theirs = rival.standing;
    const Timing& timing = context_.timing();
    const bool is_recent = context_.now() < asked_at + verdict_validity(timing);
    const bool is_ended = is_recent && theirs.seniority->verdict == Verdict::stays;
    const Ranking ranking = rank(theirs, own_standing());
    const bool split = watch_.has_quorum() && (holds_raft_lease() || is_ended ||
                                               (ranking.prevails && has_coexisted_with(theirs)));
    if (split) report_split(theirs.incarnation);
    if (is_ended) return outranked_by(rival, theirs.seniority->ground, true);
    if (holds_raft_lease()) update_verdict(contest, rival, asked_at);
    // A verdict is valid only briefly.
    peers_.request_within(rival.address.endpoint, timing.heartbeat);
    if (!watch_.has_quorum() && would_adopt(context_, rival) &&
        carry_over_claim(context_, group_, peers_, watch_))
        return std::nullopt;
    // A member that starts beside a prevailing rival must not help to elect a second leader.
    if (ranking.prevails && context_.run > 0 && !context_.life.is_admitted() && !group_.leader())
        group_.raft->withhold(context_.time.raw + timing.election_max + timing.heartbeat);
    const bool is_outranked =
        theirs.seniority->versions != wire::Versions::unknown &&
        lacks_leader_for(verdict_validity(timing) + timing.peer_timeout, contest);
    // A member that has been cut off from its leader cannot know whether the others kept a quorum.
    const bool is_certain =
        ranking.ground != wire::Ground::recovery || !context_.life.is_admitted();
    if (ranking.prevails && is_outranked) return outranked_by(rival, ranking.ground, is_certain);
    if (!yields_for_lack_of_leader(rival, contest, ranking)) return std::nullopt;
    return Defeat{incarnation_of(rival) + " has a leader and a quorum, and this member has none",
                  ranking.prevails && is_certain};
}

/// Returns whether this member yields to the lease holder `rival` because its own incarnation does
/// not work. `ranking` is the rival's.
bool Rivals::yields_for_lack_of_leader(const Peer& rival, const Contest& contest,
                                       Ranking ranking) const {
    const auto wins_by = [&](wire::Ground ground) {
        return !ranking.prevails && ranking.ground == ground;
    };
    if (wins_by(wire::Ground::size)) return false;  // A group of one would refuse this member.
    if (has_stored_data(rival)) {
        // The wait is long, because yielding stops this member until an operator intervenes.
        return !rival.standing.empty && !wins_by(wire::Ground::recovery) &&
               lacks_leader_for(3 * context_.timing().peer_timeout, contest);
    }
    return !watch_.has_quorum() || (context_.run == 0 && !watch_.is_led() && watch_.why_overdue());
}

void Rivals::on_heartbeat() {
    const Nanos now = context_.now();
    if (other_leader_at_ + rival_silence < now) show_other_leader({});
    const Nanos silence = std::max(rival_silence, context_.forgets_after());
    std::erase_if(contests_, [&](const auto& each) {
        return each.second.active_at + silence + each.second.pause < now;
    });
    if (contests_.empty()) queries_since_ = base::never;
}

void Rivals::note_epoch(const wire::Header& from, wire::Standing theirs) {
    if (theirs.incarnation == group_.incarnation()) return;
    // A restarted rival may have issued tokens, although it no longer knows of a commit.
    if (from.run > 1) theirs.token_epoch = std::max(theirs.token_epoch, theirs.epoch);
    // A lower epoch can have higher lock tokens.
    const std::uint64_t both = consensus::covering_epoch(theirs.token_epoch, group_.epoch());
    if (theirs.token_epoch < group_.epoch() && both == group_.epoch()) return;
    // Ignore the rival's epoch if this incarnation is about to lose to it. Raising this
    // incarnation's epoch would put the loser's fencing tokens above the survivor's.
    const bool has_won = own_verdict(theirs.incarnation) == Verdict::stays;
    if (!has_won && (theirs.quorum || theirs.recovered) && rank(theirs, own_standing()).prevails)
        return;
    rival_epoch_ = consensus::covering_epoch(rival_epoch_, both);
    // The verdict may differ from this member's ranking, so wait for it while the rival holds its
    // lease.
    if (has_won) {
        awaits_verdict_until_ = base::long_ago;
    } else if (theirs.lease && theirs.seniority) {
        awaits_verdict_until_ = context_.now() + verdict_validity(context_.timing());
    }
}

/// Returns whether a rival's tokens are still higher, and this incarnation can raise its epoch.
bool Rivals::must_raise_epoch() const {
    return rival_epoch_ >= group_.epoch() && group_.epoch() != consensus::max_epoch &&
           context_.life.is_joined() && group_.leader();
}

std::optional<consensus::RaiseEpoch> Rivals::raise_epoch() {
    if (context_.now() < std::max(raise_at_, awaits_verdict_until_) || !must_raise_epoch())
        return std::nullopt;
    raise_at_ = context_.now() + context_.timing().election_max;
    // The new epoch must put this incarnation's fencing tokens above the rival's. A lock's token is
    // (epoch * constant) + log index. So the rival's epoch plus 1 may be too small if the rival's
    // log is much longer. Use the wall clock (in seconds), which normally gives a larger increase.
    const Nanos own_offset = wall_clocks_.own().deviation().value_or(Deviation{}).offset;
    const std::uint64_t epoch =
        consensus::epoch_after(rival_epoch_, context_.clock.realtime() - own_offset);
    context_.log_info("raising the epoch to " + std::to_string(epoch) +
                      ", because another incarnation has issued higher fencing tokens");
    return consensus::RaiseEpoch{epoch};
}

}  // namespace quorate::group
