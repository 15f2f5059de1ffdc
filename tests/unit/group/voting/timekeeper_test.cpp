// Raft frames carry group time if actions use the group clock.
#include "group/voting/group_clock.h"

#include <gtest/gtest.h>

#include "group/voting/timekeeper.h"
#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct ShownTime final : io::Mailbox {
    base::GroupTime time;

    bool accept(Event&) override { return true; }
    void publish(const GroupStatus&) override {}
    void publish_lease(Nanos) override {}
    void publish_commit(std::uint64_t) override {}
    void publish_lateness(const Lateness&) override {}
    void publish_group_time(const base::GroupTime& shown) override { time = shown; }
};

struct Timed : AmongOthers {
    explicit Timed(ActionClock by) : AmongOthers(3) {
        context.options.member.clock = by;
        enter();
        group_clock.enter(known.incarnation(), context.time);
    }
    ShownTime shown;
    int strayed = 0;
    Timekeeper timekeeper{services_with(shown), group_clock, clocks.wall(), [this] { ++strayed; }};
};

TEST(Timekeeper, LeaderDefinesGroupTimeAndSendsItToFollowers) {
    Timed here(ActionClock::group);
    here.timekeeper.on_raft_step();
    ASSERT_TRUE(here.shown.time.has_begun());
    EXPECT_EQ(here.strayed, 1);
    const wire::RaftFrame frame = here.timekeeper.frame_for({member(2), raft::Append{}});
    ASSERT_TRUE(frame.tick);
    EXPECT_EQ(frame.tick->told, here.shown.time.read(here.context.time.raw));
    here.pass(1s);
    here.timekeeper.on_raft_step();
    EXPECT_EQ(here.strayed, 1) << "it goes on as it was";
}

TEST(Timekeeper, IsInactiveIfActionsUseTheMonotonicClock) {
    Timed here(ActionClock::monotonic);
    here.timekeeper.on_raft_step();
    EXPECT_FALSE(here.shown.time.has_begun());
    EXPECT_FALSE(here.timekeeper.frame_for({member(2), raft::Append{}}).tick);
}

}  // namespace
}  // namespace quorate::group
