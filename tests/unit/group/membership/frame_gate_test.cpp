// FrameGate accepts or drops incoming frames.
#include "group/membership/frame_gate.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;

struct AtTheGate : AmongOthers {
    AtTheGate() : AmongOthers(3) {}

    bool lets_in(const wire::Header& header, wire::Body body) { return gate.lets_in(header, body); }
    Access access{services};
    Joining joining{services, [](auto, auto, Nanos) {}};
    FrameGate gate{services, joining, access};
};

TEST(FrameGate, DropsFramesForAnotherIncarnationOrReceiver) {
    AtTheGate here;
    here.enter();
    wire::Header header = here.from(2);
    EXPECT_TRUE(here.lets_in(header, wire::Sync{}));
    header.incarnation = {9, 9};
    EXPECT_FALSE(here.lets_in(header, wire::Sync{}));
    EXPECT_EQ(here.context.drops[DropCause::other_incarnation], 1u);
    header = here.from(2);
    header.receiver = member(3);
    EXPECT_FALSE(here.lets_in(header, wire::Sync{}));
    EXPECT_EQ(here.context.drops[DropCause::wrong_receiver], 1u);
}

TEST(FrameGate, AdmitsRaftFramesOnlyAfterAcceptingTheirIncarnation) {
    AtTheGate here;
    wire::Header header = here.from(2);
    header.incarnation = {3, 1};
    EXPECT_FALSE(here.lets_in(header, wire::RaftFrame{}));
    here.promises.accept(header.incarnation, here.context.time.raw);
    EXPECT_TRUE(here.lets_in(header, wire::RaftFrame{}));
}

TEST(FrameGate, AcceptsOnlyALeaveMessageFromAPeerDeclaredDead) {
    AtTheGate here;
    here.enter();
    here.mark_dead(2);
    EXPECT_FALSE(here.lets_in(here.from(2), wire::Sync{}));
    EXPECT_EQ(here.context.drops[DropCause::stale], 1u);
    EXPECT_TRUE(here.lets_in(here.from(2), wire::Farewell{}));
}

TEST(FrameGate, CountsUndecodableFrames) {
    AtTheGate here;
    EXPECT_FALSE(here.gate.read(Payload("no frame at all")));
    EXPECT_EQ(here.context.drops[DropCause::garbage], 1u);
}

}  // namespace
}  // namespace quorate::group
