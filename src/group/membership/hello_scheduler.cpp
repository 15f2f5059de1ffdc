#include "group/membership/hello_scheduler.h"

#include <algorithm>
#include <span>

#include "group/membership/discovery_rules.h"
#include "group/membership/hubs.h"

namespace quorate::group {

namespace {
/// The number of heartbeats between Hellos to a peer whose replies arrive too late to count.
constexpr int late_peer_heartbeats = 4;

}  // namespace

bool HelloScheduler::reaches_leader() const {
    if (!watch_.has_quorum() || !group_.leader()) return false;
    return group_.leads() || !sender_.endpoint_of(group_.leader()).empty();
}

bool HelloScheduler::is_settled() const {
    if (context_.is_leaderless()) return group_.members_met.size() > 1;
    return reaches_leader() && group_.has(context_.self);
}

/// Returns the keepalive interval of a leaderless group. It is one heartbeat, and grows in a large
/// group, up to a quarter of peer_timeout.
Nanos HelloScheduler::leaderless_beat() const {
    const Timing& timing = context_.timing();
    return std::min(greeting_beat(context_, peers_),
                    std::max<Nanos>(timing.heartbeat, timing.peer_timeout / 4));
}

bool HelloScheduler::is_backing_off(const HelloTarget& target) const {
    return group_.raft && !is_settled() && group_.has(target.owner) &&
           has_many_peers(context_, peers_) && !in_a_crowd(context_, peers_) &&
           target.unanswered_since < context_.now() - context_.timing().election_min;
}

/// Restores the normal interval between Hellos, because the member at the target was heard.
void HelloScheduler::end_backoff(HelloTarget& target) {
    if (is_backing_off(target))
        target.next_at = std::min(target.next_at, target.sent_at + interval_of(target));
    target.unanswered_since = base::never;
}

Nanos HelloScheduler::interval_of(const HelloTarget& target) const {
    const Nanos beat = greeting_beat(context_, peers_);
    if (context_.is_leaderless() && group_.has(target.owner)) return leaderless_beat();
    if (context_.is_leaderless() && target.answered) {
        return std::clamp(4 * beat, resting_interval, 4 * resting_interval);
    }
    // A volatile member without a leader may have to found the group again, which needs fresh
    // replies from its peers (fresh_for()). So send each Hello before the previous reply expires.
    if (group_.raft && !context_.options.spec.durable && !watch_.is_led())
        return beat + context_.timing().heartbeat;
    if (group_.raft) return is_settled() ? std::max(resting_interval, 2 * beat) : 2 * beat;
    // No founding needs fresh replies now, and Hellos could take half of a thin link.
    if (awaits_admission_) return std::max<Nanos>(beat, context_.timing().peer_timeout / 2);
    if (uses_hubs(context_, peers_)) {
        // All members send Hellos to the same few hubs. `pause` is long enough not to flood the
        // hubs, but short enough not to delay the founding.
        const Nanos timeout = context_.timing().election_min;
        const Nanos pause =
            std::max(beat, std::min<Nanos>(timeout, 3 * context_.timing().heartbeat));
        if (!target.answered) return std::min(std::max(2 * target.interval, timeout), pause);
        return pause * polling_divisor(context_, peers_, target.owner);
    }
    if (target.answered) return beat;
    const Nanos longest = 4 * context_.timing().heartbeat;
    return std::clamp(2 * target.interval, beat, std::max(beat, longest));
}

bool HelloScheduler::is_between_leaders() const {
    return group_.raft && group_.has(context_.self) &&
           group_.roster().size() > context_.options.crowd &&
           watch_.leader_heard_at() + context_.timing().election_max > context_.now();
}

/// Returns whether `id` needs no Hello to confirm that it is alive. That is true of every roster
/// member if the group has a leader to monitor them. In a leaderless group, the member must also
/// have been heard recently. A Hello from `id` counts, so one Hello and its reply serve both sides.
bool HelloScheduler::is_known(MemberId id) const {
    if (!context_.is_leaderless()) return group_.has(id);
    return group_.has(id) &&
           failure_detector_.last_heard_at(id) + leaderless_beat() / 2 > context_.now();
}

void HelloScheduler::on_turn() {
    if (std::exchange(connected_slowly_, false)) share_founders();
    std::erase_if(challenges_, [this](const auto& each) { return each.second <= context_.now(); });
    const bool awaited =
        std::exchange(awaits_admission_, joining_.receives_state() || joining_.is_queued());
    // If the admission has stalled, finding the next leader needs fresh replies.
    if (awaited && !awaits_admission_ && !group_.raft) peers_.rediscover(context_.now());
    for (auto& [endpoint, target] : peers_.targets()) {
        if (context_.now() < target.due_at()) continue;
        // A silent member may later receive and answer all Hellos at once. Back off exponentially,
        // or those replies could congest a shared network after a short outage.
        const Nanos backoff =
            is_backing_off(target)
                ? std::min(2 * target.interval, throttled_hello_interval(context_, peers_))
                : Nanos{};
        target.interval = std::max(interval_of(target), backoff);
        target.next_at = context_.now() + target.interval;
        // Skip roster members that are known to be alive or that the leader monitors, unless the
        // Hello is required, as it is for a suspected peer.
        const bool known = (is_settled() || is_between_leaders()) && is_known(target.owner);
        if (known && context_.now() < target.required_at) continue;
        target.required_at = base::never;
        if (endpoint != sender_.own_endpoint()) sender_.send({}, endpoint, prepare(target));
    }
    Nanos next = base::never;
    for (const auto& [endpoint, target] : peers_.targets()) next = std::min(next, target.due_at());
    context_.timers.set(Timer::hellos, next);
}

/// Speeds up a founding on a high-latency network. Once all members have replied, sends their
/// endpoints to the peers that use this member as a seed. Otherwise the endpoints would spread from
/// peer to peer, with a connection handshake at each hop.
void HelloScheduler::share_founders() {
    if (group_.raft || context_.is_leaderless() ||
        visible_outsiders(context_, peers_).size() + (may_found(context_) ? 1 : 0) !=
            context_.options.spec.size)
        return;
    const auto all = peers_.contacts(context_.now(), fresh_for(context_, peers_), SIZE_MAX);
    const auto hubs = hub_contacts(context_, peers_);
    for (auto& [endpoint, target] : peers_.targets()) {
        if (!std::exchange(target.needs_founders, false)) continue;
        // The members of a large group must not all connect to each other. Only the peer with the
        // smallest id gets all endpoints, because it may be the founder. The others get the hubs'.
        const bool is_smallest = !hubs.empty() && hubs.front().id == target.owner;
        std::span rest(uses_hubs(context_, peers_) && !is_smallest ? hubs : all);
        wire::Hello hello = prepare(target);
        while (!rest.empty()) {
            const auto batch = rest.first(std::min(rest.size(), contacts_in_a_frame));
            rest = rest.subspan(batch.size());
            hello.contacts.assign(batch.begin(), batch.end());
            sender_.send({}, endpoint, hello);
        }
    }
}

wire::Hello HelloScheduler::prepare(HelloTarget& target) {
    // Forget Hellos older than election_min: a link with a longer round trip is unusable anyway.
    std::erase_if(target.hellos, [&](const HelloTarget::Sent& sent) {
        return sent.at + context_.timing().election_min < context_.now();
    });
    wire::Hello hello = make_hello_(&target);
    target.hellos.push_back({hello.nonce, context_.now()});
    target.sent_at = context_.now();
    target.unanswered_since = std::min(target.unanswered_since, context_.now());
    return hello;
}

bool HelloScheduler::dial(const std::string& endpoint, const base::PublicKey& key) {
    HelloTarget& target = peers_.add_hint(endpoint, context_.now());
    if (!target.hinted || context_.now() < target.sent_at + 2 * context_.timing().heartbeat)
        return true;
    // Contact lists supply the remaining peers of a large group.
    if ((in_a_crowd(context_, peers_) || uses_hubs(context_, peers_)) &&
        context_.now() < next_dial_at())
        return false;
    dialled_at_ = context_.now();
    transport_.knock(endpoint, key, wire::encode(sender_.frame_to({}, prepare(target))));
    return true;
}

void HelloScheduler::challenge(const std::string& endpoint, std::uint64_t nonce, Order order) {
    Nanos& repeat_at = challenges_.try_emplace({nonce, endpoint}, context_.now()).first->second;
    if (context_.now() < repeat_at) return context_.wake_at(repeat_at);
    repeat_at = context_.now() + context_.timing().heartbeat;
    context_.wake_at(repeat_at);
    wire::Hello hello = make_hello_(nullptr);
    hello.nonce = nonce;
    if (order == Order::ahead) {
        sender_.send({}, endpoint, std::move(hello));
    } else {
        sender_.send_bytes(endpoint,
                           wire::encode_for_sending(sender_.frame_to({}, std::move(hello))));
    }
}

void HelloScheduler::on_hello(MemberId id, const std::string& endpoint) {
    // Send a Hello back immediately, so that two new peers discover each other in one exchange.
    HelloTarget* known = peers_.find_target(endpoint);
    if (known == nullptr) {
        HelloTarget& added = peers_.add_target(endpoint, context_.now());
        added.owner = id;
        added.needs_founders = true;
        return;
    }
    if (!known->answered || known->owner != id) {
        // Skip the Hello if one is already in flight. In a large group, allow longer for its reply.
        const Nanos heartbeat = context_.timing().heartbeat;
        Nanos timeout = known->owner == id ? greeting_beat(context_, peers_) : heartbeat / 4;
        // Late replies never count, so two peers could answer each other's Hellos with more Hellos
        // for ever, and keep their link full.
        if (is_congested(context_, peers_))
            timeout = std::max(timeout, late_peer_heartbeats * heartbeat);
        peers_.request_reply(endpoint, context_.now(), context_.now() - timeout);
    }
    end_backoff(*known);
}

void HelloScheduler::on_reply(MemberId id, HelloTarget& target, std::uint64_t nonce) {
    // A slow first reply is no sign of congestion, because both members had to connect first.
    const bool was_answered = std::exchange(target.answered, true);
    connected_slowly_ |=
        !was_answered && context_.now() - target.added_at > context_.timing().election_min / 10;
    const Nanos asked_at = target.asked_at(nonce);
    if (was_answered && asked_at >= context_.stall_ended_at &&
        context_.now() - asked_at > context_.timing().election_min / 2)
        peers_.congested_at = context_.now();
    std::erase_if(target.hellos, [&](const HelloTarget::Sent& sent) { return sent.at < asked_at; });
    end_backoff(target);
    target.owner = id;
}

void HelloScheduler::on_late_reply(MemberId id, const std::string& endpoint) {
    const Peer* peer = peers_.find(id);
    HelloTarget* target = peers_.find_target(endpoint);
    if (target == nullptr || (peer != nullptr && answers(context_, peers_, *peer))) return;
    if (in_a_crowd(context_, peers_)) return;  // Hellos are already rare
    peers_.congested_at = context_.now();
    target->next_at = std::max(
        target->next_at, target->sent_at + late_peer_heartbeats * context_.timing().heartbeat);
}

}  // namespace quorate::group
