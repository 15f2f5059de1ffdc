// A follower learns may_fail, the number of tolerated voter failures, from the leader's heartbeats.
#include "group/status/seat_watch.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct Follower : AmongOthers {
    Follower() : AmongOthers(3) {
        enter(3);
        watch.entered();
        pass(context.timing().election_max);
    }
    /// Delivers heartbeats with may_fail = 1 from leader 2 for `time`.
    void hear_for(Nanos time) {
        for (Nanos passed{}; passed <= time; passed += context.timing().heartbeat) {
            raft::Append append;
            append.term = 5;
            append.backing = {.voters = 3, .may_fail = 1};
            known.raft->receive(context.time, member(2), append);
            seats.refresh();
            pass(context.timing().heartbeat);
        }
    }
    SeatWatch seats{services, detection, watch};
};

TEST(SeatWatch, AdoptsTheLeadersCountOfToleratedFailuresOnlyAfterSustainedHeartbeats) {
    Follower here;
    here.hear_for(here.context.timing().heartbeat);
    EXPECT_EQ(here.seats.may_fail(), 0u) << "that may have been on its way for long";
    here.hear_for(here.context.timing().election_max);
    EXPECT_EQ(here.seats.may_fail(), 1u);
}

TEST(SeatWatch, ReportsZeroToleratedFailuresDuringAndShortlyAfterLeaderLoss) {
    Follower here;
    here.hear_for(2 * here.context.timing().election_max);
    ASSERT_EQ(here.seats.may_fail(), 1u);
    here.pass(2 * here.context.timing().election_max);
    here.seats.refresh();
    EXPECT_EQ(here.seats.may_fail(), 0u);
    here.hear_for(here.context.timing().heartbeat);
    EXPECT_EQ(here.seats.may_fail(), 0u);
}

TEST(SeatWatch, ReportsZeroToleratedFailuresShortlyAfterItsOwnStall) {
    Follower here;
    here.hear_for(2 * here.context.timing().election_max);
    here.context.stall_ended_at = here.context.now();
    here.hear_for(here.context.timing().heartbeat);
    EXPECT_EQ(here.seats.may_fail(), 0u);
}

}  // namespace
}  // namespace quorate::group
