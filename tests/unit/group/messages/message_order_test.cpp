// MessageOrder delivers frames in their sender's order, buffers early ones and counts losses.
#include "group/messages/message_order.h"

#include <gtest/gtest.h>

#include <string>

namespace quorate::group {
namespace {

using namespace std::chrono_literals;
using Place = MessageOrder::Place;

constexpr Nanos patience = 100ms;

class AMessageOrder : public ::testing::Test {
protected:
    /// Receives a frame of `count` messages, whose sender had already sent `before` messages.
    Place arrives(std::uint64_t before, std::size_t count, std::uint64_t sequence, Nanos now,
                  MemberId from = MemberId{1, 1}) {
        wire::Header header;
        header.sender = from;
        wire::AppMessages messages;
        messages.sequence = sequence;
        messages.before = before;
        messages.messages.resize(count);
        return order.place(header, messages, now);
    }
    /// Takes the buffered frames that are now deliverable, and returns their `before` values.
    std::string held() {
        std::string all;
        while (const auto next = order.next_held(sender)) {
            all += std::to_string(next->messages.before) + " ";
        }
        return all;
    }

    const MemberId sender{1, 1};
    const Timing timing{.heartbeat = patience / 2};
    MessageOrder order{4, timing};
};

TEST_F(AMessageOrder, accepts_consecutive_frames_and_rejects_duplicates) {
    EXPECT_EQ(arrives(0, 3, 1, 0ms), Place::next);
    EXPECT_EQ(arrives(3, 1, 2, 0ms), Place::next);
    EXPECT_EQ(arrives(3, 1, 2, 0ms), Place::late);
    EXPECT_EQ(arrives(0, 3, 1, 0ms), Place::late);
    EXPECT_EQ(arrives(4, 0, 3, 0ms), Place::next) << "only the number";
    EXPECT_EQ(order.take_lost(sender), 0u);
}

TEST_F(AMessageOrder, buffers_early_frames_until_the_gap_is_filled) {
    EXPECT_EQ(arrives(0, 1, 1, 0ms), Place::next);
    EXPECT_EQ(arrives(3, 1, 4, 0ms), Place::early);
    EXPECT_EQ(arrives(4, 2, 5, 0ms), Place::early);
    EXPECT_EQ(held(), "");
    EXPECT_EQ(arrives(1, 1, 2, 90ms), Place::next);
    EXPECT_FALSE(order.give_up_waiting(180ms)) << "the old one still brings something";
    EXPECT_EQ(arrives(2, 1, 3, 180ms), Place::next);
    EXPECT_EQ(held(), "3 4 ");
    EXPECT_EQ(order.held_frames(), 0u);
    EXPECT_EQ(order.take_lost(sender), 0u);
}

TEST_F(AMessageOrder, counts_a_gap_as_lost_after_the_timeout_and_rejects_its_late_frames) {
    arrives(0, 1, 1, 0ms);
    EXPECT_EQ(arrives(6, 1, 4, 0ms), Place::early);
    EXPECT_FALSE(order.give_up_waiting(patience - 1ns));
    EXPECT_EQ(order.give_up_waiting(patience), sender);
    EXPECT_EQ(held(), "6 ");
    EXPECT_EQ(order.take_lost(sender), 5u);
    EXPECT_EQ(order.take_lost(sender), 0u) << "once";
    EXPECT_EQ(arrives(1, 5, 2, patience), Place::late);
    EXPECT_EQ(arrives(7, 1, 5, patience), Place::next);
}

TEST_F(AMessageOrder, detects_tail_loss_from_an_empty_frame_with_the_senders_message_count) {
    arrives(0, 1, 1, 0ms);
    EXPECT_EQ(arrives(3, 0, 3, 0ms), Place::early);
    EXPECT_EQ(order.give_up_waiting(patience), sender);
    EXPECT_EQ(held(), "3 ");
    EXPECT_EQ(order.take_lost(sender), 2u);
}

TEST_F(AMessageOrder, restarts_the_timeout_after_a_local_stall) {
    arrives(1, 1, 2, 0ms);
    order.on_local_stall(4s);
    EXPECT_FALSE(order.give_up_waiting(4s));
    EXPECT_EQ(order.give_up_waiting(4s + patience), sender);
}

TEST_F(AMessageOrder, accepts_a_sender_that_restarts_its_count) {
    arrives(0, 500, 7, 0ms);
    EXPECT_EQ(arrives(0, 1, 8, 0ms), Place::next);
    EXPECT_EQ(arrives(1, 1, 9, 0ms), Place::next);
    EXPECT_EQ(order.take_lost(sender), 0u);
}

TEST_F(AMessageOrder, a_forged_message_count_blocks_the_real_sender_for_only_a_few_seconds) {
    arrives(0, 10, 1, 0ms);
    const std::uint64_t forged = std::uint64_t{1} << 63;
    EXPECT_EQ(arrives(forged, 1, forged, 0ms), Place::early);
    EXPECT_EQ(order.give_up_waiting(patience), sender);
    EXPECT_EQ(held(), std::to_string(forged) + " ");
    order.take_lost(sender);
    EXPECT_EQ(arrives(10, 1, 2, 1s), Place::late);
    EXPECT_EQ(arrives(11, 1, 3, 2s), Place::late);
    EXPECT_EQ(arrives(12, 1, 4, 4s), Place::next);
    EXPECT_EQ(order.take_lost(sender), 2u);
    EXPECT_EQ(arrives(13, 1, 5, 4s), Place::next);
}

TEST_F(AMessageOrder, a_frame_with_a_forged_message_count_expires_while_real_frames_arrive) {
    EXPECT_EQ(arrives(1'000'000, 1, 1'000'000, 0ms), Place::early);
    std::uint64_t count = 0;
    for (Nanos now = 0ms; now < 11s; now += patience / 2) {
        EXPECT_EQ(arrives(count, 1, count + 1, now), Place::next);
        EXPECT_FALSE(order.give_up_waiting(now));
        ++count;
    }
    EXPECT_EQ(order.held_frames(), 0u);
}

TEST_F(AMessageOrder, bounds_its_buffer_and_counts_the_overflow_as_lost) {
    constexpr std::uint64_t many = 5000;
    for (std::uint64_t i = 1; i <= many; ++i) EXPECT_EQ(arrives(i, 1, i, 0ms), Place::early);
    EXPECT_LT(order.held_frames(), many);
    const auto taken = order.held_frames();
    EXPECT_EQ(order.give_up_waiting(patience), sender);
    held();
    EXPECT_EQ(arrives(many + 1, 1, many + 1, patience), Place::early);
    EXPECT_EQ(order.give_up_waiting(3 * patience), sender);
    EXPECT_EQ(order.take_lost(sender), many + 1 - taken) << "the first, and those that had no room";
}

TEST_F(AMessageOrder, reports_no_loss_for_a_sender_evicted_from_its_full_table) {
    arrives(0, 70, 1, 0ms);
    for (std::uint64_t other = 2; other <= 5; ++other) {
        EXPECT_EQ(arrives(0, 1, 1, 1ms, {1, other}), Place::next);
    }
    EXPECT_EQ(arrives(70, 1, 2, 2ms), Place::next);
    EXPECT_EQ(order.take_lost(sender), 0u);
}

}  // namespace
}  // namespace quorate::group
