// Tests when the failure detector declares a peer dead, and when it considers the peer alive again.
#include "group/membership/failure_detector.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;
using ProbeAnswer = io::ProbeAnswered::Answer;

struct Watching : AmongOthers {
    explicit Watching(std::uint32_t voters = 1) : AmongOthers(3) { enter(voters); }

    void answer(std::uint64_t number, ProbeAnswer answer) {
        detection.probe_answered({endpoint_of(number), answer});
    }
    std::vector<MemberId> dead;
    FailureDetector detection{services, [this](MemberId id) { dead.push_back(id); }};
};

TEST(FailureDetector, ARefusedConnectionProvesASuspectDead) {
    Watching here;
    here.detection.suspect(member(2));
    EXPECT_EQ(here.transport.probed, std::vector<std::string>{Watching::endpoint_of(2)});
    here.answer(2, ProbeAnswer::refused);
    EXPECT_EQ(here.dead, std::vector<MemberId>{member(2)});
    EXPECT_TRUE(here.peers.is_dead(member(2)));
    EXPECT_FALSE(here.detection.suspects(member(2)));
}

TEST(FailureDetector, KeepsProbingASuspectThatAcceptsConnectionsUntilItSendsAFrame) {
    Watching here;
    here.meet(2);
    here.pass(1ms);
    here.detection.suspect(member(2));
    here.answer(2, ProbeAnswer::connected);
    here.pass(here.run(here.detection, Timer::probes) - here.context.now());
    here.detection.on_turn();
    EXPECT_EQ(here.transport.probed.size(), 2u);
    here.answer(2, ProbeAnswer::connected);
    here.peers.heard(member(2), {}, here.context.now());
    here.detection.on_turn();
    EXPECT_FALSE(here.detection.suspects(member(2)));
    EXPECT_EQ(here.run(here.detection, Timer::probes), base::never);
    EXPECT_TRUE(here.dead.empty());
}

TEST(FailureDetector, AFrameBetweenTwoClosedConnectionsDoesNotEndTheSuspicion) {
    Watching here;
    here.meet(2);
    here.pass(1ms);
    here.detection.suspect(member(2));
    here.pass(1us);
    here.peers.heard(member(2), {}, here.context.now());
    here.pass(1us);
    here.detection.suspect(member(2));
    here.detection.on_turn();
    here.answer(2, ProbeAnswer::refused);
    EXPECT_EQ(here.dead, std::vector<MemberId>{member(2)});
}

TEST(FailureDetector, KeepsProbingAnEvictedMemberThatStillHasASeat) {
    Watching here(3);
    here.meet(2);
    here.pass(1ms);
    here.detection.suspect(member(2));
    here.detection.forget(member(2));
    here.answer(2, ProbeAnswer::refused);
    EXPECT_EQ(here.dead, std::vector<MemberId>{member(2)});
}

TEST(FailureDetector, SuspectsASilentVoterOnlyIfItHasNoConnection) {
    Watching here(3);
    here.meet(2);
    here.meet(3);
    here.peers.connected(7, member(3));
    here.detection.suspect_disconnected_voters();
    EXPECT_TRUE(here.transport.probed.empty());
    here.pass(2 * here.context.timing().election_max);
    here.detection.suspect_disconnected_voters();
    EXPECT_EQ(here.transport.probed, std::vector<std::string>{Watching::endpoint_of(2)});
}

TEST(FailureDetector, IgnoresARefusedConnectionIfThePeersEndpointChangedSinceTheProbe) {
    Watching here;
    here.meet(2);
    here.detection.suspect(member(2));
    // Move the peer away and back, so that its endpoint is newer than the probe.
    here.pass(1ms);
    for (const std::uint64_t place : {3u, 2u}) {
        here.peers.locate(member(2), Watching::endpoint_of(place), here.context.now());
    }
    here.answer(2, ProbeAnswer::refused);
    EXPECT_TRUE(here.dead.empty());
}

TEST(FailureDetector, IgnoresRefusalsIfTrustRefusalsIsOff) {
    Watching here;
    here.context.options.member.trust_refusals = false;
    here.detection.suspect(member(2));
    here.answer(2, ProbeAnswer::refused);
    EXPECT_TRUE(here.dead.empty());
    here.detection.declare_dead(member(2), "it said farewell", raft::Proof::farewell);
    EXPECT_EQ(here.dead.size(), 1u);
}

TEST(FailureDetector, LaterFrameRevivesAPeerAfterARefusedConnectionButNotAfterALeaveMessage) {
    Watching here;
    here.detection.declare_dead(member(2), "its endpoint refuses connections");
    here.detection.declare_dead(member(3), "it said farewell", raft::Proof::farewell);
    here.detection.speaks(member(2));
    EXPECT_TRUE(here.peers.is_dead(member(2))) << "that was on its way still";
    here.pass(5 * here.context.timing().election_max);
    here.detection.speaks(member(2));
    here.detection.speaks(member(3));
    EXPECT_FALSE(here.peers.is_dead(member(2)));
    EXPECT_TRUE(here.peers.is_dead(member(3)));
}

TEST(FailureDetector, RevivesAPeerThatTheLeaderDoesNotEvict) {
    Watching here;
    here.detection.declare_dead(member(2), "its endpoint refuses connections");
    here.detection.reconsider();
    EXPECT_TRUE(here.peers.is_dead(member(2)));
    here.pass(3 * here.context.timing().peer_timeout);
    here.detection.reconsider();
    EXPECT_FALSE(here.peers.is_dead(member(2)));
}

}  // namespace
}  // namespace quorate::group
