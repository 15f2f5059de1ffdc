#include "group/membership/peer_discovery.h"

#include <algorithm>
#include <span>

#include "base/ids.h"
#include "consensus/epochs.h"
#include "group/membership/auto_repair.h"
#include "group/membership/carried_state.h"
#include "group/membership/discovery_rules.h"
#include "group/membership/hubs.h"
#include "group/reconfiguration/retiming_tracker.h"

namespace quorate::group {

namespace {
constexpr std::size_t contacts_in_a_frame = 64;
/// The number of contacts in a Hello to a peer that is already known, in a large or leaderless
/// group. Hellos are periodic, so a short list is enough for a member to learn of all peers
/// eventually.
constexpr std::size_t contacts_among_members = 2;
/// The number of heartbeats between Hellos to a peer whose replies arrive too late to count.
constexpr int late_peer_heartbeats = 4;

/// Returns whether all-to-all Hellos are a significant load on a shared network.
bool has_many_peers(const Context& context, const Peers& peers) {
    return peers.peer_count() > context.options.crowd / 2;
}

/// Returns whether to list only a few contacts (addresses of other peers) per frame. With full
/// lists, the traffic grows with the cube of the number of members.
bool sends_few_contacts(const Context& context, const Peers& peers) {
    return has_many_peers(context, peers) || is_congested(context);
}

/// Appends to `contacts` each voter that has not recently replied to this member's Hellos.
void add_silent_voters(const Context& context, const GroupState& group, const Peers& peers,
                       std::vector<wire::Contact>& contacts) {
    for (const MemberId& id : group.raft->configuration().everyone()) {
        const Peer* peer = peers.find(id);
        if (id == context.self || !group.raft->configuration().is_voter(id)) continue;
        if (peer == nullptr || peer->intro.endpoint.empty()) continue;
        if (!answers(context, peers, *peer))
            contacts.push_back({id, peer->intro.endpoint, peer->key});
    }
}

void add_history(const Raft& raft, wire::Provenance& provenance) {
    provenance.commit = raft.commit_index();
    provenance.terms = raft.log().terms().up_to(provenance.commit);
}

/// Appends to `contacts` each peer in `queried` that has recently replied to this member's Hellos.
void add_reached_contacts(const Context& context, const Peers& peers,
                          const std::vector<wire::Contact>& queried,
                          std::vector<wire::Contact>& contacts) {
    for (const wire::Contact& contact : queried) {
        const Peer* peer = peers.find(contact.id);
        if (peer != nullptr && answers(context, peers, *peer) &&
            contacts.size() < contacts_in_a_frame) {
            contacts.push_back({contact.id, peer->intro.endpoint, peer->key});
        }
    }
}
}  // namespace

/// Fills in this member's status. Overwrites `standing` in place to reuse its string's memory.
void PeerDiscovery::write_standing(wire::Standing& standing) const {
    standing.leader = {};
    standing.leader_endpoint.clear();
    standing.incarnation = {};
    standing.epoch = standing.token_epoch = 0;
    standing.recovered = false;
    standing.quorum = standing.lease = standing.unused = false;
    standing.company = group_.members_met.size() > 1;
    standing.only_joins = context_.only_joins;
    standing.other_size = sizes_.other();
    standing.retimings = context_.retimed.count;
    standing.keys_digest = transport_.keys_digest();
    if (context_.options.level > consensus::newest_roster_level)
        standing.newest_level = context_.options.level;
    standing.tie_breaker = context_.options.member.tie_breaker;
    standing.uptime_ms = 0;
    if (!group_.was_inside && started_at_ != base::never) {
        const std::int64_t uptime = (context_.now() - started_at_) / std::chrono::milliseconds(1);
        standing.uptime_ms =
            static_cast<std::uint32_t>(std::clamp<std::int64_t>(uptime, 1, UINT32_MAX));
    }
    standing.inheritance =
        watch_.has_quorum() ? std::nullopt : carry_over_claim(context_, group_, peers_);
    if (!group_.raft) return;
    const auto& growing = group_.machine->growing();
    standing.other_size = growing ? growing->size : 0;
    standing.incarnation = group_.incarnation();
    standing.epoch = group_.machine->founding().epoch;
    standing.recovered = group_.machine->founding().is_recovery();
    if (group_.raft->commit_index() > 0) {
        // A restarted member of a pair may have issued tokens of an epoch that it has yet to apply.
        const bool may_lag = context_.options.spec.pair && !group_.leads();
        standing.token_epoch = may_lag ? group_.latest_epoch() : group_.epoch();
    }
    standing.quorum = watch_.has_quorum();
    standing.unused = context_.options.spec.durable && watch_.is_unused();
    standing.leader = group_.leader();
    if (standing.leader == context_.self) {
        standing.leader_endpoint = sender_.own_endpoint();
        // A leader that is committing the removal of its own vote is no rival of the sole voter.
        const bool is_retiring = context_.options.spec.pair && !group_.raft->is_voter();
        standing.lease = !is_retiring && context_.time.elapsed < group_.raft->lease_until();
    } else if (standing.leader) {
        standing.leader_endpoint = sender_.endpoint_of(standing.leader);
    }
}

/// Returns whether there is a quorum and a leader whose endpoint is known. The endpoint may be
/// unknown if this member has not yet received the leader's Join entry.
bool PeerDiscovery::reaches_leader() const {
    if (!watch_.has_quorum() || !group_.leader()) return false;
    return group_.leads() || !sender_.endpoint_of(group_.leader()).empty();
}

bool PeerDiscovery::is_settled() const {
    if (context_.is_leaderless()) return group_.members_met.size() > 1;
    return reaches_leader() && group_.has(context_.self);
}

/// Returns the keepalive interval of a leaderless group. It is one heartbeat, and grows in a large
/// group, up to a quarter of peer_timeout.
Nanos PeerDiscovery::leaderless_beat() const {
    const Timing& timing = context_.timing();
    return std::min(greeting_beat(context_, peers_),
                    std::max<Nanos>(timing.heartbeat, timing.peer_timeout / 4));
}

/// Returns whether a roster member has been silent for election_min since a Hello, while
/// is_settled() is false. Returns false in a small group, whose Hellos need little bandwidth, and
/// in a large group, whose Hellos are always throttled.
bool PeerDiscovery::is_backing_off(const HelloTarget& greeting) const {
    return group_.raft && !is_settled() && group_.has(greeting.owner) &&
           has_many_peers(context_, peers_) && !in_a_crowd(context_, peers_) &&
           greeting.unanswered_since < context_.now() - context_.timing().election_min;
}

/// Restores the normal interval between Hellos, because the member at `endpoint` was heard.
void PeerDiscovery::end_backoff(const std::string& endpoint) {
    HelloTarget* target = peers_.find_greeting(endpoint);
    if (target == nullptr) return;
    if (!target->hinted && is_backing_off(*target))
        target->next_at = std::min(target->next_at, target->sent_at + greeting_interval(*target));
    target->unanswered_since = base::never;
}

Nanos PeerDiscovery::greeting_interval(const HelloTarget& greeting) const {
    const Nanos beat = greeting_beat(context_, peers_);
    if (context_.is_leaderless() && group_.has(greeting.owner)) return leaderless_beat();
    if (context_.is_leaderless() && greeting.answered) {
        return std::clamp(4 * beat, resting_interval, 4 * resting_interval);
    }
    // A volatile member without a leader may have to found the group again, which needs fresh
    // replies from its peers (fresh_for()). So send each Hello before the previous reply expires.
    if (group_.raft && !context_.options.spec.durable && !watch_.is_led())
        return beat + context_.timing().heartbeat;
    if (group_.raft) return is_settled() ? std::max(resting_interval, 2 * beat) : 2 * beat;
    // No founding needs fresh replies now, and Hellos could take half of a thin link.
    if (joining_.receives_state()) return std::max<Nanos>(beat, context_.timing().peer_timeout / 2);
    if (uses_hubs(context_)) {
        // All members send Hellos to the same few hubs. `pause` is long enough not to flood the
        // hubs, but short enough not to delay the founding.
        const Nanos timeout = context_.timing().election_min;
        const Nanos pause =
            std::max(beat, std::min<Nanos>(timeout, 3 * context_.timing().heartbeat));
        if (!greeting.answered) return std::min(std::max(2 * greeting.interval, timeout), pause);
        return pause * polling_divisor(context_, peers_, greeting.owner);
    }
    if (greeting.answered) return beat;
    const Nanos longest = 4 * context_.timing().heartbeat;
    return std::clamp(2 * greeting.interval, beat, std::max(beat, longest));
}

/// Returns whether this member is in the roster of a large group and has heard a leader within
/// election_max. Such a member sends no periodic Hellos to other roster members, even while no
/// leader is known, so that a leader change does not cause a flood of Hellos.
bool PeerDiscovery::is_between_leaders() const {
    return group_.raft && group_.has(context_.self) &&
           group_.roster().size() > context_.options.crowd &&
           watch_.leader_heard_at() + context_.timing().election_max > context_.now();
}

/// Returns whether `id` needs no Hello to confirm that it is alive. That is true of every roster
/// member if the group has a leader to monitor them. In a leaderless group, the member must also
/// have been heard recently. A Hello from `id` counts, so one Hello and its reply serve both sides.
bool PeerDiscovery::is_known(MemberId id) const {
    if (!context_.is_leaderless()) return group_.has(id);
    return group_.has(id) &&
           failure_detector_.last_heard_at(id) + leaderless_beat() / 2 > context_.now();
}

void PeerDiscovery::announce_move() {
    context_.log_info("endpoint changed from " + announced_endpoint_ + " to " +
                      sender_.own_endpoint() + " because the host's addresses changed");
    announced_endpoint_ = sender_.own_endpoint();
    context_.membership_changed();
    announce_at_ = context_.now();
    peers_.greet_all_again(context_.now());
    for (const MemberRecord& member : group_.roster()) {
        if (member.id != context_.self)
            peers_.greet_now(sender_.endpoint_of(member), context_.now());
    }
}

/// Returns whether a member reports a new endpoint, and is not known to have restarted. The frame
/// may be stale or forged, so the caller must verify the endpoint with a Hello.
bool PeerDiscovery::reports_new_endpoint(const wire::Header& from,
                                         const wire::Introduction& self) const {
    // A member without a data directory does not filter frames by run (FrameSender::run_of()).
    const bool same_run = context_.run == 0 || from.run == sender_.run_of(from.sender);
    if (!same_run || !group_.counts(from.sender)) return false;
    const std::string& known = sender_.endpoint_of(from.sender);
    return !known.empty() && known != self.endpoint;
}

/// Switches to the new endpoint of `id`, after the member has answered a Hello sent there.
void PeerDiscovery::follow(MemberId id, const std::string& endpoint, Nanos asked_at) {
    if (!peers_.found(id, asked_at) || sender_.endpoint_of(id) == endpoint) return;
    context_.log_info("member " + sender_.name_of(id) + " moved from " + sender_.endpoint_of(id) +
                      " to " + endpoint);
    peers_.vacate(sender_.endpoint_of(id), id);
    sender_.found_elsewhere(id, endpoint);
    context_.membership_changed();
}

void PeerDiscovery::send_hellos() {
    for (auto& [endpoint, greeting] : peers_.greetings()) {
        if (context_.now() < greeting.next_at || greeting.hinted) continue;
        // A silent member may later receive and answer all Hellos at once. Back off exponentially,
        // or those replies could congest a shared network after a short outage.
        const Nanos backoff =
            is_backing_off(greeting)
                ? std::min(2 * greeting.interval, throttled_hello_interval(context_, peers_))
                : Nanos{};
        greeting.interval = std::max(greeting_interval(greeting), backoff);
        greeting.next_at = context_.now() + greeting.interval;
        // Skip roster members that are known to be alive or that the leader monitors, unless the
        // Hello is urgent, as it is for a suspected peer.
        const bool known = (is_settled() || is_between_leaders()) && is_known(greeting.owner);
        if ((known && !greeting.urgent) || endpoint == sender_.own_endpoint()) continue;
        greeting.urgent = false;
        sender_.send({}, endpoint, hello_for(greeting));
    }
}

Nanos PeerDiscovery::next_deadline() const {
    Nanos next = deferred_beacon_ ? std::min(announce_at_, next_dial_at()) : announce_at_;
    for (const auto& [endpoint, greeting] : peers_.greetings()) {
        next = std::min(next, greeting.next_at);
    }
    return next;
}

wire::Hello PeerDiscovery::make_hello() {
    wire::Hello hello{
        sender_.introduction(), {}, context_.options.spec, context_.random.next(), {}};
    write_standing(hello.standing);
    hello.standing.empty = watch_.is_empty();
    hello.provenance = {context_.lineage.tokens, context_.admitted};
    return hello;
}

wire::Hello PeerDiscovery::hello_for(HelloTarget& greeting) {
    wire::Hello hello = make_hello();
    // A rival may end before it replies, so the Hello itself must let it rank the incarnations.
    if (group_.raft && context_.has_seniority() && !group_.has(greeting.owner))
        hello.standing.seniority = seniority_for_({});
    // Forget Hellos older than election_min: a link with a longer round trip is unusable anyway.
    std::erase_if(greeting.hellos, [&](const HelloTarget::Sent& sent) {
        return sent.at + context_.timing().election_min < context_.now();
    });
    greeting.hellos.push_back({hello.nonce, context_.now()});
    greeting.sent_at = context_.now();
    greeting.unanswered_since = std::min(greeting.unanswered_since, context_.now());
    const bool is_repeated =
        greeting.answered || greeting.hellos.size() > 1 || is_backing_off(greeting);
    hello.contacts = contacts_for(is_repeated ? greeting.owner : MemberId{});
    // Ask a newly started peer whether it can reach the voters that this member cannot. QuorumWatch
    // uses the reply to decide how long to wait for those voters. The Hello must list them, because
    // a reply in a large group otherwise covers only a few peers.
    const Peer* peer = peers_.find(greeting.owner);
    if (group_.raft && !context_.options.spec.durable && !watch_.has_quorum() && peer != nullptr &&
        peer->standing.uptime_ms != 0) {
        add_silent_voters(context_, group_, peers_, hello.contacts);
    }
    return hello;
}

/// Returns the contacts to send to the peer `to`. Pass an empty id for a new peer. In a large or
/// leaderless group, a known peer already has most contacts, so it gets only a few, chosen at
/// random.
std::vector<wire::Contact> PeerDiscovery::contacts_for(MemberId to) {
    if (context_.is_leaderless()) {
        return some_of(group_.members_met,
                       group_.has(to) ? contacts_among_members : contacts_in_a_frame);
    }
    if (uses_hubs(context_)) return hub_contacts(context_, peers_);
    const Nanos fresh = fresh_for(context_, peers_);
    if (!sends_few_contacts(context_, peers_) || !to) {
        return peers_.contacts(context_.now(), fresh, contacts_in_a_frame);
    }
    return peers_.contacts(context_.now(), fresh, contacts_among_members,
                           context_.random.id<MemberId>());
}

/// Returns up to `most` of `members` as contacts. Starts at a random position, so that repeated
/// calls eventually cover every member.
std::vector<wire::Contact> PeerDiscovery::some_of(const std::vector<MemberRecord>& members,
                                                  std::size_t most) {
    std::vector<wire::Contact> contacts;
    const std::size_t all = members.size();
    const std::size_t first = all > most ? context_.random.below(all) : 0;
    for (std::size_t i = 0; i < all && contacts.size() < most; ++i) {
        const MemberRecord& member = members[(first + i) % all];
        if (member.id == context_.self) {
            contacts.push_back({member.id, sender_.own_endpoint(), transport_.key()});
            continue;
        }
        const Peer* peer = peers_.find(member.id);
        const base::PublicKey key = peer != nullptr ? peer->key : base::PublicKey();
        contacts.push_back({member.id, sender_.endpoint_of(member), key});
    }
    return contacts;
}

std::vector<wire::Contact> PeerDiscovery::hubs_and_leader() {
    const Hubs hubs = hubs_of(group_.roster());
    std::vector<MemberRecord> chosen;
    std::ranges::copy_if(group_.roster(), std::back_inserter(chosen),
                         [&](const MemberRecord& member) {
                             return member.id == group_.leader() || base::is_among(member.id, hubs);
                         });
    return some_of(chosen, chosen.size());
}

void PeerDiscovery::introduce(const wire::Header& from, const wire::Introduction& self) {
    transport_.learn_key(self.endpoint, peers_.introduce(from.sender, self, context_.now()).key);
}

/// Sends a Hello to verify the sender's endpoint, if the sender reports a new one. Sends at most
/// one per heartbeat.
void PeerDiscovery::look_for(const wire::Header& from, const wire::Introduction& self) {
    if (!reports_new_endpoint(from, self)) return;
    const HelloTarget* last = peers_.find_greeting(self.endpoint);
    if (last != nullptr && last->sent_at + context_.timing().heartbeat > context_.now()) return;
    peers_.greet_now(self.endpoint, context_.now());
}

wire::HelloReply PeerDiscovery::reply_to(const wire::Hello& hello) {
    wire::HelloReply reply{sender_.introduction(), {}, context_.options.spec, hello.nonce, {}};
    write_standing(reply.standing);
    reply.standing.empty = watch_.is_empty();
    reply.provenance = {context_.lineage.tokens, context_.admitted};
    if (context_.has_seniority() && !context_.is_leaderless())
        reply.standing.seniority = seniority_for_(hello.standing.incarnation);
    if (hello.standing.only_joins && reply.standing.lease) {
        add_history(*group_.raft, reply.provenance);
        reply.provenance.unstored = count_unstored(context_, group_);
    }
    return reply;
}

void PeerDiscovery::object(const wire::Header& from, const wire::Hello& hello,
                           wire::Objection objection) {
    // Make the peer's endpoint a Hello target before replying. Links::on_heartbeat() closes links
    // to unknown endpoints, which could discard the reply.
    const std::string& endpoint = hello.self.endpoint;
    if (peers_.find_greeting(endpoint) == nullptr) peers_.greet(endpoint, context_.now());
    wire::HelloReply reply = reply_to(hello);
    reply.provenance.objection = objection;
    if (group_.raft) add_history(*group_.raft, reply.provenance);
    sender_.send(from.sender, endpoint, std::move(reply));
}

void PeerDiscovery::greeted(const wire::Header& from, const wire::Hello& hello) {
    // If a newly started peer appears while this member has no quorum, close the link to its
    // endpoint and reply on a new one. The peer's host may have rebooted, leaving the old link
    // stuck in a retransmission or dial timeout. The reply is urgent: restarted members wait only
    // election_max before they found the group without this member's state.
    const Peer* peer = peers_.find(from.sender);
    const bool is_new = peer == nullptr || peer->intro.endpoint.empty();
    if (is_new && !from.incarnation && group_.raft && !watch_.has_quorum()) {
        transport_.close(hello.self.endpoint);
    }
    introduce(from, hello.self);
    wire::HelloReply reply = reply_to(hello);
    if (group_.raft && uses_hubs(context_)) {
        reply.contacts = hubs_and_leader();
    } else if (group_.raft && !is_settled() && !is_new &&
               from.incarnation == group_.incarnation() && group_.has(from.sender) &&
               sends_few_contacts(context_, peers_)) {
        // Without a leader, all members exchange Hellos. Each has a roster already, and full
        // contact lists could keep a shared network too congested for an election.
        reply.contacts = some_of(group_.roster(), contacts_among_members);
    } else if (group_.raft) {
        // If the group has a leader, send fewer contacts: a newcomer needs only a few to find the
        // leader.
        reply.contacts =
            some_of(group_.roster(), is_settled() ? context_.options.crowd : contacts_in_a_frame);
    } else {
        reply.contacts = contacts_for(hello.contacts.empty() ? MemberId{} : from.sender);
        if (hello.standing.incarnation &&
            (sends_few_contacts(context_, peers_) || uses_hubs(context_))) {
            add_reached_contacts(context_, peers_, hello.contacts, reply.contacts);
        }
    }
    sender_.send(from.sender, hello.self.endpoint, std::move(reply));
    // Send a Hello back immediately, so that two new peers discover each other in one exchange.
    const HelloTarget* known = peers_.find_greeting(hello.self.endpoint);
    if (known == nullptr) {
        HelloTarget& added = peers_.greet(hello.self.endpoint, context_.now());
        added.owner = from.sender;
        added.needs_founders = true;
    } else if (!known->answered || known->owner != from.sender) {
        // Skip the Hello if one is already in flight. In a large group, allow longer for its reply.
        const Nanos heartbeat = context_.timing().heartbeat;
        Nanos timeout =
            known->owner == from.sender ? greeting_beat(context_, peers_) : heartbeat / 4;
        // Late replies never count, so two peers could answer each other's Hellos with more Hellos
        // for ever, and keep their link full.
        if (is_congested(context_)) timeout = std::max(timeout, late_peer_heartbeats * heartbeat);
        if (known->sent_at + timeout < context_.now()) {
            peers_.greet_now(hello.self.endpoint, context_.now());
        }
    }
    end_backoff(hello.self.endpoint);
    look_for(from, hello.self);
    learn_contacts(hello.contacts);
}

HelloTarget* PeerDiscovery::find_greeting_of(std::uint64_t nonce, std::string& endpoint) {
    for (auto& [at, greeting] : peers_.greetings()) {
        if (greeting.asked_at(nonce) != base::long_ago) {
            endpoint = at;
            return &greeting;
        }
    }
    return nullptr;
}

Nanos PeerDiscovery::asked_at(const wire::HelloReply& reply) {
    std::string endpoint;
    const HelloTarget* greeting = find_greeting_of(reply.nonce, endpoint);
    return greeting == nullptr ? base::long_ago : greeting->asked_at(reply.nonce);
}

/// Handles a reply that `now_there` sent from `endpoint`. Only one process can listen there, so
/// every other member that was known at `endpoint` before `asked_at`, the Hello's send time, is
/// declared dead. The exception is a peer that may have restarted elsewhere, if `now_there` is in
/// the roster too: the two hosts may just have received other addresses.
void PeerDiscovery::mark_predecessors_dead(MemberId now_there, const std::string& endpoint,
                                           Nanos asked_at) {
    std::vector<MemberId> gone;
    for (const auto& [id, peer] : peers_.all()) {
        const bool elsewhere = id == now_there || peer.intro.endpoint != endpoint;
        if (elsewhere || peer.dead || peer.known_at >= asked_at) continue;
        if (peer.located || !group_.has(now_there)) gone.push_back(id);
    }
    for (const MemberId& id : gone) {
        failure_detector_.declare_dead(id, "another member answers at its endpoint");
    }
}

/// Postpones the next Hello to a peer whose replies all arrive too late. Its link is congested,
/// possibly by the Hellos themselves.
void PeerDiscovery::back_off(MemberId id, const std::string& endpoint) {
    const Peer* peer = peers_.find(id);
    const auto found = peers_.greetings().find(endpoint);
    if (found == peers_.greetings().end() || (peer != nullptr && answers(context_, peers_, *peer)))
        return;
    if (in_a_crowd(context_, peers_)) return;  // Hellos are already rare
    context_.congested_at = context_.now();
    HelloTarget& target = found->second;
    target.next_at = std::max(target.next_at,
                              target.sent_at + late_peer_heartbeats * context_.timing().heartbeat);
}

const Peer* PeerDiscovery::answered(const wire::Header& from, const wire::HelloReply& reply) {
    std::string endpoint;
    HelloTarget* greeting = find_greeting_of(reply.nonce, endpoint);
    if (greeting == nullptr) {
        ++context_.drops.stale;
        back_off(from.sender, reply.self.endpoint);
        return nullptr;
    }
    if (!greeting->answered && context_.logs(LogModule::discovery, LogLevel::debug)) {
        context_.log(LogModule::discovery, LogLevel::debug,
                     "discovered peer " + reply.self.name + " at " + endpoint);
    }
    // While new peers keep appearing, or a peer has a quorum, the group's startup is making
    // progress. So postpone the fallback from the hubs to contacting all members.
    const bool is_growing =
        (!greeting->answered || reply.standing.quorum) && !group_.was_inside && uses_hubs(context_);
    if (is_growing) prolong_use_of_hubs(context_, false);
    // A slow first reply is no sign of congestion, because both members had to connect first.
    const bool was_answered = std::exchange(greeting->answered, true);
    const Nanos asked_at = greeting->asked_at(reply.nonce);
    if (was_answered && asked_at >= context_.stall_ended_at &&
        context_.now() - asked_at > context_.timing().election_min / 2)
        context_.congested_at = context_.now();
    std::erase_if(greeting->hellos,
                  [&](const HelloTarget::Sent& sent) { return sent.at < asked_at; });
    end_backoff(endpoint);
    greeting->owner = from.sender;
    const bool connected_slowly =
        !was_answered && context_.now() - greeting->added_at > context_.timing().election_min / 10;
    // A reply proves ownership of an endpoint only if the Hello went to the sender's advertised
    // endpoint.
    const bool there = reply.self.endpoint == endpoint;
    if (there && greeting->hinted) peers_.greet(endpoint, context_.now());
    if (there) mark_predecessors_dead(from.sender, endpoint, asked_at);
    introduce(from, reply.self);
    if (there) follow(from.sender, endpoint, asked_at);
    sizes_.consider_former(from.sender, reply);
    // Another observer does not know the group's durability until it has joined.
    const bool knows_durability = reply.self.role != Role::observer || reply.standing.incarnation;
    if (!group_.raft && !joining_.is_under_way() && knows_durability)
        context_.adopt_durability(reply.spec.durable);
    const GroupSpec& ours = context_.options.spec;
    const GroupSpec theirs = spec_once_retimed(context_, reply.spec, reply.self, reply.standing);
    const bool same_but_size = differ_in_size_alone(theirs, ours);
    if (same_but_size && !joining_.is_under_way()) sizes_.consider_greater(reply);
    if (same_but_size && reply.standing.quorum) joining_.note_size(reply);
    const Peer& peer = peers_.answered(from.sender, reply.standing, theirs == ours, same_but_size,
                                       context_.now(), theirs.size, theirs.durable);
    if (!there) peers_.greet(reply.self.endpoint, context_.now());
    if (!there) look_for(from, reply.self);
    if (!group_.raft) joining_.reached(endpoint);
    // The peer may be a stray with a wrong date. Its epoch must not keep the next founding from
    // taking today's date, which the group's earlier tokens may be close to.
    const std::uint64_t epoch = std::max(reply.standing.epoch, reply.standing.token_epoch);
    const std::uint64_t today = consensus::epoch_after(0, context_.clock.realtime());
    if (epoch >= today || consensus::covering_epoch(epoch, today) == today)
        hold_off_.heard_of(epoch);
    learn_contacts(reply.contacts);
    // Record the peers in `reply.contacts` as alive. That is valid only if the sender is in no
    // incarnation, because it then lists only the peers that reply to its Hellos.
    if (!reply.standing.incarnation) {
        for (const wire::Contact& contact : reply.contacts)
            peers_.heard_indirectly(contact.id, context_.now());
    }
    // On a high-latency network, periodic Hellos could take longer than an election timeout to
    // spread the members' endpoints. So send all endpoints at once.
    if (connected_slowly) share_founders();
    return &peer;
}

/// Speeds up a founding on a high-latency network. Once all members have replied, sends their
/// endpoints to the peers that use this member as a seed. Otherwise the endpoints would spread from
/// peer to peer, with a connection handshake at each hop.
void PeerDiscovery::share_founders() {
    if (group_.raft || context_.is_leaderless() ||
        visible_outsiders(context_, peers_).size() + (may_found(context_) ? 1 : 0) !=
            context_.options.spec.size)
        return;
    const auto all = peers_.contacts(context_.now(), fresh_for(context_, peers_), SIZE_MAX);
    const auto hubs = hub_contacts(context_, peers_);
    for (auto& [endpoint, greeting] : peers_.greetings()) {
        if (!std::exchange(greeting.needs_founders, false)) continue;
        // The members of a large group must not all connect to each other. Only the peer with the
        // smallest id gets all endpoints, because it may be the founder. The others get the hubs'.
        const bool is_smallest = !hubs.empty() && hubs.front().id == greeting.owner;
        std::span rest(uses_hubs(context_) && !is_smallest ? hubs : all);
        wire::Hello hello = hello_for(greeting);
        while (!rest.empty()) {
            const auto batch = rest.first(std::min(rest.size(), contacts_in_a_frame));
            rest = rest.subspan(batch.size());
            hello.contacts.assign(batch.begin(), batch.end());
            sender_.send({}, endpoint, hello);
        }
    }
}

/// Decides which of two members with conflicting specs yields, that is, leaves. This member never
/// yields if neither spec is leaderless, if it has ever been in an incarnation, or if it is already
/// leaving. Otherwise the first matching rule applies:
/// 1. If the peer is alone, it may be a stray process. This member then stays if its own
///    leaderless group has size 1 or has ever had another member. It also stays during its first
///    election_min, so that its own group has time to reply.
/// 2. This member yields if the peer is in an incarnation that has a quorum.
/// 3. This member stays if it is in a leaderless group with other members.
/// 4. This member yields if the peer is in a leaderless group with other members.
/// 5. If only one of the two has a leaderless spec, that member yields.
/// 6. If both specs are leaderless, the member with the greater id yields.
bool PeerDiscovery::gives_way(MemberId id, const Peer& peer, const GroupSpec& theirs) const {
    const bool ours = context_.is_leaderless();
    const bool other = theirs.kind == Kind::default_kind;
    if ((!ours && !other) || group_.was_inside || context_.leaving || peer.same_spec) return false;
    const bool is_alone = peer.standing.quorum ? theirs.size == 1 : !peer.standing.company;
    const bool has_worked =
        had_company_ || group_.members_met.size() > 1 || (ours && context_.options.spec.size == 1);
    const bool is_new = context_.now() - context_.timing().election_min < started_at_;
    if (is_alone && (has_worked || is_new)) return false;
    if (peer.standing.quorum) return true;
    if (group_.members_met.size() > 1) return false;
    if (peer.standing.company) return true;
    return ours == other ? id < context_.self : ours;
}

void PeerDiscovery::found_several(const io::SeveralAddresses& seed) {
    const HelloTarget* greeting = peers_.find_greeting(seed.endpoint);
    if (reaches_leader() || greeting == nullptr || !greeting->seed) return;
    for (const std::string& endpoint : seed.each) peers_.greet(endpoint, context_.now());
}

void PeerDiscovery::learn_contacts(const std::vector<wire::Contact>& contacts) {
    if (reaches_leader()) return;
    for (const wire::Contact& contact : contacts) {
        // A member that moves may be declared dead at its old endpoint. A leaderless group then
        // drops it from the roster at once, so only a Farewell shows that it is gone for good.
        const Peer* peer = peers_.find(contact.id);
        const bool may_be_member = context_.is_leaderless()
                                       ? peer != nullptr && !peer->sent_farewell
                                       : group_.has(contact.id);
        const bool may_have_moved =
            may_be_member && contact.endpoint != sender_.endpoint_of(contact.id);
        if (contact.id == context_.self || (peers_.is_dead(contact.id) && !may_have_moved))
            continue;
        transport_.learn_key(contact.endpoint, contact.key);
        HelloTarget& greeting = peers_.greet(contact.endpoint, context_.now());
        if (!greeting.owner) greeting.owner = contact.id;
        // send_hellos() skips an endpoint whose recorded owner is alive, even if it has moved.
        if (context_.is_leaderless() && !group_.has(contact.id)) greeting.urgent = true;
    }
}

}  // namespace quorate::group
