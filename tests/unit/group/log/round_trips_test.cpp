#include "group/log/round_trips.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

struct MeasuringLeader : AmongOthers {
    MeasuringLeader() : AmongOthers(3) {
        enter(3);
        known.raft->lead_as_founder(context.time);
        context.time.elapsed += 1s;
    }
    void hear(std::uint64_t follower, Nanos took, Nanos held_for = 100us, int count = 3) {
        raft::AppendReply reply;
        reply.term = known.term();
        reply.sent = context.time.elapsed - took;
        for (int i = 0; i < count; ++i)
            trips.record(consensus::member(follower), {.message = reply, .held_for = held_for});
    }
    bool refuses() const { return trips.find_refusal_of(Timing::rt()).has_value(); }

    RoundTrips trips{services};
};

TEST(RoundTrips, ASlowMinorityIsNoReasonToRefuse) {
    MeasuringLeader leader;
    leader.hear(2, 30ms);
    EXPECT_TRUE(leader.refuses());
    leader.hear(3, 1ms);
    EXPECT_FALSE(leader.refuses());
}

TEST(RoundTrips, OneSampleProvesNothing) {
    MeasuringLeader leader;
    EXPECT_FALSE(leader.refuses());
    leader.hear(2, 30ms, 100us, 1);
    EXPECT_FALSE(leader.refuses());
}

TEST(RoundTrips, AWaitForTheDiskDoesNotCount) {
    MeasuringLeader leader;
    leader.hear(2, 30ms, 20ms);
    EXPECT_FALSE(leader.refuses());
}

TEST(RoundTrips, ALongerElectionTimeoutIsNeverRefused) {
    MeasuringLeader leader;
    leader.hear(2, 900ms);
    EXPECT_FALSE(leader.trips.find_refusal_of({50ms, 200ms, 400ms, 1s}));
}

}  // namespace
}  // namespace quorate::group
