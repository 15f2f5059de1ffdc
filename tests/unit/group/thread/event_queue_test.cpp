#include "group/thread/event_queue.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

#include "tests/unit/group/message_runs.h"

namespace quorate::group {
namespace {

class EventQueueTest : public ::testing::Test {
protected:
    /// Returns a batch of RequestDone events. Each holds a reference to `owner_`, so that
    /// live_events() can count them.
    EventBatch* batch_of(std::initializer_list<RequestId> requests, io::MessageRun run = {}) {
        base::RecyclingVector<Event> events;
        for (const RequestId request : requests) {
            events.emplace_back(RequestDone{request, {}, 0, {}, Payload("", owner_)});
        }
        return EventBatch::make(std::move(events), std::move(run));
    }
    bool extract(RequestId request) {
        EventBatch* searched = nullptr;
        return queue_.extract_outcome(request, searched).has_value();
    }
    std::vector<RequestId> pop_all() {
        std::vector<RequestId> requests;
        while (!queue_.empty()) requests.push_back(std::get<RequestDone>(*queue_.pop()).request);
        return requests;
    }
    /// Empties the queue, and returns its events in the format of describe_next().
    std::string describe_all() {
        std::string text;
        while (!queue_.empty()) {
            if (const io::MessageRun* const run = queue_.front_run()) {
                text += describe_next(*run);
                queue_.pop_from_run();
            } else {
                text += "+" + std::to_string(std::get<RequestDone>(*queue_.pop()).request) + " ";
            }
        }
        return text;
    }
    long live_events() const { return owner_.use_count() - 1; }

    const std::shared_ptr<int> owner_ = std::make_shared<int>();
    ReturnedBatches returned_;
    EventQueue queue_{returned_};
};

TEST_F(EventQueueTest, PopsInOrderAndLeavesFreeingToTheWorker) {
    queue_.push_back(batch_of({2, 3}));
    queue_.push_back(batch_of({4}));
    queue_.push_front(batch_of({1}));
    EXPECT_EQ(pop_all(), (std::vector<RequestId>{1, 2, 3, 4}));
    EXPECT_EQ(live_events(), 4);
    returned_.free_all();
    EXPECT_EQ(live_events(), 0);
}

TEST_F(EventQueueTest, KeepsABatchWhileOneOfItsEventsIsHeld) {
    queue_.push_back(batch_of({1, 2}));
    {
        const HeldEvent held = queue_.pop();
        EXPECT_TRUE(extract(2));
        returned_.free_all();
        EXPECT_EQ(live_events(), 2);
    }
    returned_.free_all();
    EXPECT_EQ(live_events(), 0);
}

TEST_F(EventQueueTest, PopSkipsRequestOutcomesThatWereAlreadyExtracted) {
    queue_.push_back(batch_of({1, 2, 3, 4, 5}));
    for (const RequestId request : {3, 1, 5}) EXPECT_TRUE(extract(request));
    EXPECT_FALSE(extract(3));
    EXPECT_EQ(queue_.size(), 2U);
    EXPECT_EQ(pop_all(), (std::vector<RequestId>{2, 4}));
}

TEST_F(EventQueueTest, UndispatchedEventDoesNotPreventFreeingLaterConsumedBatches) {
    queue_.push_back(batch_of({1}));
    for (RequestId request = 2; request < 100; ++request) {
        queue_.push_back(batch_of({request}));
        EXPECT_TRUE(extract(request));
    }
    returned_.free_all();
    EXPECT_EQ(live_events(), 1);
    queue_.push_back(batch_of({100}));
    EXPECT_EQ(pop_all(), (std::vector<RequestId>{1, 100}));
}

TEST_F(EventQueueTest, ARunFollowsTheOtherEventsOfItsBatch) {
    queue_.push_back(batch_of({1}, run_of({"a", "b"}, 2)));
    queue_.push_back(batch_of({}, run_of({"c"})));
    EXPECT_FALSE(queue_.ends_with_left());
    queue_.push_back(batch_of({4}));
    EXPECT_EQ(queue_.size(), 7U);
    EXPECT_EQ(describe_all(), "+1 +2 a +3 b c +4 ");
    EXPECT_EQ(queue_.removed(), 7U);
}

TEST_F(EventQueueTest, ARunResumesAfterABatchThatWasPushedInFront) {
    queue_.push_back(batch_of({}, run_of({"a", "b"}, 1)));
    queue_.pop_from_run();
    queue_.push_front(batch_of({9}));
    EXPECT_EQ(describe_all(), "+9 a +2 b ");
}

TEST_F(EventQueueTest, ExtractionLeavesAnOutcomeInItsRun) {
    queue_.push_back(batch_of({1}));
    queue_.push_back(batch_of({2}, run_of({"a", "b"}, 3)));
    EXPECT_TRUE(extract(4));
    EXPECT_FALSE(extract(5));
    EXPECT_TRUE(extract(2));
    EXPECT_EQ(queue_.size(), 5U);
    EXPECT_EQ(describe_all(), "+1 +3 a +4 b ");
}

TEST_F(EventQueueTest, OnlyTheWorkerFreesTheBufferOfAHeldRun) {
    queue_.push_back(batch_of({}, run_of({"a"})));
    const std::weak_ptr<const void> buffer = queue_.front_run()->message().data.owner();
    {
        const HeldBatch held = queue_.hold_front_run();
        const Message message = queue_.front_run()->message();
        queue_.pop_from_run();
        returned_.free_all();  // while the handler runs
        EXPECT_EQ(message.data.view(), "a");
    }
    EXPECT_FALSE(buffer.expired());
    returned_.free_all();
    EXPECT_TRUE(buffer.expired());
}

}  // namespace
}  // namespace quorate::group
