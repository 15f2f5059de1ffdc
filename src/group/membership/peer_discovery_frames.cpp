// The part of PeerDiscovery that composes Hellos and HelloReplies: this member's status, and the
// contacts (endpoints of other members) that the receiver needs.
#include <algorithm>

#include "base/ids.h"
#include "group/membership/auto_repair.h"
#include "group/membership/carried_state.h"
#include "group/membership/discovery_rules.h"
#include "group/membership/hubs.h"
#include "group/membership/peer_discovery.h"

namespace quorate::group {

namespace {
/// The number of contacts in a Hello to a peer that is already known, in a large or leaderless
/// group. Hellos are periodic, so a short list is enough for a member to learn of all peers
/// eventually.
constexpr std::size_t contacts_among_members = 2;

/// Returns whether to list only a few contacts (addresses of other peers) per frame. With full
/// lists, the traffic grows with the cube of the number of members.
bool sends_few_contacts(const Context& context, const Peers& peers) {
    return has_many_peers(context, peers) || is_congested(context, peers);
}

/// Appends to `contacts` each voter that has not recently replied to this member's Hellos.
void add_silent_voters(const Context& context, const GroupState& group, const Peers& peers,
                       std::vector<wire::Contact>& contacts) {
    for (const MemberId& id : group.raft->configuration().distinct_voters()) {
        const Peer* peer = peers.find(id);
        if (id == context.self || peer == nullptr || peer->address.endpoint.empty()) continue;
        if (!answers(context, peers, *peer))
            contacts.push_back({id, peer->address.endpoint, peer->key});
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
            contacts.push_back({contact.id, peer->address.endpoint, peer->key});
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
    standing.only_joins = context_.life.only_joins();
    standing.other_size = sizes_.other();
    standing.retimings = context_.retimed.count;
    standing.keys_digest = transport_.keys_digest();
    standing.newest_level = context_.options.level;
    standing.level = group_.machine ? group_.machine->level() : std::uint16_t{0};
    standing.tie_breaker = context_.options.member.tie_breaker;
    standing.uptime_ms = 0;
    if (!context_.life.was_in_incarnation() && started_at_ != base::never) {
        const std::int64_t uptime = (context_.now() - started_at_) / std::chrono::milliseconds(1);
        standing.uptime_ms =
            static_cast<std::uint32_t>(std::clamp<std::int64_t>(uptime, 1, UINT32_MAX));
    }
    standing.inheritance =
        watch_.has_quorum() ? std::nullopt : carry_over_claim(context_, group_, peers_, watch_);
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
        standing.lease = !is_retiring && holds_raft_lease();
    } else if (standing.leader) {
        standing.leader_endpoint = sender_.endpoint_of(standing.leader);
    }
}

wire::Hello PeerDiscovery::make_hello() {
    wire::Hello hello{
        sender_.introduction(), {}, context_.options.spec, context_.random.next(), {}};
    write_standing(hello.standing);
    hello.standing.empty = watch_.is_empty();
    hello.provenance = {context_.lineage.tokens, context_.life.is_admitted()};
    return hello;
}

void PeerDiscovery::announce_dissolution() {
    wire::Hello hello = make_hello();
    hello.standing.dissolves = true;
    for (const MemberId& id : group_.raft->configuration().everyone()) {
        if (id != context_.self && !peers_.is_dead(id))
            sender_.send({}, sender_.endpoint_of(id), hello);
    }
}

wire::Hello PeerDiscovery::hello_for(const HelloTarget& target) {
    wire::Hello hello = make_hello();
    // A rival may end before it replies, so the Hello itself must let it rank the incarnations.
    if (group_.raft && !group_.has(target.owner)) hello.standing.seniority = seniority_for_({});
    const bool is_repeated =
        target.answered || !target.hellos.empty() || hellos_.is_backing_off(target);
    hello.contacts = contacts_for(is_repeated ? target.owner : MemberId{});
    // Ask a newly started peer whether it can reach the voters that this member cannot. QuorumWatch
    // uses the reply to decide how long to wait for those voters. The Hello must list them, because
    // a reply in a large group otherwise covers only a few peers.
    const Peer* peer = peers_.find(target.owner);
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
    if (uses_hubs(context_, peers_)) return hub_contacts(context_, peers_);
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
        contacts.push_back({member.id, sender_.endpoint_of(member.id), key});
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

wire::HelloReply PeerDiscovery::reply_to(const wire::Hello& hello) {
    wire::HelloReply reply{sender_.introduction(), {}, context_.options.spec, hello.nonce, {}};
    write_standing(reply.standing);
    reply.standing.empty = watch_.is_empty();
    reply.provenance = {context_.lineage.tokens, context_.life.is_admitted()};
    if (!context_.is_leaderless())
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
    if (peers_.find_target(endpoint) == nullptr) peers_.add_target(endpoint, context_.now());
    wire::HelloReply reply = reply_to(hello);
    reply.provenance.objection = objection;
    // An older process must not abandon its incarnation in order to found with this member.
    reply.standing.only_joins |=
        hello.standing.newest_level < context_.options.required_level(group_.level());
    if (group_.raft) add_history(*group_.raft, reply.provenance);
    sender_.send(from.sender, endpoint, std::move(reply));
}

/// `is_new` is true if `hello` is the first introduction of its sender.
void PeerDiscovery::send_reply(const wire::Header& from, const wire::Hello& hello, bool is_new) {
    wire::HelloReply reply = reply_to(hello);
    if (group_.raft && uses_hubs(context_, peers_)) {
        reply.contacts = hubs_and_leader();
    } else if (group_.raft && !hellos_.is_settled() && !is_new &&
               from.incarnation == group_.incarnation() && group_.has(from.sender) &&
               sends_few_contacts(context_, peers_)) {
        // Without a leader, all members exchange Hellos. Each has a roster already, and full
        // contact lists could keep a shared network too congested for an election.
        reply.contacts = some_of(group_.roster(), contacts_among_members);
    } else if (group_.raft) {
        // If the group has a leader, send fewer contacts: a newcomer needs only a few to find the
        // leader.
        reply.contacts = some_of(
            group_.roster(), hellos_.is_settled() ? context_.options.crowd : contacts_in_a_frame);
    } else {
        reply.contacts = contacts_for(hello.contacts.empty() ? MemberId{} : from.sender);
        if (hello.standing.incarnation &&
            (sends_few_contacts(context_, peers_) || uses_hubs(context_, peers_))) {
            add_reached_contacts(context_, peers_, hello.contacts, reply.contacts);
        }
    }
    sender_.send(from.sender, hello.self.endpoint, std::move(reply));
}

}  // namespace quorate::group
