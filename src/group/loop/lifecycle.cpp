// Into an incarnation, into the group, and out of them.
#include <algorithm>
#include <deque>
#include <utility>

#include "group/loop/loop_impl.h"
#include "group/membership/joining.h"

namespace quorate::group {

namespace {
/// Large enough for the cost of a frame to vanish, small enough for followers to work on one while
/// the next is written.
constexpr std::size_t append_bytes = 32 * 1024;
/// 4 MiB on their way to a follower: at 200 ms there and back 20 MiB a second.
constexpr std::size_t appends_in_flight = 128;
}  // namespace

raft::Options GroupLoop::Impl::raft_options(Nanos withhold_until) {
    const Timing& timing = context_.timing();
    const MemberOptions& member = context_.options.member;
    const std::size_t chunk = context_.options.compaction.chunk_bytes;
    raft::Options options;
    options.self = context_.self;
    options.heartbeat = timing.heartbeat;
    options.election_min = timing.election_min;
    options.election_max = timing.election_max;
    options.clock_drift = member.clock_drift;
    options.withhold_until = withhold_until;
    options.seed = context_.random.next();
    options.max_append_bytes = append_bytes;
    options.max_in_flight = appends_in_flight;
    options.max_uncommitted_bytes = member.uncommitted_bytes;
    options.busy_rate = context_.options.busy_rate;
    options.snapshot_chunk_bytes = chunk;
    options.max_snapshot_in_flight_bytes = 8 * chunk;
    options.max_snapshot_bytes = context_.options.max_state_bytes;
    // Anybody may have sent what contradicts the group, or a state that nobody can read (rule 12).
    // With keys it is known who did; that one member must not stop the others all the same.
    options.senders_are_authenticated = false;
    options.read_state = [this] {
        return std::make_shared<ReceivedStateReader>(context_, group_.incarnation());
    };
    return options;
}

void GroupLoop::Impl::enter(std::shared_ptr<const raft::Snapshot> snapshot,
                            std::unique_ptr<consensus::StateMachine> machine,
                            Nanos withhold_until) {
    enter(std::make_unique<Raft>(raft_options(withhold_until), context_.time, std::move(snapshot)),
          std::move(machine));
    inside_->replica.begin();
}

void GroupLoop::Impl::come_back(io::LogStore::Stored stored) {
    // What the component was told of before is not told again, but for messages that it wants.
    const MemberOptions& member = context_.options.member;
    ReplayedLog again = replay_log(stored, member.role, member.replay_from);
    context_.story("comes back, run " + std::to_string(context_.run) + ", applied " +
                   std::to_string(stored.applied));
    sizes_.came_back(again.machine->coming_size());
    armed_actions_.acted_before(stored.acted);
    if (stored.rebooted) armed_actions_.machine_started_anew();
    enter(std::make_unique<Raft>(raft_options(promises_.withhold_until()), context_.time,
                                 std::move(stored.base), stored.hard_state,
                                 std::move(stored.entries), stored.applied),
          std::move(again.machine));
    timings_.wait_out_former_life();
    armed_actions_.acted_before(base::long_ago);
    if (stored.rebooted) inside_->replica.machine_started_anew();
    for (const auto& [poll, action] : group_.machine->actions()) miss_for_good(action);
    // They may have started again elsewhere meanwhile: that nobody listens there proves nothing.
    peers_.forget_places();
    if (member.replay_from) replay(std::move(again));
}

void GroupLoop::Impl::miss_for_good(const consensus::Action& action) {
    if (!armed_actions_.is_by_former_clock(action)) return;
    inside_->replica.note_act(action.terms.at);
}

void GroupLoop::Impl::replay(ReplayedLog again) {
    std::deque<Event> events{Replay{again.from}};
    // There may be a million: none is held twice.
    for (; !again.messages.empty(); again.messages.pop_front()) {
        ReplayedLog::Said& said = again.messages.front();
        events.emplace_back(message_of(std::move(said.message), said.term));
    }
    context_.outbox.replay(std::move(events));
}

void GroupLoop::Impl::enter(std::unique_ptr<Raft> raft,
                            std::unique_ptr<consensus::StateMachine> machine) {
    group_.enter(std::move(raft), std::move(machine));
    group_clock_.enter(group_.incarnation(), context_.time);
    sizes_.entered();
    timings_.follow(0);
    context_.measurements.on_local_stall();
    observation_.elections().entered(now(), false);
    founding_.reset();
    joining_.stop();
    promises_.forget_founding();
    promises_.heard_of(group_.epoch());
    watch_.entered();
    leadership_.on_turn();
    for (const MemberRecord& member : group_.roster()) meet(member);
    inside_.emplace(
        context_, group_, peers_, post_, detection_, watch_, sizes_, action_clocks_, proposer_,
        mailbox_, store_, last_write_,
        [this](std::uint64_t request) {
            if (!client_desk_.refused(request)) proposer_.stuck(request);
        },
        Replica::Steps{
            .before_output = [this] { board_.on_configuration(); },
            .before_sending =
                [this] {
                    board_.withdraw_lease(group_.raft->lease_until());
                    timekeeper_.on_raft_step();
                },
            .send = [this](const std::vector<raft::Outgoing>& messages) { send_raft(messages); },
            .take_effect = [this](consensus::Effect& effect) { take_effect(effect); },
            .take_state = [this](const raft::Snapshot& snapshot) { take_state(snapshot); }});
    proposer_.entered(inside_->appender, inside_->forwarder);
    armed_actions_.restored(*group_.machine, {});
    client_desk_.begin_anew();
    context_.status_changed();
    if (!group_.has(context_.self)) return;
    tell_joined();
    poll_recorder_.restored();
    inside_->own_votes.ask_for_missed({});
}

/// A member of the roster, as that has it.
void GroupLoop::Impl::meet(const MemberRecord& member) {
    // What it has said itself since it started again is newer.
    if (post_.has_started_since(member)) return;
    notice_run(member.id, member.run);
    post_.remember(member);
    if (member.id == context_.self) return;
    peers_.introduce(member.id, {member.name, member.endpoint, member.role}, now());
}

void GroupLoop::Impl::notice_run(MemberId id, std::uint64_t run) {
    if (id == context_.self || !detection_.starts_again(id, run)) return;
    messages_.starts_again(id);
    post_.forget(id);
}

void GroupLoop::Impl::tell_joined() {
    context_.joined = context_.was_joined = true;
    sizes_.joined();
    if (group_.raft) timings_.wait_out_former_life();
    joining_.stop();
    context_.story("is in, " + std::to_string(group_.roster().size()) + " members");
    context_.outbox.post(Joined{group_.incarnation(), board_.status().members});
    if (!context_.is_leaderless()) watch_.tell_quorum();
    messages_.admit_waiting();
}

/// Gives up the incarnation, and with it the id; the promises stay (rules 3, 5 and 6).
void GroupLoop::Impl::give_up(const std::string& why) {
    if (context_.options.probe.gives_up) context_.options.probe.gives_up();
    context_.story("gives its incarnation up: " + why);
    const IncarnationId previous = group_.incarnation();
    promises_.back(previous, promised_until());
    withdraw_leases();
    sizes_.take_along();
    // The id is gone for good: who waits for it needn't.
    for (const MemberId& id : group_.raft->configuration().everyone()) {
        if (id == context_.self || peers_.is_dead(id) || leadership_.is_kept()) continue;
        post_.send_to(id, wire::Farewell{group_.term(), group_.inheritance.has_value()});
    }
    watch_.tell_leader_lost();
    observation_.elections().left(now());
    inside_->own_votes.fail_early(ErrorCode::lost,
                                  "the incarnation was given up, and its polls with it");
    inside_->syncs.fail_all(ErrorCode::no_quorum, "the incarnation was given up: ask the next one");
    for (const auto& [id, poll] : group_.machine->open_polls()) inside_->own_votes.tell_lost(poll);
    armed_actions_.disarm_all("the incarnation that agreed on it was given up");
    proposer_.fail_all("the incarnation was given up, and what it had not agreed on");
    fail_early_requests(ErrorCode::no_quorum,
                        "the incarnation was given up before a leader could be asked");
    inside_->leadership_transfer.fail("the incarnation was given up");
    questions_.end_all(ErrorCode::lost,
                       "the incarnation was given up, and with it this member's id");
    leave_incarnation();
    become_another();
    joining_.stop();
    founding_.look_anew();
    founding_.may_try_at_once();
    // A peer may have become somebody else: everybody is asked anew.
    peers_.greet_all_again(now());
    context_.status_changed();
    context_.outbox.post(GroupReset{previous, context_.self});
}

/// What is gone with it is in `inside_`; incarnation.h tells what isn't, and why.
void GroupLoop::Impl::leave_incarnation() {
    poll_recorder_.will_give_up();
    inside_.reset();
    group_.leave();
    context_.joined = false;
    proposer_.left();
    watch_.left();
    client_desk_.begin_anew();
}

/// Nobody knows this member by the id that it takes now: whatever goes by ids begins anew.
void GroupLoop::Impl::become_another() {
    context_.take_another_id();
    post_.forget_all();
    links_.begin_anew();
    messages_.begin_anew();
    detection_.forget_all();
    // The group may continue from backups, whose runs are lower than those seen so far.
    if (context_.run == 0) peers_.forget_runs();
}

/// Before a word goes out by which others may have leadership, or its locks.
void GroupLoop::Impl::withdraw_leases() {
    board_.withdraw_lease();
    if (inside_) inside_->session_lease.withdraw();
}

/// Whether the leader that contradicts this member has a quorum behind it, and has had for a while.
/// Anybody may have sent frames in its name: so it is asked itself, again and again, and each
/// answer has to say that it holds its lease (rule 12).
bool GroupLoop::Impl::is_overruled() {
    const Nanos election_max = context_.timing().election_max;
    const Nanos since = inside_ ? group_.raft->contradicted_since() : base::never;
    const Peer* leader = since == base::never ? nullptr : peers_.find(group_.leader());
    if (leader != nullptr) ask_for_proof(group_.leader());
    const bool leads = leader != nullptr && leader->standing.lease &&
                       leader->standing.incarnation == group_.incarnation() &&
                       leader->answered_at >= since && leader->answered_at + election_max >= now();
    if (!leads) not_overruled_at_ = now();
    // While this member was stopped itself, it asked nobody (rule 10).
    return now() - std::max(not_overruled_at_, context_.stall_ended_at) >= 2 * election_max;
}

/// The group goes on without what this member holds to be agreed. Nobody goes on from a disk in a
/// volatile group, so that comes about in durable ones alone.
void GroupLoop::Impl::give_way_to(MemberId leader) {
    if (context_.run == 0) return give_up("its leader contradicts what was agreed");
    refuse(
        "what its data directory holds as agreed contradicts the group: directories were put back "
        "from copies of an earlier day, this one or those of the others. Run `quorate repair` on "
        "this one, and it gets what the others have",
        leader);
}

/// The group doesn't let this member in, ever.
void GroupLoop::Impl::refuse(const std::string& why, MemberId by) {
    const std::string who = by ? " by " + by.hex().substr(0, 8) : "";
    context_.story("is refused" + who + ": " + why);
    context_.outbox.post(Refused{why});
    finish();
}

void GroupLoop::Impl::finish() {
    if (finished_) return;
    withdraw_leases();
    say_farewell();
    if (inside_) watch_.tell_leader_lost();
    armed_actions_.disarm_all("this member has left");
    proposer_.finished();
    if (inside_) {
        inside_->own_votes.fail_early(ErrorCode::left,
                                      "this member left, and knew no poll of that id");
        inside_->leadership_transfer.fail("this member left before it was known");
    }
    questions_.end_all(ErrorCode::left, "this member left before it was answered");
    fail_early_requests(ErrorCode::left, "this member left before a leader could be asked");
    if (leaving_.request() != 0) context_.done(leaving_.request());
    context_.story("is out");
    if (inside_) {
        inside_->syncs.fail_all(ErrorCode::left, "this member left before it was up to date");
        inside_->replica.note_told();
    }
    leave_incarnation();
    group_.members_met.clear();
    finished_ = true;
    context_.status_changed();
    observation_.publish_elections();
    client_desk_.publish();
    board_.publish();
}

void GroupLoop::Impl::say_farewell() {
    if (context_.is_leaderless()) return leaderless_.say_farewell();
    if (!inside_ || leadership_.is_kept()) return;
    const raft::Configuration& configuration = group_.raft->configuration();
    const wire::Farewell farewell{group_.term(), context_.leaving};
    // The log tells the others; only those whose votes it may cost a moment need another word.
    const bool told = !group_.has(context_.self);
    for (const MemberRecord& member : group_.roster()) {
        if (member.id == context_.self) continue;
        if (told && !configuration.is_voter(member.id)) continue;
        post_.send(member.id, post_.endpoint_of(member), farewell);
    }
    for (const MemberId& id : configuration.distinct_voters()) {
        // One that said nothing lately is gone: a link to it would only hold up the end.
        const Peer* peer = peers_.find(id);
        const bool heard = peer && peer->raft_heard_at + context_.timing().peer_timeout > now();
        if (id != context_.self && !group_.has(id) && !peers_.is_dead(id) && heard) {
            post_.send_to(id, farewell);
        }
    }
}

}  // namespace quorate::group
