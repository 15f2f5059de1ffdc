// What each receiver was sent, and when it is told the number.
#include "group/messages/message_order.h"

#include <gtest/gtest.h>

#include <string>

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

class TheSentMessages : public testing::Test {
protected:
    void send(std::size_t count, Nanos now) { sent.add(sent.to(receiver), count, now); }
    /// The numbers that are told up to `end`, looked at every 10 ms.
    std::string told(Nanos from, Nanos end) {
        std::string all;
        for (Nanos now = from; now < end; now += 10ms) {
            sent.send_due_counts(now, [&](MemberId to, std::uint64_t count) {
                EXPECT_EQ(to, receiver);
                all += std::to_string(count) + " ";
            });
        }
        return all;
    }

    const MemberId receiver{1, 1};
    SentMessages sent{4, 25ms};
};

TEST_F(TheSentMessages, are_told_after_a_burst_once_more_later_and_never_again) {
    send(3, 0ms);
    send(4, 20ms);
    EXPECT_EQ(told(20ms, 40ms), "") << "there may be more to come";
    EXPECT_EQ(told(40ms, 1s), "7 ");
    EXPECT_EQ(told(1s, 10s), "7 ");
    EXPECT_EQ(told(10s, 60s), "");
}

TEST_F(TheSentMessages, are_told_again_to_who_was_silent_since_they_were_sent) {
    send(1, 0ms);
    told(0ms, 30s);
    sent.heard_again(receiver, 1s, 30s);
    EXPECT_EQ(told(30s, 31s), "1 ");
    told(31s, 40s);
    sent.heard_again(receiver, 35s, 40s);
    EXPECT_EQ(told(40s, 60s), "") << "it was heard long after the last message";
    sent.heard_again({1, 2}, 35s, 40s);
    EXPECT_EQ(told(40s, 60s), "") << "nothing was sent to it";
}

TEST_F(TheSentMessages, are_counted_anew_for_who_was_forgotten) {
    send(5, 0ms);
    for (std::uint64_t other = 2; other <= 5; ++other) sent.add(sent.to({1, other}), 1, 1ms);
    EXPECT_EQ(sent.to(receiver).count, 0u);
}

}  // namespace
}  // namespace quorate::group
