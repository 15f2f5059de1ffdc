// Questions between members: an answer completes its request, and a missing answer gives an
// error.
#include "group/messages/request_response.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;
using Address = wire::AppMessage::Address;

struct Asker : AmongOthers {
    Asker() : AmongOthers(3) { enter(); }
    /// Sends a question to member 2, and returns the question's number.
    std::uint32_t ask(RequestId request, Nanos timeout = 1s) {
        io::Ask command{request, member(2), Payload("voltage?"), timeout};
        questions.ask(command);
        const auto frames = sent<wire::AppMessages>();
        EXPECT_EQ(frames.size(), 1u);
        return frames.at(0).body.messages.at(0).question;
    }
    void arrives(std::uint64_t from, Address address, std::uint32_t number, std::string text) {
        questions.arrived(member(from), {address, 0, Payload(std::move(text)), number});
    }
    std::optional<ErrorCode> only_error() {
        const auto answers = told<RequestDone>();
        EXPECT_EQ(answers.size(), 1u);
        if (answers.size() != 1 || !answers[0].error) return std::nullopt;
        return answers[0].error->code;
    }

    Messages messages{services, [this](MemberId from, const wire::AppMessage& message) {
                          questions.arrived(from, message);
                      }};
    RequestResponse questions{services, messages};
};

TEST(RequestResponse, MatchEachAnswerToItsRequest) {
    Asker here;
    const std::uint32_t first = here.ask(7);
    const std::uint32_t second = here.ask(8);
    here.arrives(3, Address::answer, second, "forged");
    here.arrives(2, Address::answer, second, "230 V");
    here.arrives(2, Address::answer, second, "again");
    const auto done = here.told<RequestDone>();
    ASSERT_EQ(done.size(), 1u);
    EXPECT_EQ(done[0].request, 8u);
    EXPECT_EQ(done[0].data.view(), "230 V");
    here.arrives(2, Address::answer, first, "late, and yet in time");
    EXPECT_EQ(here.only_error(), std::nullopt);
    EXPECT_EQ(here.context.drops[DropCause::stale], 2u);
}

TEST(RequestResponse, TimeOutWithoutAnAnswer) {
    Asker here;
    here.ask(7, 300ms);
    here.questions.on_heartbeat();
    EXPECT_TRUE(here.told<RequestDone>().empty());
    here.pass(here.run(here.questions, Timer::questions) - here.context.now());
    here.questions.on_heartbeat();
    EXPECT_EQ(here.only_error(), ErrorCode::timeout);
    EXPECT_EQ(here.run(here.questions, Timer::questions), base::never);
}

TEST(RequestResponse, FailWhenTheReceiverLeaves) {
    Asker here;
    here.ask(7);
    here.known.machine->apply(1, consensus::encode(consensus::Leave{member(2), Departure::lost}));
    here.questions.on_heartbeat();
    EXPECT_EQ(here.only_error(), ErrorCode::unknown_member);
}

TEST(RequestResponse, FailImmediatelyAndOnlyOnceIfTheSendQueueIsFull) {
    Asker here;
    here.transport.is_full = true;
    io::Ask command{7, member(2), Payload("voltage?"), 1s};
    here.questions.ask(command);
    EXPECT_EQ(here.only_error(), ErrorCode::would_block);
    here.pass(2s);
    here.questions.on_heartbeat();
    EXPECT_TRUE(here.told<RequestDone>().empty());
}

TEST(RequestResponse, AreAnsweredOnce) {
    Asker here;
    here.arrives(2, Address::question, 41, "voltage?");
    const auto asked = here.told<Question>();
    ASSERT_EQ(asked.size(), 1u);
    EXPECT_EQ(asked[0].from, member(2));
    io::Answer answer{7, asked[0].question, Payload("230 V")};
    here.questions.answer(answer);
    EXPECT_EQ(here.only_error(), std::nullopt);
    const auto frames = here.sent<wire::AppMessages>();
    ASSERT_EQ(frames.size(), 1u);
    EXPECT_EQ(frames[0].body.messages[0].address, Address::answer);
    EXPECT_EQ(frames[0].body.messages[0].question, 41u);
    here.questions.answer(answer);
    EXPECT_EQ(here.only_error(), ErrorCode::too_late);
}

TEST(RequestResponse, AreAnsweredAutomaticallyWithAutoreply) {
    Asker here;
    here.context.options.member.autoreply = true;
    here.arrives(2, Address::question, 41, "are you there?");
    EXPECT_EQ(here.sent<wire::AppMessages>().size(), 1u);
    const auto asked = here.told<Question>();
    ASSERT_EQ(asked.size(), 1u);
    EXPECT_FALSE(asked[0].question) << "there is nothing left to answer";
}

TEST(RequestResponse, AreSentAfterEarlierMessages) {
    Asker here;
    here.messages.send(member(2), Address::member, 6, Payload("open"));
    io::Ask command{7, member(2), Payload("is it open?"), 1s};
    here.questions.ask(command);
    const auto frames = here.sent<wire::AppMessages>();
    ASSERT_EQ(frames.size(), 2u);
    EXPECT_EQ(frames[0].body.messages[0].data.view(), "open");
}

TEST(RequestResponse, AMemberMayAskItself) {
    Asker here;
    io::Ask command{7, member(1), Payload("voltage?"), 1s};
    here.questions.ask(command);
    const auto asked = here.told<Question>();
    ASSERT_EQ(asked.size(), 1u);
    io::Answer answer{8, asked[0].question, Payload("230 V")};
    here.questions.answer(answer);
    const auto done = here.told<RequestDone>();
    ASSERT_EQ(done.size(), 2u);
    EXPECT_EQ(done[0].request, 7u);
    EXPECT_EQ(done[0].data.view(), "230 V");
}

}  // namespace
}  // namespace quorate::group
