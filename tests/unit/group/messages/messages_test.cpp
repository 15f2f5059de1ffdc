// Tests unreplicated messages: batching into one frame per receiver, buffering, and loss reporting.
#include "group/messages/messages.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;
using Address = wire::AppMessage::Address;

struct Talker : AmongOthers {
    Talker() : AmongOthers(3) { enter(); }

    void send(std::uint64_t to, RequestId request, std::string text) {
        messages.send(member(to), Address::member, request, Payload(std::move(text)));
    }
    static wire::AppMessages frame(std::uint64_t sequence, std::uint64_t before, std::string text) {
        wire::AppMessages frame;
        frame.sequence = sequence;
        frame.before = before;
        frame.messages.push_back({Address::group, 0, Payload(std::move(text))});
        return frame;
    }
    Messages messages{services, [](MemberId, const wire::AppMessage&) {}};
};

TEST(Messages, AreBatchedIntoOneFramePerReceiver) {
    Talker here;
    here.send(2, 1, "open");
    here.send(3, 2, "wait");
    here.send(2, 3, "close");
    EXPECT_TRUE(here.transport.frames.empty());
    here.messages.flush();
    const auto frames = here.sent<wire::AppMessages>();
    ASSERT_EQ(frames.size(), 2u);
    EXPECT_EQ(frames[0].endpoint, Talker::endpoint_of(2));
    EXPECT_EQ(frames[0].body.messages.size(), 2u);
    EXPECT_EQ(here.told<RequestDone>().size(), 3u);
}

TEST(Messages, FailWithWouldBlockWhenTheSendQueueIsFull) {
    Talker here;
    here.transport.is_full = true;
    here.send(2, 1, "open");
    here.messages.flush();
    const auto answers = here.told<RequestDone>();
    ASSERT_EQ(answers.size(), 1u);
    EXPECT_EQ(answers[0].error->code, ErrorCode::would_block);
}

TEST(Messages, AreBufferedUntilTheirSenderHasJoined) {
    Talker here;
    here.messages.arrived(here.from(4), Talker::frame(1, 0, "hello"));
    EXPECT_TRUE(here.told<Message>().empty()) << "4 is not in the roster here yet";
    here.known.machine->apply(1, consensus::encode(consensus::Leave{member(3), Departure::lost}));
    here.known.machine->apply(2, consensus::encode(consensus::Join{consensus::record(4)}));
    here.messages.admit_waiting();
    const auto messages = here.told<Message>();
    ASSERT_EQ(messages.size(), 1u);
    EXPECT_EQ(messages[0].from, member(4));
}

TEST(Messages, ThatOverflowTheBufferAreReportedAfterTheBufferedOnes) {
    Talker here;
    for (std::uint64_t i = 0; i < 1030; ++i)
        here.messages.arrived(here.from(4), Talker::frame(i + 1, i, "x"));
    here.known.machine->apply(1, consensus::encode(consensus::Leave{member(3), Departure::lost}));
    here.known.machine->apply(2, consensus::encode(consensus::Join{consensus::record(4)}));
    here.messages.admit_waiting();
    ASSERT_EQ(here.mailbox.events.size(), 1025U);
    EXPECT_EQ(std::get<MessagesLost>(here.mailbox.events.back()).count, 6U);
}

TEST(Messages, DoNotExpireBeforeEarlierOnesWhenThePeerTimeoutShrinks) {
    Talker here;
    here.context.options.spec.timing.peer_timeout = 4s;
    here.messages.arrived(here.from(4), Talker::frame(1, 0, "one"));
    here.context.options.spec.timing.peer_timeout = 1s;
    here.messages.arrived(here.from(4), Talker::frame(2, 1, "two"));
    here.pass(2s);
    here.messages.on_heartbeat();
    here.known.machine->apply(1, consensus::encode(consensus::Leave{member(3), Departure::lost}));
    here.known.machine->apply(2, consensus::encode(consensus::Join{consensus::record(4)}));
    here.messages.admit_waiting();
    EXPECT_EQ(here.told<Message>().size(), 2u);
}

TEST(Messages, ReportALossBeforeTheNextMessage) {
    Talker here;
    here.messages.arrived(here.from(2), Talker::frame(1, 0, "one"));
    here.messages.arrived(here.from(2), Talker::frame(5, 4, "five"));
    here.pass(1s);
    here.messages.on_heartbeat();
    std::vector<std::string> told;
    for (const Event& event : here.mailbox.events) {
        if (const auto* lost = std::get_if<MessagesLost>(&event)) {
            told.push_back(std::to_string(lost->count) + " lost");
        } else if (const auto* message = std::get_if<Message>(&event)) {
            told.push_back(message->data.str());
        }
    }
    EXPECT_EQ(told, (std::vector<std::string>{"one", "3 lost", "five"}));
}

TEST(Messages, ExpiredFrameIsReportedLostBeforeLaterFramesAreDelivered) {
    Talker here;
    here.messages.arrived(here.from(4), Talker::frame(1, 0, "expires"));
    here.pass(here.context.timing().peer_timeout - 1ms);
    here.messages.arrived(here.from(4), Talker::frame(2, 1, "two"));
    here.pass(1ms);
    here.messages.on_heartbeat();
    here.messages.arrived(here.from(4), Talker::frame(3, 2, "three"));
    here.known.machine->apply(1, consensus::encode(consensus::Leave{member(3), Departure::lost}));
    here.known.machine->apply(2, consensus::encode(consensus::Join{consensus::record(4)}));
    here.messages.admit_waiting();
    ASSERT_EQ(here.mailbox.events.size(), 3U);
    EXPECT_TRUE(std::holds_alternative<MessagesLost>(here.mailbox.events[0]));
}

}  // namespace
}  // namespace quorate::group
