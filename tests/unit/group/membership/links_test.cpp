// A member closes unused links, and periodically redials lost voters.
#include "group/membership/links.h"

#include <gtest/gtest.h>

#include "group/membership/peer_discovery.h"
#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct Linked : AmongOthers {
    Linked() : AmongOthers(3) { enter(3); }

    Joining joining{services, [](auto, auto, Nanos) {}};
    PeerDiscovery introductions{services, detection,
                                watch,    sizes,
                                joining,  [](IncarnationId) { return wire::Seniority{}; }};
    Messages messages{services, [](MemberId, const wire::AppMessage&) {}};
    Links links{services, introductions.hellos(), messages, joining};
};

TEST(Links, AreClosedPeriodicallyIfUnused) {
    Linked here;
    here.meet(2);
    here.transport.linked = {Linked::endpoint_of(2), "tcp://10.0.0.99:1"};
    here.links.on_heartbeat({});
    EXPECT_EQ(here.transport.closed, std::vector<std::string>{"tcp://10.0.0.99:1"});
    here.transport.closed.clear();
    here.links.on_heartbeat({});
    EXPECT_TRUE(here.transport.closed.empty()) << "not in each turn";
    here.pass(here.context.timing().peer_timeout);
    here.links.on_heartbeat({});
    EXPECT_EQ(here.transport.closed.size(), 1u);
}

TEST(Links, AFollowerInALargeGroupClosesItsLinkToASilentNonMember) {
    Linked here;
    here.context.options.crowd = 2;
    here.watch.entered();
    here.meet(2);
    here.meet(9);
    here.transport.linked = {Linked::endpoint_of(2), Linked::endpoint_of(9)};
    raft::Append heartbeat;
    heartbeat.term = here.known.term() + 1;
    const auto follow_leader = [&] {
        here.known.raft->receive(here.context.time, member(2), heartbeat);
        here.pump();
        here.links.on_heartbeat({});
    };
    follow_leader();
    ASSERT_TRUE(here.introductions.hellos().is_settled());
    EXPECT_TRUE(here.transport.closed.empty());
    here.pass(here.context.timing().peer_timeout);
    follow_leader();
    EXPECT_EQ(here.transport.closed, std::vector<std::string>{Linked::endpoint_of(9)});
}

TEST(Links, LinkToAnEvictedVoterIsReopenedPeriodically) {
    Linked here;
    EXPECT_TRUE(here.links.reaches(member(2))) << "it is in the roster";
    here.introductions.meet(*here.known.find(member(2)));
    here.pass(here.context.timing().peer_timeout);
    here.known.machine->apply(100, consensus::encode(consensus::Leave{member(2), Departure::lost}));
    EXPECT_TRUE(here.links.reaches(member(2)));
    EXPECT_EQ(here.transport.closed, std::vector<std::string>{Linked::endpoint_of(2)});
    EXPECT_FALSE(here.links.reaches(member(2))) << "nothing piles up there";
    here.pass(here.context.timing().peer_timeout);
    EXPECT_TRUE(here.links.reaches(member(2)));
    here.mark_dead(2);
    EXPECT_FALSE(here.links.reaches(member(2)));
}

}  // namespace
}  // namespace quorate::group
