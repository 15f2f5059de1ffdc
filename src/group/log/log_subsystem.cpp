#include "group/log/log_subsystem.h"

#include <deque>

#include "group/membership/joining.h"
#include "group/sessions/session_subsystem.h"
#include "group/voting/voting_subsystem.h"

namespace quorate::group {

namespace {
/// The limit on unacknowledged Appends per follower. It allows 4 MiB in flight, or 20 MiB/s at a
/// round-trip time of 200 ms.
constexpr std::size_t appends_in_flight = 128;
}  // namespace

LogSubsystem::LogSubsystem(const Services& services, const QuorumWatch& watch,
                           VotingSubsystem& voting, MachineSubsystem& machines,
                           SessionSubsystem& sessions, RaftDriver::Steps steps)
    : Subsystem(services, {Timer::syncs, Timer::lag}),
      watch_(watch),
      voting_(voting),
      machines_(machines),
      sessions_(sessions),
      steps_(std::move(steps)) {
    steps_.delays_apply = [this] { return lag_->delays_apply(); };
}

// ---- frames, and the disk ----

void LogSubsystem::handle(const wire::Header& from, const wire::Proposals& frame) {
    if (group_.raft) appender_->handle_proposals(from, frame);
}

void LogSubsystem::handle(const wire::Header&, const wire::ProposalReply& frame) {
    if (!sessions_.refused(frame.request)) proposer_.refused(frame);
}

void LogSubsystem::handle(const wire::Header& from, const wire::Sync& frame) {
    if (group_.leads() && group_.has(from.sender))
        syncs_->asked(from.sender, frame.round, frame.confirmation);
}

void LogSubsystem::handle(const wire::Header& from, const wire::SyncReply& frame) {
    if (!group_.raft || group_.leader() != from.sender) {
        ++context_.drops[DropCause::stale];
        return;
    }
    syncs_->answered(frame.round, frame.index);
}

/// StuckLeaderWatch needs to know which voters have no leader. Most voters show that by requesting
/// votes, but a witness never does.
void LogSubsystem::handle(const wire::Header& from, const wire::Hello& frame) {
    if (!frame.standing.leader) note_leaderless(from);
}

void LogSubsystem::note_leaderless(const wire::Header& from) {
    if (group_.raft && from.incarnation == group_.incarnation() &&
        group_.raft->configuration().is_voter(from.sender))
        stuck_leader_.on_leaderless_voter(context_, *group_.raft);
}

void LogSubsystem::handle(const io::LinkRestored&) {
    if (group_.raft) group_.raft->network_restored(context_.time);
}

void LogSubsystem::receive(const wire::Header& from, const wire::RaftFrame& frame) {
    const raft::Message& message = frame.message;

    if (std::holds_alternative<raft::ElectionRequest>(message)) note_leaderless(from);
    if (group_.leads() && lost_entries_.are_shown_by(from, message, *group_.raft)) {
        context_.log_info("member " + sender_.name_of(from.sender) +
                          " has lost log entries that it had acknowledged");
        // Mark the sender's run as outdated. Its frames are then dropped, and the reply to its
        // next Hello makes it exit.
        return peers_.set_start(from.sender, {from.run + 1});
    }
    const std::uint64_t reverts = group_.raft->reverts_noticed();
    group_.raft->receive(context_.time, from.sender, message);
    if (group_.raft->reverts_noticed() != reverts) {
        context_.log_warning("stepping down: " + sender_.name_of(from.sender) +
                             " holds entries that this member wrote but lacks, so this machine was "
                             "reverted to a snapshot");
        // The lost entries may use the same request numbers, and would complete these requests.
        proposer_.fail_all(
            "this machine was reverted to a snapshot before the request's outcome was known");
    }
    appender_->round_trips().record(from.sender, frame);
}

bool LogSubsystem::written(const io::Written& written) {
    context_.measurements.values().disk_syncs = written.syncs;
    context_.last_written = written.number;
    if (!disk_.take(written)) return false;
    if (driver_) driver_->writes().done(written.number);
    return true;
}

// ---- steps ----

raft::Options LogSubsystem::raft_options(Nanos withhold_until) {
    const Timing& timing = context_.timing();
    const MemberOptions& member = context_.options.member;
    const std::size_t chunk = context_.options.compaction.chunk_bytes;
    raft::Options options;
    options.self = context_.self;
    options.token = context_.start().token;
    // An observer needs tokens to notice that it has followed the other continuation of a pair.
    if (context_.options.spec.pair && options.token == 0)
        options.token = static_cast<std::uint32_t>(context_.self.high) | 1;
    options.heartbeat = timing.heartbeat;
    options.election_min = timing.election_min;
    options.election_max = timing.election_max;
    options.clock_drift = member.clock_drift;
    options.withhold_until = withhold_until;
    options.seed = context_.random.next();
    options.max_append_bytes = context_.options.append_bytes;
    options.max_in_flight = appends_in_flight;
    options.max_uncommitted_bytes = member.uncommitted_bytes;
    options.busy_rate = context_.options.busy_rate;
    options.snapshot_chunk_bytes = chunk;
    options.max_snapshot_in_flight_bytes = 8 * chunk;
    options.max_snapshot_bytes = context_.options.max_state_bytes;
    // Make Raft treat conflicting entries and unreadable snapshots as bad input, never as a broken
    // invariant. Even if peers are authenticated by keys, one faulty member must not be able to
    // stop the others.
    options.senders_are_authenticated = false;
    options.read_state = [this] {
        return std::make_shared<ReceivedStateReader>(context_, group_.incarnation());
    };
    return options;
}

void LogSubsystem::incarnation_began() {
    appender_.emplace(services(), voting_.clocks(), voting_.polls());
    forwarder_.emplace(services(), [this](std::uint64_t request) {
        if (!sessions_.refused(request)) proposer_.stuck(request);
    });
    syncs_.emplace(services());
    lag_.emplace(services(), *syncs_);
    driver_.emplace(services(), proposer_, *syncs_, steps_);
    proposer_.entered(*appender_, *forwarder_);
}

void LogSubsystem::end_recovery(bool has_rebooted, ReplayedLog again) {
    lag_->begin();
    if (has_rebooted) driver_->note_reboot();
    if (!context_.options.member.replay_from) return;
    std::deque<Event> events{Replay{again.from}};
    // Move the messages one by one, so that a replay of a million messages is not in memory twice.
    for (; !again.messages.empty(); again.messages.pop_front()) {
        ReplayedLog::ReplayedMessage& replayed = again.messages.front();
        events.emplace_back(
            message_of(std::move(replayed.message.message), replayed.message.index, replayed.term));
    }
    context_.outbox.replay(std::move(events), context_.options.member.mailbox_bytes);
}

void LogSubsystem::snapshot_installed(const consensus::StateMachine&) {
    syncs_->invalidate();
    proposer_.fail_all(
        "the request's outcome is unknown: this member fell behind and caught up from a snapshot");
}

void LogSubsystem::member_ends() {
    if (driver_) driver_->persist_applied();
    proposer_.left();
}

void LogSubsystem::incarnation_ends(LifeEvent) {
    proposer_.left();
    driver_.reset();
    lag_.reset();
    syncs_.reset();
    forwarder_.reset();
    appender_.reset();
    lost_entries_ = {};
    stuck_leader_ = {};
}

void LogSubsystem::stalled(Nanos late) {
    if (group_.raft) group_.raft->stalled(context_.time, late);
}

void LogSubsystem::on_heartbeat() {
    proposer_.on_heartbeat();
    sender_.forget_sent_bulk();
    disk_.check_progress(group_.raft.get());
    if (group_.leads()) {
        group_.raft->show_life(context_.time, [this](MemberId id) {
            return transport_.may_be_held_up(sender_.endpoint_of(id));
        });
    }
    if (group_.raft && context_.store != nullptr)
        stuck_leader_.on_heartbeat(context_, *group_.raft);
}

void LogSubsystem::run() {
    if (!group_.raft) return;
    lag_->on_turn(watch_.leader_heard_at());
    // Earlier commands reach the leader before a query, so that the sync usually covers them.
    forward();
    syncs_->on_turn();
}

}  // namespace quorate::group
