// SentMessages counts the messages to each receiver, and decides when to send it that count.
#include "group/messages/message_order.h"

#include <gtest/gtest.h>

#include <string>

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

class TheSentMessages : public ::testing::Test {
protected:
    void send(std::size_t count, Nanos now) { sent.add(sent.to(receiver), count, now); }
    /// Polls every 10 ms from `from` to `end`, and returns the counts that were sent.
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
    const Timing timing{.heartbeat = 50ms};
    SentMessages sent{4, timing};
};

TEST_F(TheSentMessages, count_is_sent_after_a_burst_and_repeated_once) {
    send(3, 0ms);
    send(4, 20ms);
    EXPECT_EQ(told(20ms, 40ms), "") << "there may be more to come";
    EXPECT_EQ(told(40ms, 1s), "7 ");
    EXPECT_EQ(told(1s, 10s), "7 ");
    EXPECT_EQ(told(10s, 60s), "");
}

TEST_F(TheSentMessages, count_is_resent_to_a_receiver_that_was_silent_since_the_last_message) {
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

TEST_F(TheSentMessages, count_restarts_for_a_receiver_evicted_from_the_full_table) {
    send(5, 0ms);
    for (std::uint64_t other = 2; other <= 5; ++other) sent.add(sent.to({1, other}), 1, 1ms);
    EXPECT_EQ(sent.to(receiver).count, 0u);
}

}  // namespace
}  // namespace quorate::group
