#include "group/thread/event_queue.h"

#include <gtest/gtest.h>

#include <initializer_list>
#include <memory>
#include <vector>

namespace quorate::group {
namespace {

class EventQueueTest : public ::testing::Test {
protected:
    /// Returns a batch of RequestDone events. Each holds a reference to `owner_`, so that
    /// live_events() can count them.
    EventBatch* batch_of(std::initializer_list<RequestId> requests) {
        base::RecyclingVector<Event> events;
        for (const RequestId request : requests) {
            events.emplace_back(RequestDone{request, {}, 0, {}, Payload("", owner_)});
        }
        return EventBatch::make(std::move(events));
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

}  // namespace
}  // namespace quorate::group
