#include "group/membership/joining.h"

#include <algorithm>
#include <utility>

#include "group/membership/outsiders.h"

namespace quorate::group {

bool Joining::decides(const Peer& peer) const {
    return answers(context_, peers_, peer) && peer.standing.incarnation && peer.standing.quorum;
}

bool Joining::on_turn() {
    if (target_) give_up_hope();
    const bool begins = !target_;
    if (begins) {
        const Peer* best = find_best();
        if (best == nullptr) return false;
        const wire::Standing& standing = best->standing;
        ask(standing.incarnation,
            standing.leader_endpoint.empty() ? best->intro.endpoint : standing.leader_endpoint);
        context_.story("asks to join " + standing.incarnation.hex().substr(0, 8),
                       LogModule::discovery);
    }
    if (context_.now() >= target_->ask_at) {
        target_->ask_at = context_.now() + context_.timing().heartbeat;
        send_request();
    }
    return begins;
}

void Joining::give_up_hope() {
    const auto& peers = peers_.all();
    const bool still_there = std::any_of(peers.begin(), peers.end(), [&](const auto& entry) {
        return decides(entry.second) && entry.second.standing.incarnation == target_->incarnation;
    });
    const Nanos patience = context_.timing().peer_timeout;
    const bool hopeless = !still_there && target_->since + patience < context_.now();
    const bool unheard = still_there && target_->since + 10 * patience < context_.now();
    if (unheard) take_another_id();
    if (hopeless || unheard) stop();
}

/// Where two incarnations decide, the older one wins (rule 6).
const Peer* Joining::find_best() const {
    const auto rank = [](const Peer& peer) {
        return std::pair(peer.standing.epoch, peer.standing.incarnation);
    };
    const Peer* best = nullptr;
    for (const auto& [id, peer] : peers_.all()) {
        if (decides(peer) && (best == nullptr || rank(peer) < rank(*best))) best = &peer;
    }
    return best;
}

/// A member that is wrongly held dead is never heard again under its id, and may even hold a seat
/// by it: a founder that was not told, and whose endpoint refused connections for a moment.
void Joining::take_another_id() {
    context_.take_another_id();
    promises_.forget_founding();
    context_.outbox.post(GroupReset{target_->incarnation, context_.self});
}

void Joining::ask(IncarnationId incarnation, const std::string& endpoint) {
    target_ = Target{incarnation, endpoint, context_.random.next(), context_.now(), context_.now()};
}

/// The same id asks again (rule 4).
void Joining::ask_again() {
    const std::string endpoint = find_leader_endpoint();
    if (endpoint.empty()) return;
    // The same nonce for all tries: an answer may take longer than the next one.
    const std::uint64_t nonce = target_ ? target_->nonce : context_.random.next();
    const bool waits = target_ && target_->waits;
    target_ = Target{group_.incarnation(), endpoint, nonce, context_.now(), base::never};
    target_->waits = waits;
    send_request();
}

/// A member that was cut off meanwhile learns of the leader from others.
std::string Joining::find_leader_endpoint() const {
    const MemberId leader = group_.leader();
    std::string endpoint = leader ? post_.endpoint_of(leader) : std::string{};
    for (const auto& [id, peer] : peers_.all()) {
        if (!endpoint.empty()) break;
        if (answers(context_, peers_, peer) && peer.standing.leader != context_.self &&
            peer.standing.incarnation == group_.incarnation()) {
            endpoint = peer.standing.leader_endpoint;
        }
    }
    return endpoint;
}

void Joining::send_request() {
    wire::JoinRequest request{post_.introduction(), context_.options.spec, target_->nonce};
    if (wanted_size_ != 0) request.spec.size = wanted_size_;
    const bool inside = group_.raft != nullptr;
    // Whoever answers at that endpoint: its id is known from its answer to our Hello. Where nobody
    // does (the leader we were told of may be gone), any member of the incarnation redirects us.
    bool asked = false;
    for (const auto& [id, peer] : peers_.all()) {
        const bool there = inside ? !peer.dead : answers(context_, peers_, peer);
        if (there && peer.intro.endpoint == target_->endpoint) {
            asked |= post_.send(id, target_->endpoint, request);
        }
    }
    target_->asked_there = asked;
    if (inside) {
        // A leader that was held dead, and has started again elsewhere: it says itself that it
        // lives.
        if (!asked && context_.run > 0) peers_.greet(target_->endpoint, context_.now());
        return;
    }
    for (const auto& [id, peer] : peers_.all()) {
        if (asked) break;
        if (answers(context_, peers_, peer) && peer.standing.incarnation == target_->incarnation) {
            asked = post_.send(id, peer.intro.endpoint, request);
        }
    }
    if (!target_->endpoint.empty()) peers_.greet(target_->endpoint, context_.now());
}

/// Of the leader another told; who is there, and under which id, it has just said itself.
void Joining::reached(const std::string& endpoint) {
    if (target_ && !target_->asked_there && target_->endpoint == endpoint) {
        target_->ask_at = context_.now();
    }
}

void Joining::note_size(const wire::HelloReply& reply) {
    if (!context_.options.member.waits_for_place) return;
    wanted_size_ = std::max(reply.spec.size, reply.standing.other_size);
}

/// The size may have changed since it was noted, and the leader may go by another timing than this
/// member has heard of: the next answer to a Hello tells both. A refusal for the timing is known by
/// the sentence of find_difference(), which names it as `Timing::`.
bool Joining::waits_after(const std::string& refusal) {
    const bool of_timing =
        refusal.find(std::string(other_specification) + "Timing::") != std::string::npos;
    if (of_timing && context_.retimed.ever) return true;
    if (!context_.options.member.waits_for_place) return false;
    if (!refusal.starts_with(group_full)) {
        return wanted_size_ != 0 && refusal.find(other_specification) != std::string::npos;
    }
    if (!std::exchange(target_->waits, true)) context_.story("waits for a place: " + refusal);
    return true;
}

std::optional<std::string> Joining::answered(const wire::Header& from,
                                             const wire::JoinReply& reply) {
    if (!target_ || reply.nonce != target_->nonce) {
        ++context_.drops.stale;
        return std::nullopt;
    }
    const bool inside = group_.raft != nullptr;
    if (!inside && from.incarnation && from.incarnation != target_->incarnation) {
        stop();  // who we asked is in another one by now: look around anew
        return std::nullopt;
    }
    using Answer = wire::JoinReply::Answer;
    switch (reply.answer) {
        case Answer::pending:
            target_->since = context_.now();
            break;
        case Answer::redirect:
            if (inside || reply.leader_endpoint == target_->endpoint) break;
            target_->endpoint = reply.leader_endpoint;
            target_->ask_at = context_.now();
            break;
        case Answer::no_leader:
            // Outside itself, perhaps: whoever was there before is gone. Others are asked instead.
            if (!inside) target_->endpoint.clear();
            break;
        case Answer::refused:
            if (!waits_after(reply.reason)) return reply.reason;
            target_->since = context_.now();
            break;
    }
    return std::nullopt;
}

void Joining::take_state(const wire::Header& from, const raft::InstallSnapshot& install) {
    if (from.incarnation != arriving_from_) {
        // Nobody interrupts the incarnation that this member asked to join.
        if (asks(arriving_from_)) return;
        arriving_ = {};
        arriving_from_ = from.incarnation;
    }
    const auto arrived = arriving_.take(install, context_.options.max_state_bytes, [&] {
        return std::make_shared<ReceivedStateReader>(context_, from.incarnation);
    });
    if (arrived.unreadable) return;
    if (!arrived.whole) {
        const raft::SnapshotReply reply{install.term, install.snapshot->index,
                                        arriving_.received(install.snapshot->index), install.sent};
        post_.send(from.sender, post_.endpoint_of(from.sender), wire::RaftFrame{reply},
                   from.incarnation);
        return;
    }
    const consensus::StateMachine& machine = codec::LoadedImage::in(*arrived.whole).machine();
    enter_(arrived.whole, std::make_unique<consensus::StateMachine>(machine),
           promises_.withheld_in(from.incarnation, promises_.withhold_until()));
}

void Joining::wish_for_state(const wire::Header& from, const raft::Append& append) {
    raft::AppendReply reply;
    reply.term = append.term;
    reply.needs_snapshot = true;
    reply.sent = append.sent;
    post_.send(from.sender, post_.endpoint_of(from.sender), wire::RaftFrame{reply},
               from.incarnation);
}

}  // namespace quorate::group
