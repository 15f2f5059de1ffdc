#include "group/membership/quorum_watch.h"

#include <algorithm>
#include <utility>

#include "base/ids.h"
#include "base/variants.h"
#include "group/membership/carried_state.h"
#include "group/membership/discovery_rules.h"
#include "group/membership/founders.h"
#include "group/membership/hubs.h"
#include "group/membership/rivals.h"
#include "raft/quorum.h"
#include "support/milliseconds.h"

namespace quorate::group {

namespace {
/// An upper bound on the time that the transport needs to reconnect after an outage has ended.
constexpr Nanos time_to_reconnect = std::chrono::milliseconds(1500);

/// Returns whether enough founders became available (at time `since`) because a peer started,
/// rather than because a network outage ended. After an outage, the missing voters may be about to
/// reconnect. After a peer's start, the caller need not wait as long for them.
bool follows_start(const Timing& timing, const Founders& founders, Nanos since) {
    if (!founders.newest) return false;
    // `latest_start` is an estimate: the arrival time of the peer's HelloReply minus the uptime in
    // that reply. Network latency makes the estimate too late, so subtract a heartbeat.
    return founders.latest_start - timing.heartbeat <= since &&
           since <= founders.latest_start + timing.election_max && !founders.voter_is_returning &&
           !founders.include_quorum;
}

/// Sends a Hello to the newly started `peer` to learn which voters it reaches. The periodic Hellos
/// are too rare for that in a large group or with slow heartbeats.
///
/// Returns whether the peer's last reply is recent enough to rely on. `since` is the time when
/// enough founders became available. The reply must have arrived at least half a heartbeat after
/// that, so that the peer has had time to contact the voters.
bool poll_contacts(const Context& context, Peers& peers, const Peer& peer, Nanos since) {
    // Keep one Hello in flight at a time.
    peers.request_reply(peer.address.endpoint, context.now(), peer.answered_at + Nanos(1));
    const Nanos heartbeat = context.timing().heartbeat;
    return peer.answered_at >= std::max(since + heartbeat / 2, context.now() - 4 * heartbeat);
}
}  // namespace

void QuorumWatch::entered() {
    prolong_use_of_hubs(context_, peers_, false);
    seen_.has_quorum = true;
    seen_.quorum_at = seen_.leader_heard_at = seen_.listening_since = context_.now();
}

void QuorumWatch::left() {
    peers_.uses_hubs_until = base::long_ago;
    seen_ = {};
}

bool QuorumWatch::begins_to_lead() {
    if (!group_.leads()) {
        seen_.led_since = base::never;
        return false;
    }
    if (seen_.led_since != base::never) return false;
    seen_.led_since = context_.now();
    return true;
}

MemberId QuorumWatch::report_leader() {
    const MemberId leader = group_.leader();
    const raft::Term term = group_.term();
    // Count the leader as heard only if its endpoint is known, because this member cannot catch up
    // without replying to it. The endpoint can stay unknown if the group wrongly declared this
    // member dead, and the leader joined after that.
    const bool answerable = group_.leads() || (leader && !sender_.endpoint_of(leader).empty());
    if (answerable && group_.raft->hears_leader(context_.time)) {
        seen_.leader_heard_at = context_.now();
        seen_.is_presumed = false;
    }
    const bool changed =
        leader != seen_.reported_leader ||
        (leader && (term != seen_.reported_term || group_.epoch() != seen_.reported_epoch));
    if (!changed || (!context_.life.is_joined() && !seen_.reported_leader)) return {};
    // A late heartbeat starts a pre-vote, although the leader is usually still alive. So post
    // LeaderLost only when a new term begins, the leader is declared dead, or the leader has been
    // silent for 2 * election_max.
    const bool only_late =
        !leader && term == seen_.reported_term && seen_.reported_leader != context_.self &&
        !peers_.is_dead(seen_.reported_leader) &&
        context_.now() < seen_.leader_heard_at + 2 * context_.timing().election_max;
    if (only_late) return {};
    context_.membership_changed();
    report_leader_lost();
    if (!leader || !context_.life.is_joined()) return {};
    seen_.reported_leader = leader;
    seen_.reported_term = term;
    seen_.reported_epoch = group_.epoch();
    context_.log_info("member " + leader.hex().substr(0, 8) + " is the leader in term " +
                      std::to_string(term));
    const ElectionTrigger trigger = why_elected_(leader, term);
    context_.outbox.post(LeaderElected{leader, sender_.name_of(leader), term, group_.epoch(),
                                       group_.incarnation(), trigger});
    return leader;
}

void QuorumWatch::report_leader_lost() {
    if (!seen_.reported_leader) return;
    context_.outbox.post(
        LeaderLost{seen_.reported_leader, seen_.reported_term, seen_.reported_epoch});
    seen_.reported_leader = {};
}

bool QuorumWatch::is_possible() const {
    // A member that is still catching up passes through old configurations, whose voters may have
    // been replaced long ago. Until it has joined, only its leader can judge the quorum.
    if (!context_.life.is_joined() && !group_.leads() && is_led()) return true;
    return raft::is_quorum(group_.raft->configuration(),
                           [&](MemberId id) { return !peers_.is_dead(id); });
}

bool QuorumWatch::hears_quorum() const {
    if (!is_possible()) return false;
    if (group_.leads() || (group_.leader() && group_.raft->hears_leader(context_.time))) {
        return true;
    }
    // Allow time for an election before reporting the quorum as lost.
    const Nanos grace = 2 * context_.timing().election_max;
    if (context_.now() < seen_.leader_heard_at + grace) return seen_.has_quorum;
    return raft::is_quorum(group_.raft->configuration(), [&](MemberId id) {
        const Peer* peer = peers_.find(id);
        return id == context_.self ||
               (peer && !peer->is_dead() && peer->raft_heard_at + grace >= context_.now());
    });
}

void QuorumWatch::on_raft_message(MemberId from, const raft::Message& message) {
    const Nanos now = context_.now();
    if (base::is_one_of<raft::Append, raft::InstallSnapshot>(message)) {
        // A leader that cannot hear this member evicts it, but still sends it an occasional frame
        // (Links::reaches()). So one frame does not show that this member has a leader: require two
        // within election_max.
        if (now <= seen_.leader_frame_at + context_.timing().election_max)
            seen_.steadily_led_at = now;
        seen_.leader_frame_at = now;
        return;
    }
    const auto* vote = std::get_if<raft::ElectionReply>(&message);
    const bool is_leaderless = vote != nullptr
                                   ? vote->refusal != raft::VoteRefusal::sticky &&
                                         vote->refusal != raft::VoteRefusal::stale_term
                                   : std::holds_alternative<raft::ElectionRequest>(message);
    if (is_leaderless && group_.raft->configuration().is_voter(from))
        seen_.leaderless_at[from] = now;
}

/// Updates `is_cut_off`, which means that the other voters seem to follow a leader that this member
/// cannot hear. This member concludes that when both of these hold:
/// - It hears no leader.
/// - The voters known to have no leader are too few to elect one.
///
/// An ordinary leader change must not set the flag. So after the leader falls silent, the flag is
/// not set until an election has had time to finish.
void QuorumWatch::check_cut_off() {
    const Nanos now = context_.now();
    const Nanos timeout = context_.timing().election_max;
    if (group_.leads()) seen_.steadily_led_at = now;
    std::erase_if(seen_.leaderless_at,
                  [&](const auto& voter) { return voter.second + 2 * timeout < now; });
    const auto is_free = [&](MemberId id) {
        return id == context_.self || seen_.leaderless_at.contains(id);
    };
    if (now <= seen_.steadily_led_at + timeout ||
        raft::is_quorum(group_.raft->configuration(), is_free)) {
        seen_.is_cut_off = false;
    } else if (!is_led() ||
               now >= std::max(seen_.steadily_led_at, seen_.listening_since) + 3 * timeout) {
        seen_.is_cut_off = true;
    }
}

bool QuorumWatch::is_alive(MemberId id) const {
    if (id == context_.self) return true;
    if (peers_.is_dead(id)) return false;
    const Nanos election_max = context_.timing().election_max;
    if (group_.leads()) return failure_detector_.last_heard_at(id) + election_max >= context_.now();
    // A follower hears only the leader. While it has a quorum, it assumes that a member is alive
    // until the leader evicts it.
    if (has_confirmed_quorum()) return true;
    const Peer* peer = peers_.find(id);
    if (peer == nullptr) return false;
    if (seen_.is_presumed) return answers(context_, peers_, *peer);
    // In a large or congested group, Hellos are rare, so allow a longer silence.
    const Nanos between_hellos = in_a_crowd(context_, peers_) || is_congested(context_, peers_)
                                     ? 2 * greeting_beat(context_, peers_)
                                     : Nanos{};
    return peer->heard_at + 2 * election_max + between_hellos >= context_.now();
}

void QuorumWatch::list_members(std::vector<MemberInfo>& members) const {
    const Raft* raft = group_.raft.get();
    members.resize(group_.roster().size());
    auto member = members.begin();
    for (const MemberRecord& record : group_.roster()) {
        member->id = record.id;
        member->name = record.name;
        member->role = record.role;
        member->voter = raft && raft->configuration().is_voter(record.id);
        member->alive = is_alive(record.id);
        member->properties = record.properties;
        member->endpoint = record.endpoint;
        member->disk_stalled = raft && raft->is_disk_stalled(record.id);
        ++member;
    }
}

/// Returns the number of live members in the roster, excluding observers.
std::uint32_t QuorumWatch::alive_count() const {
    return static_cast<std::uint32_t>(
        std::ranges::count_if(group_.roster(), [&](const MemberRecord& member) {
            return member.role != Role::observer && is_alive(member.id);
        }));
}

void QuorumWatch::report_quorum() {
    // An evicted member must still report QuorumLost. Otherwise its component would not learn of
    // the lost quorum until the member has rejoined.
    const bool may_report = context_.life.is_joined() ||
                            (context_.life.phase() == Phase::evicted && !has_usable_quorum());
    if (!may_report || has_usable_quorum() != reported_quorum_lost_) return;
    reported_quorum_lost_ = !has_usable_quorum();
    // The roster can briefly exceed spec.size, so report the larger of the two. When a group grows
    // from one to two, the second member joins before the size changes.
    const std::uint32_t size = std::max(context_.options.spec.size, group_.machine->deployed());
    if (has_usable_quorum()) {
        context_.outbox.post(QuorumRegained{size, alive_count()});
    } else {
        context_.outbox.post(QuorumLost{size, alive_count()});
    }
}

std::optional<std::string> QuorumWatch::check_quorum() {
    const bool had = has_usable_quorum();
    seen_.has_quorum = hears_quorum();
    if (seen_.has_quorum) seen_.quorum_at = context_.now();
    if (!is_led()) seen_.is_presumed = false;
    const auto& refound_after = context_.options.spec.refound_after;
    seen_.has_waited_long = refound_after && seen_.quorum_at + *refound_after < context_.now();
    check_cut_off();
    check_use_of_hubs();
    if (has_usable_quorum() != had) {
        context_.status_changed();
        context_.log_info(had ? "quorum lost" : "quorum regained");
        // A durable observer that loses its quorum sends Hellos to all peers, to detect a rollback.
        // The voters may have been restored from backups taken before the observer joined. Such
        // voters do not know the observer, so they would never contact it first.
        if (had && context_.run > 0 && context_.options.member.role == Role::observer)
            peers_.rediscover(context_.now());
    }
    report_quorum();
    if (context_.life.is_leaving() || (seen_.has_quorum && is_led())) {
        seen_.founders_since = base::never;
        seen_.founders_before = {};
        seen_.logged_wait = false;
        return std::nullopt;
    }
    if (context_.options.spec.durable) return can_be_replaced() ? why_overdue() : std::nullopt;
    greet_members();
    return reason_to_refound();
}

/// Keeps using only the hubs while there is a leader or an ordinary election. Falls back to
/// contacting all members if the quorum is lost and members have restarted, moved or died.
void QuorumWatch::check_use_of_hubs() {
    if (is_led() && group_.leader()) return prolong_use_of_hubs(context_, peers_, true);
    if (!uses_hubs(context_, peers_) || seen_.has_quorum || group_.raft->commit_index() == 0)
        return;
    const MemberRecord* own = group_.find(context_.self);
    const auto has_restarted = [this](const auto& each) {
        return answers(context_, peers_, each.second) &&
               each.second.answered_at > seen_.leader_heard_at &&
               each.second.standing.incarnation != group_.incarnation();
    };
    const auto is_dead = [this](MemberId id) { return peers_.is_dead(id); };
    if ((own != nullptr && own->endpoint != sender_.own_endpoint()) ||
        std::ranges::count_if(group_.raft->configuration().voters, is_dead) > 1 ||
        std::ranges::any_of(peers_.all(), has_restarted))
        peers_.uses_hubs_until = base::long_ago;
}

void QuorumWatch::greet_members() {
    const Hubs hubs = hubs_of(group_.roster());
    for (const auto& [id, peer] : peers_.all()) {
        if (!group_.counts(id) || (uses_hubs(context_, peers_) && !base::is_among(id, hubs)))
            continue;
        const std::string& endpoint = sender_.endpoint_of(id);
        if (!endpoint.empty()) peers_.add_target(endpoint, context_.now());
    }
}

/// Returns why this volatile member must abandon its incarnation now, or nullopt if it stays.
std::optional<std::string> QuorumWatch::reason_to_refound() {
    const Nanos now = context_.now();
    const Founders founders = find_founders(context_, group_, peers_, seen_.leader_heard_at);
    if (founders.include_quorum) seen_.quorum_at = now;
    // With many peers, one late reply often leaves too few founders for a moment. So reset
    // `founders_since` only if the shortfall lasts longer than election_max. A link may also stall
    // repeatedly until TCP retransmits. Such a shortfall only pauses the wait for the missing
    // voters, which might otherwise never end.
    if (founders.suffice) {
        seen_.founders_since = std::min(seen_.founders_since, now);
        seen_.founders_at = now;
    } else if (seen_.founders_at + context_.timing().election_max < now) {
        const Nanos since = std::exchange(seen_.founders_since, base::never);
        if (since != base::never) seen_.founders_before += seen_.founders_at - since;
        if (seen_.founders_at + time_to_reconnect < now) seen_.founders_before = {};
    }
    // Restarted peers do not propose a founding while this member offers to carry over its
    // registry. They wait for this member to propose. So if they are a majority and this
    // incarnation has no quorum, abandon it at once.
    if (founders.outsiders_suffice && !seen_.has_quorum && !founders.include_quorum &&
        carry_over_claim(context_, group_, peers_, *this)) {
        return "a majority of the members has restarted";
    }
    std::optional<std::string> why = why_overdue();
    if (!why) return std::nullopt;
    if (!std::exchange(seen_.logged_wait, true) && !founders.suffice) {
        context_.log_info(
            *why +
            ": waiting for the missing voters, or for restarted members to found the group again");
    }
    if (!is_possible()) {
        // Too many voters were declared dead, but a firewall that refuses connections makes live
        // voters look dead too. So abandon the incarnation only if enough members are available to
        // found a new one, or if there is no state to lose. A witness stores no application data,
        // so it must assume that there is state. A member of a pair may yet continue alone.
        const bool is_empty = context_.options.member.role != Role::witness &&
                              !context_.options.spec.pair && !holds_state(group_);
        return founders.suffice || is_empty ? why : std::nullopt;
    }
    // This member abandons its incarnation only after enough founders have been available for the
    // period `grace`. The delay gives missing voters time to reply, because links reconnect at
    // different times after an outage. If this member still has a quorum and lacks only a leader,
    // `grace` is long enough for several elections.
    const Nanos election = 2 * context_.timing().election_max;
    const Nanos refound_after = context_.options.spec.refound_after.value_or(Duration{});
    Nanos grace =
        std::max(election, std::min(time_to_reconnect, refound_after) - seen_.founders_before);
    if (follows_start(context_.timing(), founders, seen_.founders_since) &&
        poll_contacts(context_, peers_, *peers_.find(founders.newest), seen_.founders_since)) {
        grace = context_.timing().election_max;
    }
    if (founders.are_all) grace = {};
    if (seen_.has_quorum) grace = std::max(2 * election, refound_after / 2);
    return founders.suffice && has_had_founders_for(grace) ? why : std::nullopt;
}

std::optional<std::string> QuorumWatch::why_overdue() const {
    const auto& refound_after = context_.options.spec.refound_after;
    if (!refound_after) return std::nullopt;
    if (seen_.has_quorum) {
        // An election can be impossible even with a quorum: the last leader may have committed
        // entries that only a witness holds, and a witness never leads.
        if (seen_.leader_heard_at + *refound_after > context_.now()) return std::nullopt;
        return "no leader for " + support::in_ms(*refound_after) + " despite a quorum";
    }
    if (!is_possible()) return "a quorum is impossible: too many voters were declared dead";
    if (seen_.quorum_at + *refound_after > context_.now()) return std::nullopt;
    return "no quorum for " + support::in_ms(*refound_after);
}

/// Returns whether this durable member can safely abandon its incarnation to found a new one.
/// Normally it cannot, because committed entries are on a majority of disks and become available
/// again when those members restart.
///
/// The exception is a founding that failed halfway, because too few founders wrote it to disk. Such
/// an incarnation can be abandoned if both of these hold:
/// - It has committed no application data, so none is lost.
/// - It can never reach a quorum, because too many members have left it or are free to found
///   another incarnation.
bool QuorumWatch::can_be_replaced() const {
    if (was_used(group_.raft->commit_index())) return false;
    // Application data can commit only if a quorum stores it. Voters that abandoned this
    // incarnation without data cannot have been in that quorum. If the remaining voters are too few
    // for a quorum, no data has committed.
    if (!may_have_committed_data(context_, group_, peers_, {})) return true;
    if (!is_empty()) return false;
    // Keep waiting for a while if a quorum still replies to Hellos. The first election takes
    // several disk writes, during which voters with slow disks seem absent.
    if (context_.now() < seen_.leader_heard_at + 4 * raft::max_write_time &&
        reaches_quorum(context_, group_, peers_))
        return false;
    // A peer's data shows that a quorum has stored the founding and elected a leader. That quorum
    // can return, unless a voter has abandoned the incarnation. So do not be the first to do that:
    // the peer may be unable to follow, and its data blocks a new founding.
    const auto reports_data = [&](const auto& each) {
        const wire::Standing& theirs = each.second.standing;
        return theirs.incarnation == group_.incarnation() && !theirs.unused && !theirs.empty;
    };
    const auto is_former_voter = [&](const auto& each) {
        return std::ranges::any_of(group_.raft->configuration().voters, [&](MemberId voter) {
            return each.first != voter && derive_id(each.first, voter) == each.first;
        });
    };
    if (std::ranges::any_of(peers_.all(), reports_data) &&
        std::ranges::none_of(peers_.all(), is_former_voter))
        return false;
    const bool unused = is_unused();
    const GroupSpec& spec = context_.options.spec;
    const std::uint32_t seat_floor = group_.machine->founding().seats() / 2 + 1;
    // The members that are free to found must meet two conditions: they are a majority of `size`,
    // and the remaining members are too few for a quorum of this incarnation. The second condition
    // can be stricter if there are more members than seats.
    const auto can_replace_it = [&](std::uint32_t size) {
        const std::uint32_t needed = std::max(size / 2 + 1, size - std::min(size, seat_floor) + 1);
        const auto is_free = [&](const auto& each) {
            const Peer& peer = each.second;
            // An earlier reply may date from before the peer entered this incarnation.
            if (peer.answered_at <= seen_.leader_heard_at) return false;
            const wire::Standing& theirs = peer.standing;
            // Once this member has seen an entry commit, such as a roster change, only peers that
            // are in no incarnation are free. They may be founders that missed the commit and
            // abandoned this incarnation.
            if (!unused) return !theirs.incarnation && may_found(context_, peers_, peer);
            return (!theirs.incarnation || (theirs.unused && !theirs.quorum)) &&
                   may_found(context_, peers_, peer, size);
        };
        return std::ranges::count_if(peers_.all(), is_free) + (unused ? 1 : 0) >=
               std::int64_t{needed};
    };
    // Also try the size from this member's options if it exceeds the stored size. The operator may
    // have raised it, and peers may be waiting to found with the larger size.
    return can_replace_it(spec.size) ||
           (sizes_.configured() > spec.size && can_replace_it(sizes_.configured()));
}

bool QuorumWatch::is_empty() const {
    if (!group_.raft || !context_.options.spec.durable) return false;
    // Check the whole log, because an entry may have committed without this member knowing.
    return !was_used(group_.raft->log().last_index());
}

bool QuorumWatch::is_unused() const {
    // This runs every heartbeat. The cheap first test usually avoids scanning the log.
    return group_.raft->commit_index() == 0 && !was_used(group_.raft->log().last_index());
}

bool QuorumWatch::was_used(raft::Index up_to) const {
    const raft::Log& log = group_.raft->log();
    if (log.snapshot()->index > 0) return true;
    bool used = false;
    for (raft::Index index = 1; index <= up_to && !used; ++index) {
        const raft::Entry& entry = log.at(index);
        used = entry.kind == raft::EntryKind::application;
        if (entry.kind != raft::EntryKind::command) continue;
        const auto command = consensus::decode(entry.data);
        used = command && !consensus::is_of_the_roster(*command) &&
               !base::is_one_of<consensus::RaiseLevel, consensus::RaiseEpoch>(*command);
    }
    return used;
}

bool QuorumWatch::check_stuck() {
    const raft::Index committed = group_.raft->commit_index();
    if (std::exchange(seen_.commit_index, committed) != committed) {
        seen_.progress_at = context_.now();
    } else if (committed >= group_.raft->log().last_index()) {
        seen_.progress_at = std::max(seen_.progress_at, seen_.leader_heard_at);
    }
    const Nanos timeout = 2 * context_.timing().election_max;
    return seen_.progress_at + timeout < context_.now() &&
           seen_.quorum_at + timeout >= context_.now();
}

}  // namespace quorate::group
