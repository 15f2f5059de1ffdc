// Frames that arrive after their sender has left the roster or lost the leadership.
#include <gtest/gtest.h>

#include "group/messages/messages.h"
#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

struct LateReceiver : AmongOthers {
    LateReceiver() : AmongOthers(3) { enter(); }
    /// Receives the first message from `sender`. A nonzero `term` marks it as sent by the leader of
    /// that term.
    void receive(std::uint64_t sender, raft::Term term = 0) {
        wire::AppMessages frame;
        frame.sequence = 1;
        frame.from_leader = term != 0;
        frame.term = term;
        frame.messages.emplace_back();
        messages.arrived(from(sender), frame);
    }
    void remove(std::uint64_t id, Departure reason) {
        known.machine->apply(1, consensus::encode(consensus::Leave{consensus::member(id), reason}));
        messages.on_member_left({consensus::record(id), reason});
    }
    Messages messages{services, [](MemberId, const wire::AppMessage&) {}};
};

TEST(LateMessages, AreReportedLostIfTheSenderLeftWithoutSendingItsMessageCount) {
    LateReceiver here;
    here.remove(3, Departure::left);
    here.receive(3);
    EXPECT_EQ(here.told<MessagesLost>().size(), 1U);
}

TEST(LateMessages, AreReportedLostAfterAnEvictedSendersLeaveMessage) {
    LateReceiver here;
    here.remove(3, Departure::lost);
    here.receive(3);
    here.messages.on_farewell(here.from(3), {.clean = true, .messages = 2});
    here.peers.mark_dead(consensus::member(3), true, here.context.now());
    here.pass(here.context.timing().peer_timeout);
    here.messages.on_heartbeat();
    const auto lost = here.told<MessagesLost>();
    ASSERT_EQ(lost.size(), 1U);
    EXPECT_EQ(lost[0].count, 2U);
}

TEST(LateMessages, StaleLeadersMessagesAreDroppedEvenBeforeRaftLearnsOfTheNewTerm) {
    LateReceiver here;
    here.receive(2, here.known.term() + 2);
    here.receive(3, here.known.term() + 1);
    EXPECT_EQ(here.told<Message>().size(), 1U);
    EXPECT_EQ(here.context.drops[DropCause::stale_leader], 1U);
}

TEST(KnownLeaders, OnlyAnotherLeaderInALaterTermReplacesALeader) {
    const MemberId a = consensus::member(1);
    const MemberId b = consensus::member(2);
    KnownLeaders leaders;
    leaders.add(a, 2);
    leaders.add(a, 5);
    EXPECT_FALSE(leaders.is_replaced(a, 2));
    EXPECT_TRUE(leaders.is_replaced(b, 3));
    leaders.add(b, 3);
    EXPECT_TRUE(leaders.is_replaced(a, 2));
    EXPECT_FALSE(leaders.is_replaced(a, 4));
    leaders.add(b, 6);
    EXPECT_TRUE(leaders.is_replaced(a, 5));
    EXPECT_TRUE(leaders.is_replaced(b, 3));
    EXPECT_FALSE(leaders.is_replaced(b, 6));
}

}  // namespace
}  // namespace quorate::group
