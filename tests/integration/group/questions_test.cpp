// Group::ask() on real threads and sockets.
#include <string>

#include "members.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

TEST(Ask, returns_the_answer_of_the_addressed_member) {
    Room room(3);
    Member& meter = room.follower();
    meter.group.on_question([&](const Question& question) {
        ASSERT_TRUE(meter.group.answer(question.question, question.data.str() + " 230 V"));
    });
    std::string heard;
    ASSERT_TRUE(room.leader().group.ask(meter.group.id(), "L1?", 10s, [&](const RequestDone& done) {
        ASSERT_TRUE(done.ok()) << done.error->message;
        heard = done.data.str();
    }));
    EXPECT_TRUE(room.await([&] { return !heard.empty(); }));
    EXPECT_EQ(heard, "L1? 230 V");
}

}  // namespace
}  // namespace quorate::testing
