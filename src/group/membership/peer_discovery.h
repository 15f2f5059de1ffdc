// Peer discovery: Hello and HelloReply, the exchange of contacts, and the beacon
// (docs/internals/members.md, Peer discovery).
//
//   discovery.on_turn();
//   discovery.greeted(from, hello);                  // replies immediately
//   if (const Peer* peer = discovery.answered(…)) …  // a new or updated peer
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "group/membership/application_filter.h"
#include "group/membership/hello_scheduler.h"
#include "group/reconfiguration/resize_tracker.h"

namespace quorate::group {

class PeerDiscovery : Services {
public:
    /// Returns the Seniority to send to a member of the given incarnation, which may be empty.
    using SeniorityFor = std::function<wire::Seniority(IncarnationId)>;

    PeerDiscovery(const Services& services, FailureDetector& failure_detector,
                  const QuorumWatch& watch, ResizeTracker& sizes, Joining& joining,
                  SeniorityFor seniority_for)
        : Services(services),
          failure_detector_(failure_detector),
          watch_(watch),
          sizes_(sizes),
          joining_(joining),
          seniority_for_(std::move(seniority_for)),
          announced_endpoint_(transport_.endpoint()) {}

    void on_turn() {
        if (started_at_ == base::never) started_at_ = context_.now();
        had_company_ |= group_.members_met.size() > 1;
        if (has_moved()) announce_move();
        hellos_.on_turn();
        announce();
        dial_deferred_beacon();
        context_.timers.arm(Timer::beacon, announce_at_);
        if (deferred_beacon_) context_.timers.arm(Timer::beacon, hellos_.next_dial_at());
    }
    bool has_moved() const { return sender_.own_endpoint() != announced_endpoint_; }
    HelloScheduler& hellos() { return hellos_; }
    ApplicationFilter& applications() { return applications_; }

    /// Returns when the Hello that `reply` answers was sent, or long_ago if the nonce is unknown.
    Nanos asked_at(const wire::HelloReply& reply);
    /// Replies to a Hello without recording its sender, which is an older process, or a member
    /// whose data directory seems to be a copy.
    void object(const wire::Header& from, const wire::Hello& hello, wire::Objection objection);
    void greeted(const wire::Header& from, const wire::Hello& hello);
    /// Handles a HelloReply. Returns the updated peer, or null if the nonce is unknown.
    const Peer* answered(const wire::Header& from, const wire::HelloReply& reply);
    void heard_beacon(const wire::Header& from, const wire::Beacon& beacon);
    /// Sends Hellos to every address of a seed whose host name resolves to several addresses,
    /// because any single address may be this member's own. Does nothing if this member already has
    /// a quorum and can reach a leader.
    void found_several(const io::SeveralAddresses& seed);
    /// Records the sender's introduction and public key. If the group uses keys, the frame must
    /// have arrived on an authenticated connection.
    void introduce(const wire::Header& from, const wire::Introduction& self);
    /// Records the name, role and endpoint that the roster lists for another member.
    void meet(const MemberRecord& member);
    /// Updates the address of `id` from its reply, which can revive `id` and declare others dead.
    void locate(MemberId id, const wire::HelloReply& reply);
    /// Asks all members to abandon the incarnation that this member leads (adoption.h).
    void announce_dissolution();
    /// Withholds this member's vote for `duration` because of `reply`. Queries the sender again
    /// early enough for its next reply to renew the wait, even if Hellos are throttled.
    void withhold_vote(const wire::HelloReply& reply, Nanos duration);
    /// Returns whether this member must leave because `peer` uses the same group name with a
    /// conflicting spec. Always returns false unless at least one of the two specs is leaderless.
    /// See peer_discovery.cpp for the rules that decide which member leaves.
    bool gives_way(MemberId id, const Peer& peer, const GroupSpec& theirs) const;

private:
    /// Notifies all peers that this member's address changed (docs/internals/members.md, Moving).
    void announce_move();
    bool reports_new_endpoint(const wire::Header& from, const wire::Introduction& self) const;
    const std::string& endpoint_to_dial(MemberId id, const wire::Beacon& beacon);
    void dial_deferred_beacon();
    /// Announces this member on the beacon, if the beacon is enabled and an announcement is due.
    void announce();
    wire::Hello make_hello();
    wire::Hello hello_for(const HelloTarget& target);
    void send_reply(const wire::Header& from, const wire::Hello& hello, bool is_new);
    wire::HelloReply reply_to(const wire::Hello& hello);
    void write_standing(wire::Standing& standing) const;
    std::vector<wire::Contact> contacts_for(MemberId to);
    std::vector<wire::Contact> some_of(const std::vector<MemberRecord>& members, std::size_t most);
    std::vector<wire::Contact> hubs_and_leader();
    void learn_contacts(const std::vector<wire::Contact>& contacts);
    void mark_predecessors_dead(MemberId now_there, const std::string& endpoint, Nanos asked_at);
    Nanos announcement_interval() const;

    FailureDetector& failure_detector_;
    const QuorumWatch& watch_;
    ResizeTracker& sizes_;
    Joining& joining_;
    SeniorityFor seniority_for_;
    std::string announced_endpoint_;  ///< This member's endpoint, as last announced to its peers.
    Nanos started_at_ = base::never;
    bool had_company_ = false;  ///< True once this leaderless member has had another in its list.
    Nanos announce_at_{};
    ApplicationFilter applications_{*this};
    HelloScheduler hellos_{*this, failure_detector_, watch_, joining_,
                           [this](const HelloTarget* target) {
                               return target != nullptr ? hello_for(*target) : make_hello();
                           }};
    /// Of the beacons that arrived before next_dial_at(), the one with the smallest sender id. That
    /// sender is the likely founder, and its next beacon may be seconds away.
    std::optional<std::pair<wire::Header, wire::Beacon>> deferred_beacon_;
    wire::Frame announcement_;  ///< The last beacon frame, kept to reuse its memory.
};

}  // namespace quorate::group
