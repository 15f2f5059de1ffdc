#include "group/membership/founding.h"

#include <algorithm>
#include <bit>
#include <tuple>

#include "base/drift.h"
#include "codec/snapshot_image.h"
#include "consensus/epochs.h"
#include "consensus/seats.h"
#include "group/membership/carried_state.h"
#include "group/membership/discovery_rules.h"
#include "group/membership/founders.h"

namespace quorate::group {

namespace {
/// Returns the median of the founders' wall clocks, which determines the new epoch. With an even
/// count, returns the middle value nearer to `own`.
///
/// The median ignores a single clock that is far ahead. An epoch taken from such a clock would be
/// higher than the epochs of later incarnations, but epochs must increase.
Nanos median_time(Nanos own, const std::map<MemberId, Nanos>& others) {
    std::vector<Nanos> all{own};
    for (const auto& [id, time] : others) all.push_back(time);
    std::ranges::sort(all);
    return std::clamp(own, all[(all.size() - 1) / 2], all[all.size() / 2]);
}
}  // namespace

Nanos Founding::age_limit() const {
    return base::shorter_than(context_.timing().election_min, context_.options.member.clock_drift);
}

/// Returns a random backoff, so that two members that proposed at the same time are unlikely to
/// collide again.
Nanos Founding::random_backoff() {
    return context_.random.between(context_.timing().election_max,
                                   2 * context_.timing().election_max);
}

/// Returns whether a leader lease from before this member's restart may still be in use
/// (MemberOptions::keeps_lease).
///
/// If so, this member must take no part in a founding. Members normally wait after startup for old
/// leases to expire (election_hold_off.h). But a founding that all members accept ends that wait
/// early, so the new leader's lease could overlap with the old one.
bool Founding::may_have_kept_lease() const {
    return context_.options.member.keeps_lease && hold_off_.withholds(context_.time);
}

bool Founding::waits_for_better_claim() const {
    return std::ranges::any_of(peers_.all(), [&](const auto& each) {
        return has_better_claim(context_, group_, each.first, each.second) &&
               may_found(context_, peers_, each.second);
    });
}

void Founding::remember_data_holders(const std::vector<io::DataHolder>& stored) {
    for (const io::DataHolder& holder : stored) data_holders_[holder.endpoint] = {holder};
}

void Founding::note_data(const wire::Header& from, const wire::Introduction& sender,
                         const wire::Standing& standing) {
    if (group_.raft || !context_.options.spec.durable || from.run == 0 ||
        sender.role == Role::observer)
        return;
    if (standing.incarnation && !standing.unused && !standing.empty) {
        const bool is_new = !data_holders_.contains(sender.endpoint);
        if (is_new && data_holders_.size() >= context_.options.member.peers)
            data_holders_.erase(data_holders_.begin());
        data_holders_[sender.endpoint] = {
            {sender.endpoint, sender.name, sender.role == Role::witness},
            context_.now(),
            standing.quorum};
        holders_changed_ |= is_new;
    } else if (!standing.incarnation && !standing.only_joins) {
        // The operator has deleted the data.
        holders_changed_ |= data_holders_.erase(sender.endpoint) > 0;
    }
}

void Founding::store_data_holders() {
    if (context_.store == nullptr || context_.last_written < holders_write_ ||
        !std::exchange(holders_changed_, false))
        return;
    auto holders = std::make_shared<std::vector<io::DataHolder>>();
    for (const auto& [endpoint, holder] : data_holders_) holders->push_back(holder.peer);
    holders_write_ = ++context_.last_write;
    context_.store->write(holders_write_, {.data_holders = std::move(holders)});
}

bool Founding::is_running(const DataHolder& holder) const {
    return holder.heard_at + fresh_for(context_, peers_) + context_.timing().peer_timeout >
           context_.now();
}

/// Returns whether this member must not found the group, because a peer stores the group's data.
/// Even a silent peer blocks the founding, until that peer seems to have been replaced. It counts
/// as replaced once spec.size members, including this one, are reachable and in no incarnation.
bool Founding::waits_for_data() const {
    if (data_holders_.empty()) return false;
    const auto runs = [this](const auto& each) { return is_running(each.second); };
    return std::ranges::any_of(data_holders_, runs) ||
           visible_outsiders(context_, peers_).size() + 1 < context_.options.spec.size;
}

/// Returns a message that explains why this member must not take part in a founding, and what the
/// operator should do. Returns an empty string if the member may take part.
std::string Founding::why_forbidden() const {
    if (context_.now() < older_group_until_) return older_group_;
    if (waits_for_data()) {
        // Name the holder that offers the least drastic next step.
        const auto merit = [this](const auto& each) {
            const DataHolder& holder = each.second;
            const bool runs = is_running(holder);
            return std::tuple(runs && holder.has_quorum, !holder.peer.is_witness, runs);
        };
        const DataHolder& holder = std::ranges::max_element(data_holders_, {}, merit)->second;
        const std::string holds =
            holder.peer.name + " at " + holder.peer.endpoint + " holds the group's data";
        if (!is_running(holder)) {
            return holds +
                   ", but does not respond: start or reconnect it. To begin without that data, "
                   "stop each waiting member and delete the file data-holders in its data "
                   "directory";
        }
        if (holder.has_quorum)
            return holds + " and has a quorum: if this member does not join, check the network";
        return holds +
               ", but has no quorum: start the missing members or, if they are permanently lost, " +
               (holder.peer.is_witness
                    ? "delete that witness's data directory to begin without data"
                    : "stop the remaining ones and run `quorate recover` on the most complete data "
                      "directory (see `quorate inspect`), which discards the writes that only the "
                      "lost ones had");
    }
    return context_.life.only_joins()
               ? "this member only joins (join_only, or a repaired data directory), and has found "
                 "no group with a quorum: start the other members"
               : "";
}

/// Only a full member proposes, because the founder must be able to lead. Witnesses are invited,
/// and observers join later.
void Founding::begin_if_possible() {
    const GroupSpec& spec = context_.options.spec;
    context_.set_join_problem(why_forbidden());
    if (context_.options.member.role != Role::member || !context_.join_problem.empty())
        return restart_wait();
    if (fetch_.delays_founding()) return;
    const std::vector<MemberId> visible = visible_outsiders(context_, peers_);
    FounderCount count{.members = 1};
    for (const MemberId id : visible) count.add(peers_.find(id)->intro.role);
    const std::size_t present = count.usable();
    if (waits_for_better_claim()) return restart_wait();
    if (present < spec.founders()) {
        // This member proposes a founding after enough founders have been present for a while. Too
        // few are present now, so restart that wait. But tolerate a shortfall that is both brief
        // and small: in a large group, the cause is often just a late HelloReply.
        const bool is_short = context_.now() < majority_last_seen_at_ + fresh_for(context_, peers_);
        if (!is_short || 2 * present <= spec.founders() + 1) restart_wait();
        return;
    }
    majority_last_seen_at_ = context_.now();
    if (majority_seen_at_ == base::never) {
        majority_seen_at_ = context_.now();
        delay_ = random_backoff();
    }
    const bool all = present >= spec.size;
    // Count the peers that should propose before this member: the full members with smaller ids.
    const auto smaller = std::ranges::count_if(visible, [&](const MemberId& id) {
        // A member that carries over the most recent registry proposes first, whatever its id.
        if (group_.inheritance) return false;
        return id < context_.self && peers_.find(id)->intro.role != Role::witness;
    });
    Nanos ready_at = majority_seen_at_;
    const bool waits = context_.now() >= skips_wait_until_;
    if (!all && waits) ready_at += context_.timing().election_max;
    if (!all || may_have_kept_lease())
        ready_at = std::max(ready_at, when_over(hold_off_.withhold_until()));
    if (smaller > 0 && waits) ready_at += delay_;
    ready_at = std::max({ready_at, retry_at_, when_over(hold_off_.until())});
    // If many members propose at once, none gets a majority. So stagger them by id: the 4 smallest
    // go first, then the next 4, then 8, 16 and so on.
    const int turn = std::bit_width(static_cast<std::size_t>(smaller) / 4);
    ready_at += turn * 2 * context_.timing().election_max;
    if (context_.now() >= ready_at) {
        propose(visible);
        on_turn();
    } else {
        context_.wake_at(ready_at);
    }
}

bool Founding::found_alone() {
    if (own_ || context_.time.raw < std::max(hold_off_.withhold_until(), hold_off_.until()) ||
        fetch_.delays_founding())
        return false;
    propose({});
    found(choose_roster(false), false);
    return true;
}

void Founding::propose(const std::vector<MemberId>& invited) {
    const LoopOptions& options = context_.options;
    const MemberId self = context_.self;
    Own own;
    own.id = context_.random.id<IncarnationId>();
    own.sent = context_.time.elapsed;
    own.asked.insert(invited.begin(), invited.end());
    own.highest_epoch = hold_off_.highest_epoch();
    own.accepted[self] = {self, options.name, sender_.own_endpoint(),       options.member.role,
                          {},   context_.run, sender_.introduction().level, context_.start().token};
    own.waiting[self] = hold_off_.withholds(context_.time);
    // The proposer accepts its own founding. Like every member that accepts, it must then support
    // no other founding or leader for election_min.
    hold_off_.accept(own.id, context_.time.raw + context_.timing().election_min);
    accepted_spec_ = options.spec;
    wire::FoundingProposal body;
    body.founding = own.id;
    body.spec = options.spec;
    body.sent = own.sent;
    context_.log_info("proposed to found incarnation " + own.id.hex().substr(0, 8) + " with " +
                          std::to_string(invited.size()) + " other members",
                      LogModule::discovery);
    for (const MemberId& id : invited) sender_.send_to(id, body);
    own_ = std::move(own);
}

bool Founding::proposed(const wire::Header& from, const wire::FoundingProposal& proposal) {
    const Peer* peer = peers_.find(from.sender);
    const std::string endpoint = peer ? peer->address.endpoint : std::string{};
    wire::FoundingAck answer;
    answer.founding = proposal.founding;
    answer.self = sender_.introduction();
    answer.sent = proposal.sent;
    answer.highest_epoch = hold_off_.highest_epoch();
    answer.wall_seconds = static_cast<std::uint32_t>(
        std::clamp<std::int64_t>(context_.realtime_ms() / 1000, 1, UINT32_MAX));
    const bool promised =
        hold_off_.keeps_from(proposal.founding, context_.time) || may_have_kept_lease();
    const bool loses_data =
        group_.inheritance && !(peer && has_better_claim(context_, group_, from.sender, *peer));
    answer.accepted = !group_.raft && !context_.life.is_leaving() && why_forbidden().empty() &&
                      !own_ && !promised && !loses_data && proposal.spec == context_.options.spec &&
                      !fetch_.delays_founding();
    if (answer.accepted) {
        hold_off_.accept(proposal.founding, context_.time.raw + context_.timing().election_min);
        accepted_spec_ = proposal.spec;
        answer.waiting = hold_off_.withholds(context_.time);
        retry_at_ = context_.now() + random_backoff();
    }
    const bool accepted = answer.accepted;
    sender_.send(from.sender, endpoint, std::move(answer));
    return accepted;
}

void Founding::answered(const wire::Header& from, const wire::FoundingAck& answer) {
    if (!own_ || answer.founding != own_->id || answer.sent != own_->sent ||
        !own_->asked.contains(from.sender)) {
        ++context_.drops[DropCause::stale];
        return;
    }
    own_->answered.insert(from.sender);
    own_->highest_epoch = consensus::covering_epoch(own_->highest_epoch, answer.highest_epoch);
    own_->wall_clocks[from.sender] = std::chrono::seconds(answer.wall_seconds);
    // After accepting, the sender supports no other founding for election_min. So count the
    // acceptance only until election_min, less clock drift, has passed since the proposal was sent.
    if (answer.accepted && context_.time.elapsed - own_->sent < age_limit()) {
        own_->accepted[from.sender] = {
            from.sender, answer.self.name, answer.self.endpoint, answer.self.role,
            {},          from.run,         answer.self.level,    from.token};
        own_->waiting[from.sender] = answer.waiting;
    }
    on_turn();
}

void Founding::on_turn() {
    if (waits_for_data()) return abandon("a peer holds the group's data");
    // Abandon the proposal if this member's spec has changed since it proposed. The other founders
    // computed their promises from the old timing, and drop a FoundingDone with any other spec.
    if (context_.options.spec != accepted_spec_)
        return abandon("the group's size or timing changed");
    const Nanos age = context_.time.elapsed - own_->sent;
    if (age >= age_limit()) return abandon("too few members accepted it in time");
    const Nanos timeout = context_.timing().election_min / 2;
    const bool by_all = own_->accepted.size() >= context_.options.spec.size;
    const bool all_answered = own_->answered.size() >= own_->asked.size();
    const bool waited = all_answered || age >= timeout;
    std::vector<MemberRecord> roster = choose_roster(by_all);
    const bool self_counts = by_all || !own_->waiting[context_.self];
    if (by_all || (waited && roster.size() >= context_.options.spec.founders() && self_counts)) {
        found(std::move(roster), by_all);
    } else if (all_answered) {
        abandon("too few members accepted");
    } else {
        context_.wake_at(context_.now() + (waited ? age_limit() : timeout) - age);
    }
}

void Founding::found(std::vector<MemberRecord> roster, bool by_all) {
    wire::FoundingDone done;
    done.by_all = by_all;
    done.founding.incarnation = own_->id;
    done.founding.epoch = consensus::epoch_after(
        own_->highest_epoch, median_time(context_.clock.realtime(), own_->wall_clocks));
    done.founding.spec = accepted_spec_;
    for (MemberRecord& founder : roster) {
        if (is_tie_breaker(context_, peers_, founder.id))
            founder.properties = {consensus::tie_breaker_property()};
    }
    done.founding.roster = std::move(roster);
    done.founding.retimings = context_.retimed.count;
    done.founding.all_vote = context_.all_vote;
    const std::vector<MemberRecord>& founders = done.founding.roster;
    context_.log_info("founded incarnation " + own_->id.hex().substr(0, 8) + " with " +
                      std::to_string(founders.size()) + " members, epoch " +
                      std::to_string(done.founding.epoch));
    for (const MemberRecord& member : founders)
        context_.audit.record_join(sender_.origin_of(member.id), member.name);
    if (group_.inheritance) {
        if (const std::string& donor = group_.inheritance->donor; !donor.empty()) {
            context_.log_warning("the group's state is carried over from " + donor +
                                 ", but recent writes may be missing");
        }
        // Send no FoundingDone, because the other founders would enter with an empty registry. They
        // enter with a snapshot from this leader instead, as they would after a lost FoundingDone.
        enter(done, &*group_.inheritance);
        return group_.raft->lead_as_founder(context_.time);
    }
    for (const MemberRecord& member : founders) {
        if (member.id != context_.self) {
            sender_.send(member.id, member.endpoint, done, IncarnationId{});
        }
    }
    founded(done);
    group_.raft->campaign(context_.time, raft::Trigger::founding);
}

/// Returns the initial roster, chosen from the members that accepted: the founder, then full
/// members, then no more witnesses than full members. Unless `by_all` is set, peers that are still
/// in their startup wait are left out. The roster is capped at the group's size, in case more
/// members are running.
std::vector<MemberRecord> Founding::choose_roster(bool by_all) {
    const std::size_t size = context_.options.spec.size;
    std::vector<MemberRecord> roster{own_->accepted[context_.self]};
    std::size_t witnesses = 0;
    for (const Role role : {Role::member, Role::witness}) {
        for (const auto& [id, record] : own_->accepted) {
            if (id == context_.self || record.role != role || roster.size() >= size) continue;
            if (!by_all && own_->waiting[id]) continue;
            const std::size_t members = roster.size() - witnesses;
            if (role == Role::witness && witnesses++ >= members) break;
            roster.push_back(record);
        }
    }
    return roster;
}

void Founding::abandon(const std::string& why) {
    if (!own_) return;
    context_.log_info("abandoned the proposal to found the group: " + why, LogModule::discovery);
    own_.reset();
    retry_at_ = context_.now() + random_backoff();
}

void Founding::reset() {
    data_holders_.clear();
    own_.reset();
    restart_wait();
}

void Founding::founded(const wire::FoundingDone& done) {
    const consensus::Founding& founding = done.founding;
    const bool named = std::ranges::count(founding.roster, context_.self, &MemberRecord::id) > 0;
    // Enter the new incarnation only if this member accepted its founding under the current member
    // id, and has entered no other incarnation since.
    //
    // The spec must also be the accepted one, because all founders must build the same initial
    // snapshot.
    if (group_.raft || context_.life.is_leaving() ||
        !hold_off_.has_accepted(founding.incarnation) || !named ||
        founding.spec != accepted_spec_) {
        ++context_.drops[DropCause::stale];
        return;
    }
    enter(done, nullptr);
}

void Founding::enter(const wire::FoundingDone& done, const CarriedState* inheritance) {
    const consensus::Founding& founding = done.founding;
    auto machine = std::make_unique<consensus::StateMachine>(founding);
    const consensus::SeatPlan seats = consensus::founding_seats(founding);
    auto snapshot = std::make_shared<raft::Snapshot>();
    snapshot->configuration.voters = seats.voters;
    snapshot->configuration.learners = seats.learners;
    snapshot->configuration.witnesses = seats.witnesses;
    snapshot->configuration.seats = seats.seats;
    if (inheritance != nullptr) {
        machine->take_registry(inheritance->registry);
        machine->take_user_machines(inheritance->machines, inheritance->level);
        snapshot->index = CarriedState::index;
        snapshot->term = 1;
    }
    snapshot->state = raft::State(std::make_shared<const codec::SnapshotImage>(*machine));
    const Nanos own = done.by_all ? base::long_ago : hold_off_.withhold_until();
    const Nanos withhold = hold_off_.withheld_in(founding.incarnation, own);
    if (done.by_all) hold_off_.stop_withholding(context_.time);
    enter_(std::move(snapshot), std::move(machine), withhold);
}

}  // namespace quorate::group
