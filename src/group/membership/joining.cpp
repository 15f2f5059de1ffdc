#include "group/membership/joining.h"

#include <algorithm>

#include "group/membership/adoption.h"
#include "group/membership/discovery_rules.h"
#include "group/membership/ranking.h"

namespace quorate::group {

namespace {
using Refusal = wire::JoinReply::Refusal;

std::string reason_with_advice(const wire::JoinReply& reply) {
    const Refusal refusal = reply.refusal;
    const bool differs = refusal == Refusal::spec || refusal == Refusal::timing;
    return differs ? reply.reason + ". Start this member with the group's value" : reply.reason;
}
}  // namespace

bool Joining::decides(const Peer& peer) const {
    return answers(context_, peers_, peer) && peer.standing.incarnation && peer.standing.quorum;
}

bool Joining::awaits_adoption_by(const Peer& peer) const {
    return (group_.inheritance || group_.awaited_inheritance) && would_adopt(context_, peer);
}

bool Joining::awaits_adoption() const {
    return std::ranges::any_of(peers_.all(), [this](const auto& each) {
        return awaits_adoption_by(each.second) && decides(each.second);
    });
}

bool Joining::on_turn() {
    if (target_) check_timeouts();
    const bool begins = !target_;
    if (begins) {
        const Peer* best = find_best();
        if (best == nullptr) return false;
        // The last reply may have come from a stray group with the other durability.
        context_.adopt_durability(best->durable);
        const wire::Standing& standing = best->standing;
        ask(standing.incarnation,
            standing.leader_endpoint.empty() ? best->address.endpoint : standing.leader_endpoint);
        context_.log_info(
            "requesting to join incarnation " + standing.incarnation.hex().substr(0, 8),
            LogModule::discovery);
    }
    if (context_.may_repeat(target_->ask_at, context_.timing().heartbeat) && !receives_state())
        send_request();
    context_.timers.arm(Timer::join_request, target_->ask_at);
    return begins;
}

void Joining::check_timeouts() {
    const bool still_there = std::ranges::any_of(peers_.all(), [&](const auto& entry) {
        return decides(entry.second) && entry.second.standing.incarnation == target_->incarnation;
    });
    const Nanos timeout = context_.timing().peer_timeout;
    const bool hopeless = !still_there && target_->since + timeout < context_.now();
    const bool unheard = still_there && target_->since + 10 * timeout < context_.now();
    if (unheard) take_another_id();
    if (hopeless || unheard) stop();
}

/// Returns a peer whose incarnation has a quorum, or null if there is none. Among several such
/// incarnations, prefers those with this member's spec, apart from the size, and then the one that
/// would survive a split. An heir skips the incarnations that would adopt its state.
const Peer* Joining::find_best() const {
    const auto is_better = [](const Peer& one, const Peer& other) {
        if (one.same_but_size != other.same_but_size) return one.same_but_size;
        return rank(one.standing, other.standing).prevails;
    };
    const Peer* best = nullptr;
    for (const auto& [id, peer] : peers_.all()) {
        if (decides(peer) && !awaits_adoption_by(peer) &&
            (best == nullptr || is_better(peer, *best)))
            best = &peer;
    }
    return best;
}

/// Switches to a new id after JoinRequests have long gone unanswered. The group may have wrongly
/// declared the old id dead. It then drops all frames from that id, even if the id holds a seat.
/// This can happen to a founder that missed FoundingDone and briefly refused connections.
void Joining::take_another_id() {
    context_.take_another_id();
    hold_off_.forget_founding();
    context_.outbox.post(
        GroupReset{target_->incarnation, context_.self, group_.inheritance.has_value()});
}

void Joining::ask(IncarnationId incarnation, const std::string& endpoint) {
    target_ = Target{incarnation, endpoint, context_.random.next(), context_.now(), context_.now()};
    target_->began_at = context_.now();
    has_asked_ = true;
}

/// Requests to rejoin the current incarnation under the same id.
void Joining::ask_again() {
    const std::string endpoint = find_leader_endpoint();
    if (endpoint.empty()) return;
    // Reuse the nonce, because a reply may arrive after the next request was sent.
    const std::uint64_t nonce = target_ ? target_->nonce : context_.random.next();
    target_ = Target{group_.incarnation(), endpoint, nonce, context_.now(), base::never};
    send_request();
}

/// Returns the leader's endpoint, or an empty string if it is unknown. Falls back to the peers'
/// reports, because this member may have been partitioned during the election.
std::string Joining::find_leader_endpoint() const {
    const MemberId leader = group_.leader();
    std::string endpoint = leader ? sender_.endpoint_of(leader) : std::string{};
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
    wire::JoinRequest request{sender_.introduction(), context_.options.spec, target_->nonce,
                              context_.options.member.tie_breaker};
    if (wanted_size_ != 0) request.spec.size = wanted_size_;
    const bool inside = group_.raft != nullptr;
    // Address the request to the member that is known at the target endpoint. There may be none,
    // for example if the reported leader is gone. A newcomer then falls back to any member of the
    // incarnation, which will redirect it.
    bool asked = false;
    // A joined or queued member sends so few Hellos that the latest reply has usually expired.
    const bool has_rare_replies = inside || is_queued();
    for (const auto& [id, peer] : peers_.all()) {
        const bool there = has_rare_replies ? !peer.is_dead() : answers(context_, peers_, peer);
        if (there && peer.address.endpoint == target_->endpoint) {
            asked |= sender_.send(id, target_->endpoint, request);
        }
    }
    target_->asked_there = asked;
    if (inside) {
        // The loop above skips a leader that was declared dead, but that leader may only have moved
        // or restarted elsewhere. So if no request was sent, send a Hello. A reply marks the leader
        // as alive again.
        if (!asked) peers_.add_target(target_->endpoint, context_.now());
        return;
    }
    for (const auto& [id, peer] : peers_.all()) {
        if (asked) break;
        if (answers(context_, peers_, peer) && peer.standing.incarnation == target_->incarnation) {
            asked = sender_.send(id, peer.address.endpoint, request);
        }
    }
    if (!target_->endpoint.empty()) peers_.add_target(target_->endpoint, context_.now());
}

/// A JoinRequest needs the receiver's id, but other members report only the leader's endpoint. The
/// HelloReply from that endpoint has now supplied the id.
void Joining::reached(const std::string& endpoint) {
    if (target_ && !target_->asked_there && target_->endpoint == endpoint) {
        target_->ask_at = context_.now();
    }
}

void Joining::note_size(const wire::HelloReply& reply, bool same_but_size) {
    const bool adopts = context_.options.adopts_size;
    // Adopt even the size of a group that will refuse this member, so that the refusal names the
    // field that really differs.
    if (same_but_size ? !adopts && !context_.options.member.waits_for_place
                      : !adopts || has_matching_peer_)
        return;
    has_matching_peer_ |= same_but_size;
    wanted_size_ = std::max(reply.spec.size, reply.standing.other_size);
}

/// Returns whether to retry after the leader has refused the join.
bool Joining::waits_after(const wire::JoinReply& reply) {
    const Refusal refusal = reply.refusal;
    // If the group has changed its timeouts at run time, this member's values may just be outdated.
    // The next HelloReply supplies the current ones.
    if (refusal == Refusal::timing && context_.retimed.ever) return true;
    // Retry after a spec mismatch if this member learned the group's size from a peer
    // (note_size()). That size may be outdated, and the next HelloReply corrects it.
    if (refusal == Refusal::spec || refusal == Refusal::timing) return has_matching_peer_;
    if (refusal != Refusal::group_full && refusal != Refusal::witnesses) return false;
    // The group is full. Wait for a vacancy only if configured to, or if rejoining.
    if (!context_.options.member.waits_for_place && !context_.life.was_admitted()) return false;
    const char* const advice = refusal == Refusal::witnesses
                                   ? "stop a witness, or start this process as a full member"
                               : context_.options.spec.pair ? "stop a member"
                                                            : "stop a member or resize the group";
    context_.set_join_problem(std::string("the group has no vacancy (group_full): ") + advice,
                              !context_.options.member.waits_for_place);
    return true;
}

std::optional<std::string> Joining::answered(const wire::Header& from,
                                             const wire::JoinReply& reply) {
    if (!target_ || reply.nonce != target_->nonce) {
        ++context_.drops[DropCause::stale];
        return std::nullopt;
    }
    const bool inside = group_.raft != nullptr;
    if (!inside && from.incarnation && from.incarnation != target_->incarnation) {
        stop();  // The peer has moved to another incarnation. Start the search again.
        return std::nullopt;
    }
    using Answer = wire::JoinReply::Answer;
    target_->pending_since = reply.answer == Answer::pending
                                 ? std::min(target_->pending_since, context_.now())
                                 : base::never;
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
            // The peer may be a new process that is in no incarnation. Try other members instead.
            if (!inside) target_->endpoint.clear();
            break;
        case Answer::refused:
            // The refusal may come from a stray group with the same name, which merely replied
            // first. So allow time for other groups to reply, and prefer a better one.
            if (const Peer* best = inside ? nullptr : find_best()) {
                if (best->standing.incarnation != target_->incarnation) {
                    stop();
                    break;
                }
                if (!best->same_spec &&
                    context_.now() < target_->began_at + context_.timing().election_min)
                    break;
            }
            if (!waits_after(reply)) return reason_with_advice(reply);
            target_->since = context_.now();
            break;
    }
    return std::nullopt;
}

