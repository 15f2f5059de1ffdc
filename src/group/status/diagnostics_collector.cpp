#include "group/status/diagnostics_collector.h"

#include <algorithm>

#include "consensus/machine_status.h"
#include "group/status/status_publisher.h"

namespace quorate::group {

namespace {
constexpr Nanos drop_log_pause = std::chrono::seconds(1);
}

DiagnosticsCollector::DiagnosticsCollector(const Services& services,
                                           const FailureDetector& failure_detector,
                                           const QuorumWatch& watch)
    : Services(services),
      failure_detector_(failure_detector),
      watch_(watch),
      elections_({.name_of = [this](MemberId id) { return sender_.name_of(id); },
                  .realtime = [this] { return context_.clock.realtime(); }}) {}

void DiagnosticsCollector::arrived(MemberId from, const raft::Message& message) {
    const Nanos now = context_.now();
    if (const auto* request = std::get_if<raft::ElectionRequest>(&message)) {
        elections_.asked(now, from, *request);
    } else if (const auto* vote = std::get_if<raft::ElectionReply>(&message)) {
        if (context_.logs(LogModule::raft, LogLevel::debug)) {
            log_vote("received vote response from", from, *vote);
        }
        if (group_.raft->configuration().is_voter(from)) {
            elections_.vote_arrived(now, context_.self, from, *vote);
        }
        note_round_trip(from, vote->sent);
    } else if (const auto* acknowledgement = std::get_if<raft::AppendReply>(&message)) {
        note_round_trip(from, acknowledgement->sent);
    } else if (const auto* append = std::get_if<raft::Append>(&message)) {
        if (append->term >= group_.term()) {
            context_.measurements.leader_heard(now, append->term, context_.timing().heartbeat);
        }
    }
}

void DiagnosticsCollector::note_round_trip(MemberId id, Nanos sent) {
    const Peer* peer = peers_.find(id);
    const Nanos took = context_.time.elapsed - sent;
    // Ignore an implausible value, because the echoed timestamp may be forged.
    if (peer == nullptr || took < Nanos{0} || took > 10 * context_.timing().peer_timeout) return;
    peers_.measured(id, smoothed(peer->round_trip, took));
}

void DiagnosticsCollector::sent(MemberId to, const raft::Message& message) {
    if (const auto* vote = std::get_if<raft::ElectionReply>(&message)) {
        elections_.answered(context_.now(), context_.self, to, *vote);
        if (context_.logs(LogModule::raft, LogLevel::debug)) {
            log_vote("sent vote response to", to, *vote);
        }
    }
}

void DiagnosticsCollector::on_raft_step() {
    if (!group_.raft) return;
    const Raft& raft = *group_.raft;
    const ElectionRecord* ended = elections_.observe({.now = context_.now(),
                                                      .self = context_.self,
                                                      .role = raft.role(),
                                                      .term = raft.term(),
                                                      .leader = raft.leader(),
                                                      .trigger = raft.trigger(),
                                                      .quiet = context_.timing().election_max});
    if (group_.leads()) {
        context_.measurements.committed(raft.commit_index(), context_.now());
        measure_proposals(raft);
    } else {
        context_.measurements.forget_proposed();
    }
    measured_until_ = raft.log().last_index();
    if (ended != nullptr) end_election(*ended);
}

void DiagnosticsCollector::measure_proposals(const Raft& raft) {
    const raft::Log& log = raft.log();
    const raft::Index last = log.last_index();
    raft::Index index = std::max(measured_until_ + 1, log.first_index());
    if (index > last) return;
    Proposals all = context_.measurements.values().proposals;
    for (auto entry = log.find(index); index <= last; ++index, ++entry) {
        const std::size_t bytes = entry.data_bytes();
        if (entry.run().term != raft.term() || bytes == 0) continue;
        all.last = bytes;
        all.least = all.count++ == 0 ? all.last : std::min(all.least, all.last);
        all.most = std::max(all.most, all.last);
    }
    context_.measurements.values().proposals = all;
}

void DiagnosticsCollector::end_election(const ElectionRecord& record) {
    context_.measurements.election_ended(record);
    if (!context_.logs(LogModule::raft, LogLevel::info)) return;
    context_.log(LogModule::raft, LogLevel::info,
                 "election " + std::string(to_string(record.outcome)) + ": " + record.leader_name +
                     " leads term " + std::to_string(record.term) + ", triggered by " +
                     std::string(to_string(record.trigger)) + ", took " +
                     std::to_string(record.took.count() / 1000) + " us");
}

void DiagnosticsCollector::log_vote(const char* what, MemberId other,
                                    const raft::ElectionReply& vote) const {
    context_.log(LogModule::raft, LogLevel::debug,
                 std::string(what) + " " + other.hex().substr(0, 8) +
                     (vote.pre_vote ? " (pre-vote)" : "") + ", term " + std::to_string(vote.term) +
                     ": " + std::string(to_string(answer_of(vote))));
}

void DiagnosticsCollector::publish_elections() {
    if (elections_.take_changed()) mailbox_.publish_elections(elections_.records());
}

void DiagnosticsCollector::log_trouble() {
    if (context_.logs(LogModule::discovery, LogLevel::warning)) {
        const std::string problem = transport_.beacon_problem();
        if (problem != logged_beacon_problem_) {
            context_.log(LogModule::discovery, LogLevel::warning,
                         problem.empty() ? "the beacon works again" : problem);
        }
        logged_beacon_problem_ = problem;
    }
    if (context_.logs(LogModule::net, LogLevel::warning)) log_drops();
}

/// Logs how many frames were dropped since the last report. Reports at most once per second, so
/// that a flood of frames does not flood the log.
void DiagnosticsCollector::log_drops() {
    if (context_.now() < drops_logged_at_ + drop_log_pause) return;
    drops_logged_at_ = context_.now();
    const auto& dropped = context_.measurements.values().dropped;
    for (std::size_t i = 0; i < drop_causes; ++i) {
        const auto cause = static_cast<DropCause>(i);
        // A full link is backpressure, which the sender sees as would_block or repairs by itself.
        const LogLevel level = cause == DropCause::overflow    ? LogLevel::warning
                               : cause == DropCause::link_full ? LogLevel::info
                                                               : LogLevel::debug;
        if (dropped[i] != logged_drops_[i] && context_.logs(LogModule::net, level)) {
            context_.log(LogModule::net, level,
                         "dropped " + std::to_string(dropped[i] - logged_drops_[i]) +
                             " frames: " + std::string(to_string(cause)));
        }
        logged_drops_[i] = dropped[i];
    }
}

/// Sets `names` to the recently heard peers that are not in the roster. This also works on a
/// follower, because a peer that has not joined sends Hellos to all members. Such a peer may stay
/// in the list indefinitely, so the strings in `names` are reused to avoid allocating in every
/// call.
void DiagnosticsCollector::list_newcomers(std::vector<std::string>& names) const {
    // Outside an incarnation there is no roster and every peer would look like a newcomer, so list
    // none.
    if (!group_.raft) return names.clear();
    const Nanos heard_since = context_.now() - 2 * context_.timing().election_max;
    std::size_t count = 0;
    for (const auto& [id, peer] : peers_.all()) {
        if (peer.is_dead() || peer.heard_at < heard_since || group_.has(id)) continue;
        if (count == names.size()) names.emplace_back();
        names[count++] = peer.intro.name;
    }
    names.resize(count);
}

void DiagnosticsCollector::publish_metrics() {
    const Raft* raft = group_.raft.get();
    GroupMetrics& metrics = context_.measurements.values();
    metrics.id = context_.self;
    metrics.state = state_of(context_, group_);
    metrics.has_leader = raft && raft->leader();
    metrics.quorum = raft && watch_.has_confirmed_quorum();
    metrics.term = group_.term();
    metrics.epoch = group_.epoch();
    metrics.protocol_level = group_.machine ? group_.machine->level() : std::uint16_t{0};
    metrics.oldest_release = group_.machine ? group_.machine->oldest_release() : std::string_view();
    metrics.commit_index = raft ? raft->commit_index() : 0;
    metrics.log_entries = raft ? raft->log().last_index() + 1 - raft->log().first_index() : 0;
    metrics.syncs_waiting = raft ? raft->reads_waiting() : 0;
    metrics.client_sessions = group_.machine ? group_.machine->clients().size() : 0;
    metrics.members = metrics.alive = 0;
    std::size_t peers = 0;
    for (const MemberRecord& member : group_.roster()) {
        ++metrics.members;
        metrics.alive += watch_.is_alive(member.id) ? 1 : 0;
        if (member.id == context_.self) continue;
        // Update the entries in place, so that the name strings reuse their memory.
        if (metrics.peers.size() <= peers) metrics.peers.emplace_back();
        PeerMetrics& shown = metrics.peers[peers++];
        const Peer* peer = peers_.find(member.id);
        const Nanos silence = context_.now() - failure_detector_.last_heard_at(member.id);
        shown.id = member.id;
        shown.name = member.name;
        shown.round_trip = peer ? peer->round_trip : Nanos{0};
        shown.silence = peer ? std::max(silence, Nanos{0}) : Nanos{0};
        shown.keeps_up = raft && group_.leads() && raft->caught_up(context_.time, member.id);
    }
    metrics.peers.resize(peers);
    const auto is_connected = [&](MemberId id) { return metrics.quorum && watch_.is_alive(id); };
    group_.machine ? describe_machines(*group_.machine, metrics.machines, is_connected)
                   : metrics.machines.clear();
    if (group_.machine) {
        budgets_.update(group_.machine->registry(), metrics.budgets);
    } else {
        budgets_ = {};
        metrics.budgets.clear();
    }
    if (context_.options.spec.durable) list_newcomers(metrics.newcomers);
    DropCounters drops = context_.drops;
    const io::UnseenDrops unseen = transport_.dropped();
    drops[DropCause::garbage] += unseen.garbage;
    drops[DropCause::unknown_key] += unseen.unknown_key;
    drops[DropCause::several_parts] += unseen.several_parts;
    metrics.dropped = drops.counts;
    metrics.events_lost = context_.outbox.lost();
    mailbox_.publish_metrics(metrics);
    log_trouble();
    log_for_component();
}

void DiagnosticsCollector::log_for_component() {
    for (const io::ComponentLogLine& line : mailbox_.take_log_lines())
        context_.log(LogModule::group, line.level, line.text);
}

}  // namespace quorate::group
