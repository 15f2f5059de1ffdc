// EventOutbox queues or drops events when the component's mailbox is full.
#include "group/core/event_outbox.h"

#include <gtest/gtest.h>

#include <deque>
#include <string>
#include <utility>
#include <vector>

namespace quorate::group {
namespace {

/// A mailbox that holds at most `room` events.
struct SmallMailbox final : io::Mailbox {
    std::size_t room = 4;
    std::vector<Event> waiting;

    bool accept(Event& event) override {
        if (waiting.size() >= room) return false;
        waiting.push_back(std::move(event));
        return true;
    }
    void publish(const GroupStatus&) override {}
    void publish_lease(base::Nanos) override {}
    void publish_commit(std::uint64_t) override {}
    void publish_lateness(const Lateness&) override {}
};

Message numbered(std::uint64_t index) {
    Message message;
    message.ordered = true;
    message.index = index;
    return message;
}

struct Outbox : ::testing::Test {
    /// Drains all events, and returns a summary such as "replay 7 8 lost-2".
    std::string read() {
        std::string all;
        for (outbox.flush(); !mailbox.waiting.empty(); outbox.flush()) {
            for (const Event& event : std::exchange(mailbox.waiting, {})) {
                if (!all.empty()) all += ' ';
                if (const auto* said = std::get_if<Message>(&event)) {
                    all += std::to_string(said->index);
                } else if (const auto* lost = std::get_if<EventsLost>(&event)) {
                    all += "lost-" + std::to_string(lost->count);
                } else {
                    all += std::holds_alternative<Replay>(event)        ? "replay"
                           : std::holds_alternative<RequestDone>(event) ? "done"
                           : std::holds_alternative<VoteResult>(event)  ? "result"
                           : std::holds_alternative<DiskChanged>(event) ? "disk"
                           : std::holds_alternative<Left>(event)        ? "left"
                                                                        : "?";
                }
            }
        }
        return all;
    }
    void replay(std::uint64_t from, std::uint64_t to) {
        std::deque<Event> events{Replay{from}};
        for (std::uint64_t index = from; index <= to; ++index) events.emplace_back(numbered(index));
        outbox.replay(std::move(events));
    }

    SmallMailbox mailbox;
    EventOutbox outbox{mailbox};
};

TEST_F(Outbox, AwaitedVoteResultSurvivesOverflowAndArrivesAfterReplayedEvents) {
    const PollId poll{1, 1};
    replay(1, 4);
    outbox.expect_result(7);
    outbox.post(RequestDone{7, {}, 0, poll});
    for (std::uint64_t i = 5; i <= 15; ++i) outbox.post(numbered(i));
    outbox.post(VoteResult{.poll = poll});
    EXPECT_EQ(read(), "replay 1 2 3 done 4 5 6 7 8 9 10 11 12 13 14 lost-1 result");
}

TEST_F(Outbox, DropsMessagesOnOverflowAndReportsTheCount) {
    for (std::uint64_t i = 1; i <= 6; ++i) outbox.post(numbered(i));
    outbox.post(RequestDone{});
    EXPECT_EQ(outbox.untold(), 2u);
    EXPECT_EQ(read(), "1 2 3 4 lost-2 done");
    EXPECT_EQ(outbox.untold(), 0u);
    EXPECT_EQ(outbox.lost(), 2u);
}

TEST_F(Outbox, DeliversALongReplayCompletelyBeforeNewEvents) {
    replay(1, 9);
    EXPECT_TRUE(outbox.replays());
    outbox.post(numbered(10));
    mailbox.waiting.erase(mailbox.waiting.begin());
    outbox.post(numbered(11));
    EXPECT_EQ(read(), "1 2 3 4 5 6 7 8 9 10 11");
    EXPECT_FALSE(outbox.replays());
    EXPECT_EQ(outbox.lost(), 0u);
}

TEST_F(Outbox, DropsNewEventsIfTooManyQueueBehindAnUnreadReplay) {
    replay(1, 9);
    for (std::uint64_t i = 10; i <= 30; ++i) outbox.post(numbered(i));
    EXPECT_EQ(read(),
              "replay 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 28 "
              "29 lost-1");
    outbox.post(numbered(31));
    EXPECT_EQ(read(), "31");
    EXPECT_EQ(outbox.lost(), 1u);
}

TEST_F(Outbox, RequestOutcomesOvertakeAReplay) {
    replay(1, 5);
    outbox.post(RequestDone{});
    mailbox.room = 5;
    EXPECT_EQ(read(), "replay 1 2 3 done 4 5");
}

TEST_F(Outbox, LeavingReportsTheRestOfAReplayAsLost) {
    replay(1, 9);
    outbox.post(Left{});
    EXPECT_EQ(outbox.untold(), 6u);
    EXPECT_EQ(read(), "replay 1 2 3 lost-6 left");
    EXPECT_EQ(outbox.lost(), 6u);
}

TEST_F(Outbox, NeverDropsADiskFailure) {
    for (std::uint64_t i = 1; i <= 5; ++i) outbox.post(numbered(i));
    outbox.post(DiskChanged{DiskState::full, ""});
    outbox.post(DiskChanged{DiskState::failed, ""});
    EXPECT_EQ(read(), "1 2 3 4 lost-2 disk");
}

}  // namespace
}  // namespace quorate::group
