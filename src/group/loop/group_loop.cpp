#include "group/loop/group_loop.h"

#include <algorithm>

#include "base/voters.h"
#include "group/loop/loop_impl.h"
#include "group/membership/carried_state.h"
#include "group/status/transfers.h"

namespace quorate::group {

namespace {
/// The longest interval between checks for request timeouts.
constexpr Nanos request_grain = std::chrono::milliseconds(100);
}  // namespace

GroupLoop::GroupLoop(LoopOptions options, io::Clock& clock, io::Transport& transport,
                     io::Mailbox& mailbox, io::Alarm& alarm, io::LogStore* store,
                     io::LogStore::Stored stored)
    : impl_(std::make_unique<Impl>(std::move(options), clock, transport, mailbox, alarm, store,
                                   std::move(stored))) {}
GroupLoop::~GroupLoop() = default;

void GroupLoop::turn(io::Inputs& inputs) {
    impl_->turn(inputs);
}
Nanos GroupLoop::next_deadline() const {
    return impl_->next_deadline();
}
std::uint64_t GroupLoop::untold_losses() const {
    return impl_->context_.outbox.untold();
}
bool GroupLoop::finished() const {
    return impl_->finished();
}
bool GroupLoop::has_backlog() const {
    return !impl_->backlog_.empty();
}
void GroupLoop::sync_for_backup(std::uint64_t ticket) {
    if (impl_->inside_) impl_->inside_->syncs.ask_for_backup(ticket);
}
std::uint64_t GroupLoop::take_synced_ticket() {
    return impl_->inside_ ? impl_->inside_->syncs.take_synced_ticket() : 0;
}
MemberId GroupLoop::id() const {
    return impl_->context_.self;
}
const Timing& GroupLoop::timing() const {
    return impl_->context_.timing();
}
const raft::Raft* GroupLoop::raft() const {
    return impl_->group_.raft.get();
}
const consensus::StateMachine* GroupLoop::machine() const {
    return impl_->group_.machine.get();
}
GroupStatus GroupLoop::status() const {
    return impl_->publisher_.status();
}
const DropCounters& GroupLoop::drops() const {
    return impl_->context_.drops;
}
Nanos GroupLoop::promised_until() const {
    return impl_->promised_until();
}

GroupLoop::Impl::Impl(LoopOptions options, io::Clock& clock, io::Transport& transport,
                      io::Mailbox& mailbox, io::Alarm& alarm, io::LogStore* store,
                      io::LogStore::Stored stored)
    : transport_(transport),
      store_(store),
      mailbox_(mailbox),
      context_(std::move(options), clock, mailbox),
      failure_detector_(context_, group_, peers_, sender_, transport,
                        [this](MemberId id) {
                            if (context_.is_leaderless())
                                leaderless_.remove_member(id, Departure::lost);
                        }),
      watch_(context_, group_, peers_, sender_, failure_detector_, sizes_,
             [this](MemberId leader, raft::Term term) {
                 diagnostics_.on_raft_step();
                 return diagnostics_.elections().why_elected(leader, term);
             }),
      founding_(context_, group_, peers_, sender_, hold_off_,
                [this](auto snapshot, auto machine, Nanos withhold_until) {
                    enter(std::move(snapshot), std::move(machine), withhold_until);
                    diagnostics_.elections().entered(now(), true);
                }),
      joining_(context_, group_, peers_, sender_, hold_off_,
               [this](auto snapshot, auto machine, Nanos withhold_until) {
                   enter(std::move(snapshot), std::move(machine), withhold_until);
               }),
      messages_(context_, group_, peers_, sender_,
                [this](MemberId from, const wire::AppMessage& message) {
                    if (message.address == wire::AppMessage::Address::news) {
                        if (program_) program_->on_news(message.data.view());
                        news_.arrived(from, message);
                    } else {
                        questions_.arrived(from, message);
                    }
                }),
      armed_actions_(context_, action_clocks_, alarm, poll_recorder_, mailbox.due_actions()),
      timekeeper_(context_, group_, group_clock_, action_clocks_.wall(), mailbox,
                  [this] { armed_actions_.follow(group_clock_); }),
      client_proxy_(
          context_, group_, sender_, mailbox,
          [this](std::uint64_t request, consensus::Command& command) {
              Payload bytes;
              if (group_.leads()) return !inside_->appender.take(command, bytes);
              inside_->forwarder.add(request,
                                     context_.copy_budget.charged(consensus::encode(command)));
              return inside_->forwarder.send_if_long();
          },
          [this](const wire::KeepClients& ask) {
              const auto kept = inside_->client_sessions.asked(ask, inside_->driver.applied_term());
              if (kept) client_proxy_.kept(*kept);
          }),
      inspections_(
          context_, group_, sender_, proposer_, pair_, diagnostics_.elections(), poll_recorder_,
          missing_,
          [this](Nanos deadline, std::function<void()> on_synced) {
              inside_->syncs.ask_for_client(deadline, std::move(on_synced));
          },
          [this] { return publisher_.status(); }) {
    context_.self = context_.random.id<MemberId>();
    context_.run = stored.run;
    context_.lineage.run = stored.run;
    if (context_.options.level >= consensus::level_of_start_tokens)
        context_.lineage.tokens = stored.tokens;
    if (stored.only_joins || context_.options.member.join_only) context_.life.forbid_founding();
    GroupSpec& spec = context_.options.spec;
    context_.all_vote = spec.max_voters == GroupSpec::max_size;
    spec.max_voters = base::exchanged_max_voters(spec);
    context_.outbox.set_requests_before(context_.numbers_before_run());
    founding_.remember_data_holders(stored.data_holders);
    if (stored.base || stored.refusal || stored.remains) {
        if (stored.self) context_.self = stored.self;
        stored_ = std::move(stored);
    }
    read_clock();
    last_turn_ = context_.time;
    next_deadline_ = context_.housekeeping_at = now();
    timings_.started(stored_ && !stored_->refusal && !stored_->remains);
    for (const std::string& seed : context_.options.member.seeds)
        peers_.add_target(seed, now(), true);
}

void GroupLoop::Impl::turn(io::Inputs& inputs) {
    read_clock();
    if (context_.life.phase() == Phase::created) {
        context_.life.apply(LifeEvent::start);
        context_.outbox.post(Started{context_.self, context_.options.name, transport_.endpoint()});
        access_.warn_if_token_is_weak();
        if (!context_.is_leaderless()) {
            // The properties survive a rejoin, whose options may differ.
            Property mark = consensus::tie_breaker_property();
            if (!context_.options.member.tie_breaker) mark.value.clear();
            properties_.assign(mark);
        }
        apply_readiness();
        if (stored_) recover(std::move(*stored_));
        stored_.reset();
        // Joining a leaderless group needs no peer. Join it before handling any request, so that a
        // message sent right after join_group() does not fail.
        if (context_.is_leaderless() && !finished()) look_for_group();
        if (finished()) {
            take_commands(inputs.commands);
            inputs.commands.clear();
            context_.outbox.post(Left{});
        }
    }
    if (finished()) {
        // This member has stopped, but its Left event may still be waiting for mailbox space. Fail
        // any new requests, and keep flushing the outbox.
        take_commands(inputs.commands);
        context_.outbox.flush();
        next_deadline_ = find_next_deadline();
        return;
    }
    context_.outbox.flush();
    context_.measurements.turn_began(now(), next_deadline_);
    if (inside_) inside_->driver.begin_turn();
    const bool interrupted = context_.copy_budget.is_spent();
    context_.copy_budget = CopyBudget(context_.options.copied_a_turn);
    notice_lateness();
    check_component_data();
    leadership_.on_turn();
    for (const io::Written& written : inputs.written) {
        context_.measurements.values().disk_syncs = written.syncs;
        if (written.number >= holders_write_) holders_write_ = 0;
        if (!disk_.take(written)) {
            finish();
        } else if (inside_) {
            inside_->driver.written(written);
            armed_actions_.written(written.number);
        }
    }
    for (const io::TransportEvent& event : inputs.arrived) {
        if (finished()) break;
        // Read the clock for each event. After a pause in mid-iteration, a stale reading would make
        // expired lease grants appear valid.
        read_clock();
        take(event);
    }
    for (const io::FrameArrived& held : restart_guard_.on_turn()) {
        if (!finished()) take_frame(held);
    }
    if (!finished()) mirrors_.on_turn();
    if (inside_ && !finished()) inside_->replica_reporter.on_turn(mailbox_.replicas());
    if (interrupted && !finished()) {
        // The previous iteration ran out of copy budget. Handle the requests that it postponed
        // before any new ones.
        go_on_with_requests();
        proposer_.on_turn();
    }
    take_commands(inputs.commands);
    for (io::ClientRequests& asked : inputs.clients) {
        if (asked.needs_no_login) inspections_.exempt_own_host();
        client_proxy_.asked(asked);
    }
    messages_.flush();
    read_clock();
    if (!finished()) settle();
    if (finished()) {
        take_commands({});             // Fails the requests in the backlog.
        context_.outbox.post(Left{});  // Posted last, after the responses to all requests.
    }
    last_turn_ = context_.time;
    next_deadline_ = find_next_deadline();
}

void GroupLoop::Impl::notice_lateness() {
    const Moment& time = context_.time;
    Nanos late = next_deadline_ < now() ? now() - next_deadline_ : Nanos{0};
    const Nanos asleep = (time.elapsed - last_turn_.elapsed) - (time.raw - last_turn_.raw);
    late += std::max(asleep, Nanos{0});
    if (next_deadline_ <= now()) publisher_.note_lateness(late);
    if (late < context_.timing().heartbeat) return;
    messages_.on_local_stall();
    if (group_.raft) group_.raft->stalled(time, late);
    if (late < context_.timing().election_min) return;
    // This member was stalled, so its peers' silence during that time does not indicate a failure.
    context_.log_info("the group's thread stalled for " + std::to_string(late.count() / 1000000) +
                      " ms");
    context_.stall_ended_at = now();
    context_.status_changed();  // The published status may be out of date.
    context_.measurements.on_local_stall();
    watch_.on_local_stall();
    if (founding_.is_under_way()) founding_.abandon("this member stalled");
    founding_.restart_wait();
}

void GroupLoop::Impl::settle() {
    if (group_.raft && group_.raft->next_deadline() <= now()) group_.raft->tick(context_.time);
    diagnostics_.on_raft_step();
    if (inside_ && !disk_.is_full()) inside_->driver.process_output();
    if (inside_ && group_.raft->commit_index() > CarriedState::index) group_.inheritance.reset();
    if (now() >= context_.housekeeping_at) on_heartbeat();
    if (now() >= questions_.next_deadline()) questions_.on_heartbeat();
    if (finished()) return;
    if (const auto order = hand_over_.take_due())
        sender_.send_to(order->to, timekeeper_.frame_for(*order));
    pair_.on_turn(disk_.is_full());
    notice_leader();
    if (inside_) {
        group_.leads() ? inside_->polls.on_turn() : inside_->polls.end_to_lead();
        if (context_.seat_check_due()) inside_->admission.on_heartbeat();
    }
    failure_detector_.on_turn();
    if (context_.life.phase() == Phase::seeking) look_for_group();
    if (context_.life.is_leaving()) continue_leaving();
    if (finished()) return;
    if (inside_) {
        const std::span<const io::LocalReplica> replicas = mailbox_.replicas();
        inside_->replica_reporter.on_turn(replicas);
        inside_->checkpoints.on_turn(replicas);
        machine_publisher_.on_turn(inside_->syncs, replicas);
        inside_->syncs.on_turn();
        inside_->lock_revoker.on_turn(leadership_.revokes_locks());
        inside_->session_lease.on_turn();
        inside_->member_sessions.on_turn();
        inside_->client_sessions.on_turn();
    }
    client_proxy_.on_turn();
    inspections_.on_turn();
    discovery_.on_turn();
    // Propose, send and apply whatever the steps above have produced.
    go_on_with_requests();
    proposer_.on_turn();
    if (inside_) inside_->forwarder.flush();
    if (inside_ && !disk_.is_full()) inside_->driver.process_output();
    // An applied entry may have proven that this member's data directory is a copy. Stop using the
    // directory before a lease is published.
    if (context_.life.is_copy() && inside_) retire_copied_directory({});
    if (finished()) return;
    notice_leader();
    diagnostics_.on_raft_step();
    diagnostics_.publish_elections();
    client_proxy_.publish();
    // Publish the machines before the lease, so that a new lease holder finds all commands there.
    publish_machines();
    if (program_) program_->on_turn();
    publisher_.publish();
    if (!inside_) return;
    pair_.complete_requests();
    persist_actions();
    inside_->session_lease.publish();
    // Complete syncs after publishing, so that the caller reads the state that it waited for.
    inside_->syncs.applied(inside_->driver.applied_index());
    publish_machines();
}

void GroupLoop::Impl::publish_machines() {
    if (!inside_) return;
    machine_publisher_.publish(inside_->driver.applied_index(), inside_->syncs.is_synced());
    if (leadership_.data().needs_takeover()) {
        publisher_.show_registry();
        leadership_.data().take_over();
    }
    check_component_data();
}

void GroupLoop::Impl::check_component_data() {
    leadership_.data().update(machine_publisher_.synced(), mirrors_.required_state());
}

void GroupLoop::Impl::complete_status(GroupStatus& status) {
    action_clocks_.wall().write_offset(status);
    context_.measurements.values().clock_offset = status.clock_offset;
    context_.measurements.values().clock_offset_error = status.clock_offset_error;
    status.other_leader = inside_ ? std::string_view(inside_->rivals.other_leader()) : "";
    status.keys_differ = key_comparison_.differing();
    status.silent_peer = pair_.silent_peer();
    status.waiting_for = waiting_for(context_, group_, peers_, watch_, joining_, missing_, status);
    if (status.waiting_for.empty() && !context_.life.is_leaving())
        status.waiting_for = leadership_.data().obstacle();
}

void GroupLoop::Impl::notice_leader() {
    if (!inside_) return;
    if (watch_.begins_to_lead()) {
        std::size_t polls_to_open = 0;
        group_.for_each_unapplied([&](const consensus::Command& command) {
            polls_to_open += std::holds_alternative<consensus::OpenPoll>(command) ? 1 : 0;
        });
        inside_->polls.begin_to_lead(polls_to_open);
        timings_.begins_to_lead();
    }
    if (const MemberId leader = watch_.report_leader()) {
        inside_->own_votes.send_all_again();
        inside_->leadership_transfer.follows(leader);
        if (program_) {
            program_->on_leader_elected(
                {group_.epoch(), group_.term()},
                diagnostics_.elections().why_elected(leader, group_.term()));
        }
        // Request admission from the new leader at once, because a restarted member cannot propose
        // the component's requests until it is admitted.
        if (!context_.life.is_admitted()) context_.wake_at(now());
    }
}

void GroupLoop::Impl::on_other_timing() {
    messages_.on_other_timing();
    // Abandon a founding in progress, because the members that accepted it computed their lease
    // grants from the previous timing.
    if (!group_.raft && founding_.is_under_way()) founding_.abandon("the timing changed");
}

void GroupLoop::Impl::look_for_group() {
    if (context_.is_leaderless()) {
        leaderless_.open();
        report_joined();
        return;
    }
    if (founding_.is_under_way()) founding_.on_turn();
    const MemberId former = context_.self;
    if (!inside_ && joining_.on_turn()) {
        founding_.restart_wait();
        context_.set_join_problem({});
    }
    // joining_.on_turn() may have given this member a new id. Peers then treat it as a new
    // receiver, and start the sequence numbers of their application messages at 0. Reset
    // `messages_` to match.
    if (context_.self != former) messages_.reset();
    if (!inside_ && !joining_.is_under_way() && !joining_.receives_state())
        founding_.begin_if_possible();
}

/// Stores which peers hold the group's data, because this blank member could otherwise found an
/// empty group after a restart. At most one such write is pending, however many peers reply.
void GroupLoop::Impl::store_data_holders() {
    if (store_ == nullptr || holders_write_ != 0) return;
    auto holders = founding_.take_changed_data_holders();
    if (!holders) return;
    holders_write_ = ++last_write_;
    store_->write(holders_write_, {.data_holders = std::move(holders)});
}

void GroupLoop::Impl::on_heartbeat() {
    context_.housekeeping_at = now() + std::min<Nanos>(context_.timing().heartbeat, request_grain);
    context_.status_changed();
    proposer_.on_heartbeat();
    timekeeper_.on_heartbeat();
    armed_actions_.on_heartbeat();
    sender_.forget_sent_bulk();
    disk_.check_progress(group_.raft.get());
    if (group_.leads()) {
        group_.raft->show_life(context_.time, [this](MemberId id) {
            return transport_.may_be_held_up(sender_.endpoint_of(id));
        });
    }
    if (inside_) {
        if (store_ != nullptr) inside_->stuck_leader.on_heartbeat(context_, *group_.raft);
        inside_->leadership_transfer.on_heartbeat();
        inside_->own_votes.on_heartbeat();
        inside_->expiry.on_heartbeat();
        if (const auto finish = timings_.finish()) proposer_.propose(*finish);
        inside_->ages.on_heartbeat();
        inside_->rivals.on_heartbeat();
        if (const auto raise = inside_->rivals.raise_epoch()) proposer_.propose(*raise);
        inside_->admission.on_heartbeat();
        // Without a quorum, probe the disconnected voters: if they have crashed, the group may have
        // to be reset. Skip this in a durable group, which waits for them to restart. Skip it in a
        // large group too: most of its members are not connected to each other, so their probes
        // would flood the network.
        if (!watch_.has_quorum() && !context_.options.spec.durable &&
            group_.roster().size() <= context_.options.crowd)
            failure_detector_.suspect_disconnected_voters();
        if (const auto why = watch_.check_quorum()) {
            group_.inheritance = inherit(context_, group_, peers_, watch_);
            give_up(*why);
        } else if (!watch_.has_quorum() && !context_.options.spec.durable &&
                   !context_.options.spec.pair && watch_.why_overdue() &&
                   majority_has_crashed(group_, peers_)) {
            // A majority has crashed, so this incarnation is lost. But the group can be reset only
            // once enough members have restarted. Cancel the scheduled timed actions now, so that
            // this member does not perform them alone in the meantime. The survivor of a pair
            // keeps them, because it may continue alone.
            armed_actions_.disarm_all(
                "a majority of the voters crashed after the action was agreed");
            armed_actions_.release_outcomes();
        }
        if (watch_.has_quorum() && group_.leader()) failure_detector_.reconsider();
        if (group_.raft && watch_.check_stuck()) transport_.report_no_progress();
    }
    if (!inside_) store_data_holders();
    if (is_overruled()) give_way_to(group_.leader());
    if (finished()) return;
    peers_.recount_peers();
    if (context_.is_leaderless()) leaderless_.on_heartbeat();
    if (inside_ && group_.machine->level() > context_.options.level) {
        return refuse(outdated_level_message(context_.options.group));
    }
    if (inside_ && !context_.life.is_leaving()) rejoin_if_needed();
    messages_.on_heartbeat();
    questions_.on_heartbeat();
    properties_.on_heartbeat();
    peers_.forget_silent(now(), context_.forgets_after(),
                         [&](MemberId id) { return group_.counts(id); });
    // Stop this member if all peers have been rejecting its key or token. If this member has
    // already joined, its key may simply not have reached all peers yet. Therefore:
    // - A joined member of a durable group never stops for this reason.
    // - A joined member of a volatile group stops only once it has no quorum and its wait for a
    //   leader has timed out.
    const bool is_alone =
        inside_ ? !context_.options.spec.durable && !watch_.has_quorum() && watch_.why_overdue()
                : group_.members_met.size() <= 1;
    if (is_alone && !context_.life.is_leaving()) {
        if (const auto why = access_.refused_by_all()) refuse(*why);
    }
    links_.on_heartbeat();
    path_watch_.on_heartbeat();
    key_comparison_.on_heartbeat();
    missing_.on_heartbeat();
    context_.audit.on_heartbeat();
    GroupMetrics& metrics = context_.measurements.values();
    metrics.may_fail = seats_.may_fail();
    metrics.transfers.clear();
    list_transfers(context_, group_, sender_, metrics.transfers);
    if (inside_) inside_->checkpoints.list_uploads(metrics.transfers);
    diagnostics_.publish_metrics();
}

/// Requests readmission if this member was evicted, has restarted since it was admitted, or has
/// lost contact with the leader.
void GroupLoop::Impl::rejoin_if_needed() {
    if (group_.has(context_.self, context_.run) && watch_.is_led()) return;
    // The snapshot may contain the admission, and the requests would slow it down on a thin link.
    if (group_.raft->receives_snapshot() && watch_.is_led() && !group_.leads()) return;
    if (group_.leads()) {
        inside_->admission.admit_self();
    } else {
        // Send a Hello first. It carries the random tokens of this data directory's starts, from
        // which the leader can tell whether the directory is a copy. The leader needs them before
        // it handles a restarted member's JoinRequest.
        if (context_.run > 0 && !context_.life.is_admitted() && group_.leader())
            discovery_.verify(sender_.endpoint_of(group_.leader()));
        joining_.ask_again();
        if (context_.run == 0 || context_.life.is_admitted() || watch_.is_led()) return;
        // This restarted member hears no leader. Peers may be dropping its frames because they
        // consider its data directory a copy. To find out, send a Hello to every roster member: a
        // HelloReply carries any such objection.
        //
        // Contacting only the seeds is not enough. The only seed may be the process on the original
        // directory, which has this member's id. This member ignores replies with its own id,
        // unless it is the sole voter (take_frame_with_own_id()).
        watch_.greet_members();
    }
}

Nanos GroupLoop::Impl::find_next_deadline() const {
    if (finished()) {
        return context_.outbox.empty() ? base::never : now() + context_.timing().heartbeat;
    }
    if (context_.copy_budget.is_spent()) return now();
    Nanos next = std::min(
        {context_.housekeeping_at, discovery_.next_deadline(), failure_detector_.next_deadline(),
         joining_.next_deadline(), leaving_.next_deadline(), questions_.next_deadline(),
         inspections_.next_deadline(), client_proxy_.next_deadline(), pair_.next_deadline()});
    if (program_) next = std::min(next, program_->next_deadline());
    // While replayed messages (MemberOptions::replay_from) wait for mailbox space, wake up often,
    // because the component does not signal when it frees space.
    if (context_.outbox.replays()) next = std::min(next, now() + context_.timing().heartbeat / 10);
    if (inside_) {
        if (inside_->driver.has_more() && !disk_.is_full()) return now();
        if (inside_->checkpoints.has_work()) return now();
        next = std::min(next, armed_actions_.next_deadline());
        next = std::min({next, group_.raft->next_deadline(), leadership_.next_deadline(),
                         inside_->polls.next_deadline(group_.leads()),
                         inside_->syncs.next_deadline(), inside_->session_lease.next_deadline(),
                         inside_->member_sessions.next_deadline(),
                         inside_->client_sessions.next_deadline()});
    }
    return std::max(next, now());
}

Nanos GroupLoop::Impl::promised_until() const {
    return group_.raft ? std::max(hold_off_.until(), group_.raft->promised_until())
                       : hold_off_.until();
}

}  // namespace quorate::group
