// Peer discovery by Hello and HelloReply. Only a reply to the member's own Hello is trusted.
#include "group/membership/peer_discovery.h"

#include <gtest/gtest.h>

#include "group/membership/pair.h"
#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct Stranger : AmongOthers {
    Stranger() : AmongOthers(3) {}

    wire::HelloReply reply_to(const wire::Hello& hello, std::uint64_t number) {
        wire::HelloReply reply;
        reply.self = introduction_of(number);
        reply.spec = context.options.spec;
        reply.nonce = hello.nonce;
        return reply;
    }
    /// Sends a Hello to the seed `number`, and returns it.
    wire::Hello greet(std::uint64_t number) {
        peers.add_target(endpoint_of(number), context.now(), true);
        introductions.on_turn();
        const auto hellos = sent<wire::Hello>();
        EXPECT_EQ(hellos.size(), 1u);
        return hellos.at(0).body;
    }

    Joining joining{services, [](auto, auto, Nanos) {}};
    PeerDiscovery introductions{services, detection,
                                watch,    sizes,
                                joining,  [](IncarnationId) { return wire::Seniority{}; }};
};

TEST(PeerDiscovery, AcceptOnlyAReplyWithTheHellosNonce) {
    Stranger here;
    const wire::Hello hello = here.greet(2);
    wire::HelloReply made_up = here.reply_to(hello, 2);
    ++made_up.nonce;
    EXPECT_EQ(here.introductions.answered(here.from(2), made_up), nullptr);
    EXPECT_EQ(here.context.drops[DropCause::stale], 1u);
    const Peer* peer = here.introductions.answered(here.from(2), here.reply_to(hello, 2));
    ASSERT_NE(peer, nullptr);
    EXPECT_TRUE(peer->same_spec);
    EXPECT_EQ(peer->answered_at, here.context.now());
}

TEST(PeerDiscovery, ReplyToAHelloAndSendHellosToItsSenderAndThePeersItLists) {
    Stranger here;
    wire::Hello hello;
    hello.self = Stranger::introduction_of(2);
    hello.contacts = {{member(3), Stranger::endpoint_of(3), {}}};
    here.introductions.greeted(here.from(2), hello);
    const auto replies = here.sent<wire::HelloReply>();
    ASSERT_EQ(replies.size(), 1u);
    EXPECT_EQ(replies[0].endpoint, Stranger::endpoint_of(2));
    here.introductions.on_turn();
    EXPECT_EQ(here.sent<wire::Hello>().size(), 2u) << "to both";
}

TEST(PeerDiscovery, DeclareAPeerDeadIfAnotherRepliesAtItsEndpoint) {
    Stranger here;
    here.peers.introduce(member(2), Stranger::introduction_of(2), here.context.now());
    here.pass(1ms);
    const wire::Hello hello = here.greet(2);
    wire::HelloReply reply = here.reply_to(hello, 4);
    reply.self.endpoint = Stranger::endpoint_of(2);
    here.introductions.locate(member(4), reply);
    EXPECT_TRUE(here.peers.is_dead(member(2)));
    EXPECT_FALSE(here.peers.find(member(2))->sent_farewell) << "addresses move: it may live";
    EXPECT_FALSE(here.peers.is_dead(member(4)));
}

TEST(PeerDiscovery, FollowsAMemberOnlyAfterItHasRepliedAtItsNewEndpoint) {
    Stranger here;
    here.enter(3);
    here.meet(2);
    const wire::Introduction moved{"relay-2", "tcp://10.0.0.99:1"};
    here.introductions.introduce(here.from(2), moved);
    EXPECT_EQ(here.post.endpoint_of(member(2)), Stranger::endpoint_of(2));
    here.introductions.on_turn();
    wire::HelloReply reply = here.reply_to(here.sent<wire::Hello>().at(0).body, 2);
    reply.self = moved;
    here.introductions.locate(member(2), reply);
    EXPECT_EQ(here.post.endpoint_of(member(2)), moved.endpoint);
}

TEST(PeerDiscovery, OnlyANewcomerPrefersTheEndpointOfAPeerThatRepliesToTheRosters) {
    Stranger here;
    here.live_through({LifeEvent::enter});
    here.meet(2);
    MemberRecord record = consensus::record(2);
    record.endpoint = "tcp://10.0.0.99:1";
    here.introductions.meet(record);
    EXPECT_EQ(here.post.endpoint_of(member(2)), Stranger::endpoint_of(2));
    here.introductions.on_turn();
    EXPECT_EQ(here.sent<wire::Hello>().at(0).endpoint, record.endpoint);
    here.context.life.apply(LifeEvent::join);
    here.introductions.meet(record);
    EXPECT_EQ(here.post.endpoint_of(member(2)), record.endpoint);
    here.mark_dead(2);
    here.introductions.meet(consensus::record(2));
    EXPECT_FALSE(here.peers.is_dead(member(2)));
}

TEST(PeerDiscovery, VerifiesANewEndpointAlsoAfterItsOwnRestart) {
    Stranger here;
    here.enter(3);
    here.introductions.meet(consensus::record(2));
    here.peers.forget_endpoints();
    here.introductions.introduce(here.from(2), {"relay-2", "tcp://10.0.0.99:1"});
    EXPECT_EQ(here.post.endpoint_of(member(2)), Stranger::endpoint_of(2));
}

TEST(PeerDiscovery, AFullPeerTableKeepsTheAddressesOfMembers) {
    Stranger here;
    here.introductions.meet(consensus::record(2));
    here.pass(1ms);
    for (std::uint64_t number = 10; number < 200; ++number) here.meet(number);
    EXPECT_EQ(here.post.endpoint_of(member(2)), Stranger::endpoint_of(2));
}