void Joining::take_state(const wire::Header& from, const raft::InstallSnapshot& install) {
    if (from.incarnation != arriving_from_) {
        // Do not let another incarnation interrupt the snapshot of the incarnation being joined.
        if (asks(arriving_from_)) return;
        arriving_ = {};
        arriving_from_ = from.incarnation;
    }
    const std::size_t before = received_bytes();
    const auto arrived = arriving_.take(
        from.sender, install, context_.options.max_state_bytes,
        [&] { return std::make_shared<ReceivedStateReader>(context_, from.incarnation); });
    if (arrived.unreadable) return;
    if (!arrived.whole) {
        if (received_bytes() > before) {
            state_sender_ = from.sender;
            state_progress_at_ = context_.now();
            if (asks(from.incarnation)) target_->since = context_.now();
        }
        const raft::SnapshotReply reply{install.term, install.snapshot->index,
                                        arriving_.received(install.snapshot->index), install.sent};
        sender_.send(from.sender, sender_.endpoint_of(from.sender), wire::RaftFrame{reply},
                     from.incarnation);
        return;
    }
    const consensus::StateMachine& machine = codec::LoadedImage::in(*arrived.whole).machine();
    enter_(arrived.whole, std::make_unique<consensus::StateMachine>(machine),
           hold_off_.withheld_in(from.incarnation, hold_off_.withhold_until()));
}

bool Joining::receives_state() const {
    return received_bytes() > 0 && !peers_.is_dead(state_sender_) &&
           context_.now() < state_progress_at_ + context_.timing().peer_timeout;
}

bool Joining::is_queued() const {
    return target_ && target_->pending_since < context_.now() - context_.timing().peer_timeout &&
           context_.now() < target_->since + context_.timing().election_max;
}

void Joining::request_snapshot(const wire::Header& from, const raft::Append& append) {
    raft::AppendReply reply;
    reply.term = append.term;
    reply.needs_snapshot = true;
    reply.sent = append.sent;
    sender_.send(from.sender, sender_.endpoint_of(from.sender), wire::RaftFrame{reply},
                 from.incarnation);
}

}  // namespace quorate::group
