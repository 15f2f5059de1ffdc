// The metrics and election records that a member publishes.
#include "group/status/diagnostics_collector.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct NotingMetrics final : io::Mailbox {
    GroupMetrics metrics;
    std::size_t elections = 0;

    bool accept(Event&) override { return true; }
    void publish(const GroupStatus&) override {}
    void publish_lease(Nanos) override {}
    void publish_commit(std::uint64_t) override {}
    void publish_lateness(const Lateness&) override {}
    void publish_metrics(const GroupMetrics& shown) override { metrics = shown; }
    void publish_elections(const std::deque<ElectionRecord>& shown) override {
        elections = shown.size();
    }
};

struct Observed : AmongOthers {
    Observed() : AmongOthers(3) {}

    NotingMetrics shown;
    DiagnosticsCollector observation{services_with(shown), detection, watch};
};

TEST(DiagnosticsCollector, PublishesTheLeadersStateAndPeers) {
    Observed here;
    here.observation.publish_metrics();
    EXPECT_EQ(here.shown.metrics.state, State::outside);
    here.enter();
    here.watch.entered();
    here.meet(2);
    here.pass(20ms);
    here.observation.publish_metrics();
    EXPECT_EQ(here.shown.metrics.state, State::leader);
    EXPECT_EQ(here.shown.metrics.members, 3u);
    ASSERT_EQ(here.shown.metrics.peers.size(), 2u);
    EXPECT_EQ(here.shown.metrics.peers[0].name, "relay-2");
    EXPECT_EQ(here.shown.metrics.peers[0].silence, Nanos(20ms));
}

TEST(DiagnosticsCollector, RecordsTheElectionThatItSaw) {
    Observed here;
    here.observation.elections().entered(here.context.now(), true);
    here.enter();
    here.observation.on_raft_step();
    here.observation.publish_elections();
    EXPECT_EQ(here.shown.elections, 1u);
    const ElectionRecord& election = here.observation.elections().records().back();
    EXPECT_EQ(election.leader, member(1));
    EXPECT_EQ(election.leader_name, "relay-1");
}

TEST(DiagnosticsCollector, MeasuresRoundTripsAndIgnoresATimestampInTheFuture) {
    Observed here;
    here.enter();
    const Peer& peer = here.meet(2);
    raft::AppendReply reply;
    reply.sent = here.context.time.elapsed - 3ms;
    here.observation.arrived(member(2), reply);
    EXPECT_EQ(peer.round_trip, Nanos(3ms));
    reply.sent = here.context.time.elapsed + 1h;
    here.observation.arrived(member(2), reply);
    EXPECT_EQ(peer.round_trip, Nanos(3ms));
}

}  // namespace
}  // namespace quorate::group