TEST(HelloScheduler, RepeatsARequestedHelloOrAChallengeOncePerHeartbeat) {
    Stranger here;
    for (int heartbeat = 0; heartbeat < 2; ++heartbeat) {
        for (int i = 0; i < 10; ++i) {
            here.peers.request_reply(Stranger::endpoint_of(2), here.context.now(),
                                     here.context.now() - here.context.timing().heartbeat);
            here.introductions.hellos().challenge(Stranger::endpoint_of(3), 7);
            here.introductions.on_turn();
        }
        EXPECT_EQ(here.sent<wire::Hello>().size(), 2U);
        here.pass(here.context.timing().heartbeat + 1ms);
    }
}

TEST(PeerDiscovery, DialOnceForRepeatedBeacons) {
    Stranger here;
    wire::Beacon beacon;
    beacon.self = Stranger::introduction_of(2);
    for (int i = 0; i < 10; ++i) here.introductions.heard_beacon(here.from(2), beacon);
    EXPECT_EQ(here.transport.knocked, std::vector<std::string>{Stranger::endpoint_of(2)});
    EXPECT_TRUE(here.sent<wire::Hello>().empty());
}

TEST(PeerDiscovery, LateReplyAtABeaconsSecondEndpointLeavesNoHelloOverdue) {
    Stranger here;
    here.context.options.crowd = 2;  // Hellos back off in a group with two peers.
    here.peers.uses_hubs_until = base::long_ago;
    here.enter(3);
    for (const std::uint64_t number : {2U, 3U})
        here.peers.add_target(Stranger::endpoint_of(number), here.context.now());
    wire::Beacon beacon;
    beacon.self = Stranger::introduction_of(2);
    beacon.also_at = {"tcp://10.1.0.2:5601"};
    // The first reply shows which member has the endpoint. The second one ends an outage.
    for (const Nanos delay : {0s, 1s}) {
        here.introductions.heard_beacon(here.from(2), beacon);
        wire::Hello hello;
        hello.nonce = here.peers.targets().at(beacon.also_at[0]).hellos.at(0).nonce;
        here.pass(delay);
        ASSERT_NE(here.introductions.answered(here.from(2), here.reply_to(hello, 2)), nullptr);
        here.pass(10s);
    }
    here.introductions.on_turn();
    EXPECT_GT(here.context.timers.at(Timer::hellos), here.context.now());
}

TEST(PeerDiscovery, ALeaderOfAPairDialsAnotherLeaderOfItsIncarnation) {
    Stranger here;
    here.context.options.spec.size = 2;
    here.context.options.spec.pair = true;
    here.enter();
    here.watch.entered();
    wire::Beacon beacon;
    beacon.self = Stranger::introduction_of(2);
    beacon.standing.incarnation = here.known.incarnation();
    beacon.standing.leader = member(1);
    here.introductions.heard_beacon(here.from(2), beacon);
    EXPECT_TRUE(here.transport.knocked.empty());
    beacon.standing.leader = member(2);
    here.introductions.heard_beacon(here.from(2), beacon);
    EXPECT_EQ(here.transport.knocked, std::vector<std::string>{Stranger::endpoint_of(2)});
}

TEST(PeerDiscovery, ASoleVoterOfAPairSendsHellosToAFullMemberInItsRoster) {
    Stranger here;
    here.context.options.spec.size = 2;
    here.context.options.spec.pair = true;
    here.enter();
    here.watch.entered();
    here.meet(2);
    here.peers.add_target(Stranger::endpoint_of(2), here.context.now());
    Pair pair{here.services, here.detection, here.watch, [](const auto&) {}};
    for (int round = 0; round < 3; ++round) {
        here.pass(here.context.timing().election_max);
        pair.on_turn(false);
        here.introductions.on_turn();
        EXPECT_EQ(here.sent<wire::Hello>().size(), 1U) << round;
    }
}

/// A newcomer whose Join has been pending at leader 2 for so long that its Hellos are rare.
struct QueuedNewcomer : Stranger {
    QueuedNewcomer() {
        context.options.spec.timing.peer_timeout = 30s;
        wire::Standing standing;
        standing.incarnation = IncarnationId{3, 1};
        standing.quorum = true;
        standing.leader = member(2);
        standing.leader_endpoint = endpoint_of(2);
        while (!joining.is_queued()) {
            meet(2, standing);
            answer_requests();
        }
        greet(2);
    }
    /// Lets a heartbeat pass, answers each JoinRequest with `pending`, and returns their number.
    std::size_t answer_requests() {
        pass(context.timing().heartbeat);
        joining.on_turn();
        const auto requests = sent<wire::JoinRequest>();
        for (const auto& request : requests) {
            wire::JoinReply reply;
            reply.answer = wire::JoinReply::Answer::pending;
            reply.nonce = request.body.nonce;
            joining.answered(from(2), reply);
        }
        return requests.size();
    }
};

TEST(PeerDiscovery, QueuedNewcomerRepeatsItsJoinRequestBetweenRareHellos) {
    QueuedNewcomer here;
    for (int heartbeat = 0; heartbeat < 100; ++heartbeat) {
        ASSERT_EQ(here.answer_requests(), 1U) << heartbeat;
        here.introductions.on_turn();
        ASSERT_TRUE(here.sent<wire::Hello>().empty()) << heartbeat;
    }
}

TEST(PeerDiscovery, QueuedNewcomerResumesItsHellosOnceTheLeaderFallsSilent) {
    QueuedNewcomer here;
    here.pass(here.context.timing().election_max);
    here.introductions.on_turn();
    EXPECT_EQ(here.sent<wire::Hello>().size(), 1U);
}

}  // namespace
}  // namespace quorate::group
