#include "group/membership/failure_detector.h"

#include <algorithm>
#include <vector>

namespace quorate::group {

void FailureDetector::suspect(MemberId id) {
    if (peers_.is_dead(id) || sender_.endpoint_of(id).empty()) return;
    if (const auto known = suspects_.find(id); known != suspects_.end()) {
        // The peer is already suspected. A crash closes several connections, and the peer's last
        // frame may be read between two of the close events. on_turn() must not take that frame as
        // proof of life. So restart the suspicion if a frame has arrived since the suspicion began.
        if (last_heard_at(id) > known->second.since) known->second.since = context_.now();
        return;
    }
    suspects_[id] = {.since = now(), .probe_at = now(), .pause = std::chrono::milliseconds(1)};
    context_.status_changed();
    on_turn();
}

void FailureDetector::suspect_disconnected_voters() {
    const Nanos now = context_.now();
    if (now < next_voter_check_) return;
    for (const MemberId id : group_.raft->configuration().distinct_voters()) {
        if (id == context_.self || peers_.is_dead(id) || peers_.is_connected(id) ||
            now <= last_heard_at(id) + context_.timing().election_max)
            continue;
        suspect(id);
        next_voter_check_ = now + 4 * context_.timing().peer_timeout;
    }
}

void FailureDetector::forget(MemberId id) {
    if (!group_.raft || !group_.raft->configuration().is_voter(id)) suspects_.erase(id);
}

void FailureDetector::on_turn() {
    for (auto entry = suspects_.begin(); entry != suspects_.end();) {
        auto& [id, suspicion] = *entry;
        const bool heard = last_heard_at(id) > suspicion.since;
        const bool old = suspicion.since + context_.timing().peer_timeout < context_.now();
        if (heard || old || peers_.is_dead(id)) {
            entry = suspects_.erase(entry);
            continue;
        }
        if (!suspicion.asked && context_.now() >= suspicion.probe_at) {
            suspicion.asked = true;
            suspicion.probed_at = context_.now();
            const std::string& endpoint = sender_.endpoint_of(id);
            transport_.probe(endpoint);
            // A probe can complete long before the reply to a Hello arrives, and a Hello for each
            // probe would congest a slow link.
            peers_.request_reply(
                endpoint, context_.now(),
                std::max(suspicion.since, context_.now() - context_.timing().heartbeat));
        }
        if (!suspicion.asked) context_.timers.arm(Timer::probes, suspicion.probe_at);
        context_.timers.arm(Timer::membership_watch, now());
        ++entry;
    }
}

void FailureDetector::probe_answered(const io::ProbeAnswered& answer) {
    std::vector<MemberId> refused;
    for (auto& [id, suspicion] : suspects_) {
        if (!suspicion.asked || sender_.endpoint_of(id) != answer.endpoint) continue;
        suspicion.asked = false;
        suspicion.probe_at = context_.now() + suspicion.pause;
        context_.timers.arm(Timer::probes, suspicion.probe_at);
        suspicion.pause = std::min(2 * suspicion.pause, context_.timing().heartbeat);
        // A refused connection is evidence of death only if the peer was known to listen at this
        // endpoint before the probe started. Otherwise the peer may have started listening after
        // the probe.
        const Peer* peer = peers_.find(id);
        const bool known = peer == nullptr || peer->address.is_known_before(suspicion.probed_at);
        if (answer.answer == io::ProbeAnswered::Answer::refused && known) refused.push_back(id);
    }
    if (!context_.options.member.trust_refusals) return;
    for (const MemberId& id : refused) declare_dead(id, "connection refused");
}

void FailureDetector::declare_dead(MemberId id, const std::string& how, raft::Proof proof) {
    const bool farewell = proof == raft::Proof::farewell;
    if (!peers_.mark_dead(id, farewell, context_.now())) {
        // The peer is already marked dead. Still report a Farewell to Raft: unlike other evidence,
        // it proves that the peer has given up its lease.
        if (group_.raft && farewell) group_.raft->declare_dead(context_.time, id, proof);
        return;
    }
    suspects_.erase(id);
    context_.membership_changed();
    died_(id);
    if (!group_.raft) return;
    if (group_.raft->configuration().contains(id)) {
        context_.log_info("declared member " + id.hex().substr(0, 8) + " dead: " + how);
    }
    group_.raft->declare_dead(context_.time, id, proof);
}

void FailureDetector::speaks(MemberId id) {
    const Peer* peer = peers_.find(id);
    if (peer == nullptr || !peer->is_dead()) return;
    // A volatile member never reuses its id after a Farewell, so it stays dead. A durable member
    // can return, and starts_again() normally revives it. But the run number of a member that was
    // restored from a backup may not have increased, so that member must be revived here.
    if (peer->sent_farewell && !context_.options.spec.durable) return;
    if (peer->address.dead_at + 4 * context_.timing().election_max < context_.now()) lift(id);
}

void FailureDetector::starts_again(MemberId id, base::Start start) {
    peers_.starts_again(id, start, context_.now());
    if (peers_.is_dead(id)) lift(id);
}

void FailureDetector::locate(MemberId id, const std::string& endpoint, Nanos version) {
    const bool was_dead = peers_.is_dead(id);
    peers_.locate(id, endpoint, version);
    if (was_dead && !peers_.is_dead(id)) lift(id);
}

void FailureDetector::reconsider() {
    const Nanos timeout = 2 * context_.timing().peer_timeout;
    for (const auto& [id, peer] : peers_.all()) {
        const bool doubtful = peer.is_dead() && !peer.sent_farewell && group_.has(id);
        if (doubtful && peer.address.dead_at + timeout < context_.now()) lift(id);
    }
}

void FailureDetector::lift(MemberId id) {
    peers_.revive(id);
    context_.status_changed();
    context_.log_info("member " + id.hex().substr(0, 8) + " is no longer considered dead");
}

bool FailureDetector::is_silent(MemberId id, Nanos since) {
    const Nanos timeout = context_.timing().peer_timeout;
    // Measure silence from no earlier than the last timing change, so that a shorter timeout does
    // not apply retroactively.
    const Nanos sign =
        std::max({last_heard_at(id), since, context_.stall_ended_at, context_.retimed.at});
    if (sign + timeout <= context_.now()) return true;
    if (sign + timeout / 2 <= context_.now()) suspect(id);
    return false;
}

Nanos FailureDetector::last_heard_at(MemberId id) const {
    const Peer* peer = peers_.find(id);
    const Nanos heard = peer ? peer->heard_at : base::long_ago;
    return group_.raft ? std::max(group_.raft->heard_at(id), heard) : heard;
}

}  // namespace quorate::group
