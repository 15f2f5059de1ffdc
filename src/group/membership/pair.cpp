#include "group/membership/pair.h"

#include <algorithm>
#include <utility>

#include "consensus/epochs.h"
#include "support/reserved_properties.h"

namespace quorate::group {

namespace {

/// A member reports its disk as stalled after 5 s, so the disk has hung for 20 s after this time.
constexpr Nanos tolerated_stall = std::chrono::seconds(15);

bool has_program(const std::vector<Property>& properties) {
    return std::ranges::count(properties, support::program_property, &Property::name) > 0;
}

/// Returns 0 for one member of a pair, and 1 for the other.
unsigned side_of(MemberId self, MemberId other) {
    return self < other ? 0 : 1;
}

/// Returns the next epoch after `highest` whose parity is that of `side`. Ignores the date, so that
/// the epoch stays below that of a later founding by members that know no epoch.
std::uint64_t next_epoch_of(unsigned side, std::uint64_t highest) {
    const std::uint64_t next = consensus::epoch_after(highest, {});
    return next % 2 == side ? next : consensus::epoch_after(next, {});
}

}  // namespace

bool may_take_second_vote(const Context& context, const GroupState& group,
                          const MemberRecord& member) {
    // A component publishes its program through `readiness`, and `quorate run` as a property.
    const RetainedSettings& own = *context.options.retained;
    const bool is_under_run = group.leads() && !own.readiness && has_program(own.properties);
    return !is_under_run || has_program(member.properties);
}

bool Pair::is_sole_voter() const {
    if (!context_.options.spec.pair || !group_.raft) return false;
    return group_.raft->is_voter() && !other_voter();
}

bool Pair::ignores_request(raft::Term term) {
    if (!context_.options.spec.pair || context_.options.member.role != Role::observer ||
        term >= group_.raft->term())
        return false;
    const Nanos now = context_.now();
    if (std::exchange(ignored_at_, now) + context_.timing().election_max < now ||
        group_.raft->hears_leader(context_.time))
        ignored_since_ = now;
    return true;
}

/// Returns a voter other than this member, or an empty id if there is none.
MemberId Pair::other_voter() const {
    const raft::Configuration& configuration = group_.raft->configuration();
    for (const auto* half : {&configuration.voters, &configuration.outgoing}) {
        for (const MemberId id : *half) {
            if (id != context_.self) return id;
        }
    }
    return {};
}

/// Returns whether this member's log is known to hold every committed entry. The entry at the
/// applied index is no older than this process's Join, and has committed with this member as a
/// voter. The other member cannot commit alone until this log removes the vote, except through
/// continue_alone().
bool Pair::holds_every_write() const {
    if (!group_.raft || !context_.life.is_admitted()) return false;
    const raft::Index applied = group_.raft->handed_out();
    return applied > 0 && group_.raft->log().keeps_vote_since(applied, context_.self);
}

/// Returns the time of the other voter's last frame, or the end of this member's last stall.
Nanos Pair::silent_since() const {
    return std::max(failure_detector_.last_heard_at(other_voter()), context_.stall_ended_at);
}

std::optional<Error> Pair::find_refusal() const {
    if (!context_.options.spec.pair || context_.options.member.role != Role::member) {
        return Error{ErrorCode::bad_argument,
                     "only a full member of a pair can continue alone: this member is an observer, "
                     "or its group lacks GroupSpec::pair"};
    }
    if (context_.life.is_leaving())
        return Error{ErrorCode::left, "this member is leaving the group"};
    if (is_sole_voter() || holds_every_write()) return std::nullopt;
    return Error{ErrorCode::refused,
                 std::string("this member cannot continue alone, because it may lack acknowledged "
                             "writes: it has not been a voter beside the other member since it "
                             "started. Start the other member") +
                     (context_.run > 0 ? ". Only if that member's data is permanently lost, see "
                                         "`quorate recover --help`"
                                       : ". Only if its machine is off, restart this member and "
                                         "run `quorate continue-alone`, which discards the state")};
}

void Pair::continue_alone(Completion done) {
    if (auto refusal = find_refusal()) return done(std::move(refusal));
    if (!pending_)
        pending_ = Pending{{}, context_.now(), peers_.start_of(other_voter()), is_sole_voter()};
    pending_->completions.push_back(std::move(done));
    context_.timers.arm(Timer::membership_watch, now());
}

void Pair::on_turn(bool is_disk_full) {
    if (!context_.options.spec.pair || !group_.raft) return;
    if (pending_) advance(*pending_);
    const raft::Index index = group_.raft->configuration_index();
    if (std::exchange(configuration_index_, index) != index || configured_at_ == base::never)
        configured_at_ = context_.now();
    watch_other_disk();
    update_silent_peer(is_disk_full);
    arm_timers();
    if (is_sole_voter()) return poll_other_member();
    replaced_endpoint_.clear();
}

/// Requests Hellos to a full member without a vote, because only its reply shows whether it is a
/// rival. Roster members get no periodic Hellos, and a delayed JoinRequest can put a rival there.
void Pair::poll_other_member() {
    if (replaced_endpoint_.empty()) {  // After a restart, only the stored state has the endpoint.
        for (const MemberRecord& member : group_.machine->departed()) {
            if (member.role == Role::member) replaced_endpoint_ = member.endpoint;
        }
    }
    if (!replaced_endpoint_.empty()) peers_.add_target(replaced_endpoint_, context_.now());
    for (const MemberRecord& member : group_.roster()) {
        const Peer* peer = member.role == Role::member ? peers_.find(member.id) : nullptr;
        if (peer != nullptr && member.id != context_.self)
            peers_.request_within(peer->address.endpoint, context_.timing().election_max);
    }
}

/// Returns whether the other voter has no leader and sends no Raft messages, as with a full disk.
/// It then blocks the pair like a dead member, although it replies to Hellos.
bool Pair::is_mute(const Peer& peer) const {
    const Timing& timing = context_.timing();
    const Nanos since = std::max({peer.raft_heard_at, context_.stall_ended_at, configured_at_});
    return !peer.standing.leader &&
           since + timing.peer_timeout + 2 * timing.election_max <= context_.now();
}

/// Raft reports the other member's disk only while there is a leader. The last report holds
/// meanwhile, so that the fence that ends the leadership does not interrupt silent_peer().
void Pair::watch_other_disk() {
    const MemberId other = other_voter();
    const base::Start start = peers_.start_of(other);
    if (std::exchange(stalled_start_, start) != start) stalled_at_ = base::never;
    if (!group_.raft->hears_leader(context_.time)) return;
    stalled_at_ =
        group_.raft->is_disk_stalled(other) ? std::min(stalled_at_, context_.now()) : base::never;
}

void Pair::update_silent_peer(bool is_disk_full) {
    const Peer* peer = context_.life.is_leaving() ? nullptr : peers_.find(other_voter());
    // A member that cannot write would gain nothing by a fence.
    const bool is_silent = peer != nullptr && !is_disk_full &&
                           !group_.raft->is_disk_stalled(context_.self) &&
                           (silent_since() + context_.timing().election_max <= context_.now() ||
                            is_mute(*peer) || stalled_at_ <= context_.now() - tolerated_stall) &&
                           holds_every_write();
    const std::string_view name = is_silent ? peer->intro.name : std::string_view();
    if (name == silent_peer_) return;
    silent_peer_ = name;
    context_.status_changed();
}

void Pair::advance(Pending& pending) {
    const Nanos now = context_.now();
    if (now >= pending.since + request_timeout) {
        return finish(pending.has_continued
                          ? Error{ErrorCode::unknown_outcome,
                                  "this member continues alone, but has no lease after about 5 s: "
                                  "check its disk"}
                          : Error{ErrorCode::timeout,
                                  "this member could not continue alone within about 5 s: check "
                                  "its disk, and retry"});
    }
    // The other member may have given up its vote meanwhile.
    pending.has_continued |= is_sole_voter();
    if (pending.has_continued) return;
    if (const auto refusal = find_refusal()) return finish(refusal);
    const MemberId other = other_voter();
    // A frame that was in transit during the call disproves nothing, but a restart does.
    if (failure_detector_.last_heard_at(other) > pending.since + context_.timing().election_min ||
        peers_.start_of(other).run != pending.other_start.run) {
        return finish(Error{ErrorCode::refused,
                            "this member cannot continue alone, because the other member is "
                            "running: stop it, or switch its machine off"});
    }
    if (now < silent_since() + context_.longest_lease()) return;
    const unsigned side = side_of(context_.self, other);
    const consensus::RaiseEpoch raise{next_epoch_of(side, group_.latest_epoch())};
    pending.has_continued =
        group_.raft->continue_alone(context_.time, side, consensus::encode(raise));
    context_.wake_at(now + std::chrono::milliseconds(pending.has_continued ? 0 : 1));
    if (!pending.has_continued) return;
    context_.log_warning("continuing alone in epoch " + std::to_string(raise.epoch) +
                         ", because the other member's machine is stated to be off");
    if (const Peer* peer = peers_.find(other)) replaced_endpoint_ = peer->address.endpoint;
    failure_detector_.declare_dead(other, "its machine is stated to be off");
}

void Pair::complete_requests() {
    if (pending_ && pending_->has_continued && group_.raft->is_up_to_date() && holds_raft_lease() &&
        watch_.has_confirmed_quorum())
        finish(std::nullopt);
}

void Pair::finish(const std::optional<Error>& error) {
    const std::vector<Completion> completions = std::move(pending_->completions);
    pending_.reset();
    for (const Completion& done : completions) done(error);
}

void Pair::left() {
    silent_peer_.clear();
    configured_at_ = stalled_at_ = base::never;
    ignored_at_ = base::long_ago;
    if (!pending_) return;
    finish(Error{context_.life.is_leaving() ? ErrorCode::left : ErrorCode::lost,
                 "this member left its group or incarnation before it held the lease alone"});
}

void Pair::arm_timers() {
    const Nanos silent_at = silent_since() + context_.timing().election_max;
    const bool is_healthy = other_voter() && group_.leader() && now() < silent_at &&
                            stalled_at_ == base::never && silent_peer_.empty() && !pending_;
    if (!is_healthy) context_.timers.arm(Timer::membership_watch, now());
    if (!other_voter()) return;
    const Nanos may_continue_at =
        pending_ ? silent_since() + context_.longest_lease() : base::never;
    for (const Nanos due : {silent_at, may_continue_at}) {
        if (due > now()) context_.timers.arm(Timer::pair, due);
    }
}

bool Pair::is_rival(MemberId id, const Peer& peer, Nanos asked_at) const {
    if (!context_.options.spec.pair || !peer.standing.lease || peer.standing.leader != id)
        return false;
    // A reply from before the latest configuration may describe this member's own predecessor.
    const Raft& raft = *group_.raft;
    return raft.configuration_index() == configuration_index_ && asked_at >= configured_at_ &&
           !raft.configuration().is_voter(id) && (is_sole_voter() || holds_raft_lease());
}

bool Pair::settle_rivalry(MemberId id, const Peer& rival, Nanos led_for) {
    const Timing& timing = context_.timing();
    if (std::exchange(reported_rival_, id) != id) {
        context_.log_warning("split detected: " + rival.intro.name + " at " +
                             rival.address.endpoint +
                             " holds a lease without this member, so one of the two must stop");
        context_.outbox.post(Split{group_.incarnation(), group_.incarnation()});
    }
    peers_.request_within(rival.address.endpoint, timing.heartbeat);
    const std::uint64_t ours = group_.latest_epoch();
    const std::uint64_t theirs = rival.standing.token_epoch;
    if (!context_.life.is_admitted() && !group_.leads()) {
        // This process has not acted yet, so it must not displace a running member.
        group_.raft->withhold(context_.time.raw + timing.election_max + timing.heartbeat);
        return ours <= theirs;
    }
    // The margin exceeds the age of a reply, so that at most one member counts as the senior.
    const Nanos theirs_led_for = rival.standing.seniority.value_or(wire::Seniority{}).led_for;
    const bool is_senior = led_for - timing.peer_timeout > theirs_led_for;
    if (ours < theirs && !is_senior) return true;
    if (ours <= theirs && (is_senior || context_.self < id)) raise_epoch_above(id, theirs);
    return false;
}

void Pair::note_epoch(MemberId id, const wire::Standing& theirs) {
    if (!context_.options.spec.pair || !group_.leads() || theirs.leader ||
        theirs.incarnation != group_.incarnation() || group_.raft->configuration().is_voter(id))
        return;
    if (theirs.token_epoch > group_.latest_epoch()) raise_epoch_above(id, theirs.token_epoch);
}

void Pair::raise_epoch_above(MemberId rival, std::uint64_t epoch) {
    const std::uint64_t ours = group_.latest_epoch();
    const std::uint64_t raised =
        next_epoch_of(side_of(context_.self, rival), consensus::covering_epoch(ours, epoch));
    if (!group_.leads() || raised <= ours) return;
    context_.log_info("raising the epoch to " + std::to_string(raised) +
                      ", because the other member of the pair has also continued alone");
    propose_(consensus::RaiseEpoch{raised});
}

}  // namespace quorate::group
