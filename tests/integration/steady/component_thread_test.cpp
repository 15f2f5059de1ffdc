// Checks the heap calls and locks listed in the table "Calls from a control loop" in
// docs/concepts/real_time.md. The test's thread is the application thread of all three members, so
// it covers both sending and receiving. There is no warm-up beyond the founding of the group.
#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <cstddef>
#include <functional>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "tests/integration/group/replicated_table.h"
#include "thread_calls.h"

namespace quorate::steady {
namespace {

using namespace std::chrono_literals;
using testing::Member;
using testing::SumTable;

/// The number of requests per measurement: more than fit into one chunk of libzmq's pipe.
constexpr std::size_t cycles = 600;

class ComponentThread : public ::testing::Test {
protected:
    void SetUp() override {
        for (Member* member : members_) {
            Group& group = member->group;
            ASSERT_TRUE(group.await(group.subscribe("")));
            const auto count = [this](const auto&) { ++received_; };
            group.on_message(count);
            group.on_message_to_leader(count);
            group.on_message_to_member(count);
            group.on_news(count);
            group.on_vote_result(count);
            group.on_question(
                [&group](const Question& asked) { group.answer(asked.question, asked.data); });
            group.on_vote_request(
                [&group](const VoteRequest& asked) { group.send_vote(asked.poll, true); });
        }
        ASSERT_TRUE(room_.await([&] { return leader_.am_leader(); }));
        // Publish until all three members receive a message, which shows that the publisher knows
        // their subscriptions.
        ASSERT_TRUE(room_.await([&] {
            received_ = 0;
            for (Member* member : members_) EXPECT_TRUE(member->group.await(member->group.sync()));
            EXPECT_TRUE(follower_.await(follower_.publish("probe", "")));
            return testing::await(
                members_, [&] { return received_ >= 3; }, 1s);
        }));
    }

    /// Calls dispatch(0) at every member until `condition` holds. Returns false after 60 s.
    template <class Condition>
    bool dispatch_until(Condition condition) {
        const auto deadline = std::chrono::steady_clock::now() + 60s;
        while (!condition()) {
            if (std::chrono::steady_clock::now() > deadline) return false;
            std::size_t handled = 0;
            for (Member* member : members_) handled += member->coordinator.dispatch(0s, 64);
            if (handled == 0) std::this_thread::yield();
        }
        return true;
    }

    /// Calls `request` `cycles` times, each time waiting for its completion and for `events`
    /// events. Expects no heap call, and no lock without priority inheritance.
    void expect_no_heap_call(const char* name, std::size_t events,
                             const std::function<Request(Completion)>& request) {
        ThreadCalls calls;
        succeeded_ = received_ = 0;
        for (std::size_t cycle = 1; cycle <= cycles; ++cycle) {
            const CountCalls counting(calls);
            ASSERT_TRUE(request(count_success())) << name;
            ASSERT_TRUE(dispatch_until([&] {
                return HasFailure() || (succeeded_ == cycle && received_ >= cycle * events);
            })) << name;
        }
        EXPECT_EQ(calls.heap, 0U) << name;
        EXPECT_EQ(calls.locks_without_inheritance, 0U) << name;
    }

    Completion count_success() {
        return [this](const RequestDone& done) {
            EXPECT_TRUE(done.ok()) << done.error.value_or(Error{}).message;
            ++succeeded_;
        };
    }

    testing::Room room_{3,
                        [](CoordinatorOptions& member) { member.clock = ActionClock::monotonic; }};
    const std::vector<Member*> members_ = room_.pointers();
    Group& leader_ = room_.leader().group;
    Group& follower_ = room_.follower().group;
    std::size_t received_ = 0;
    std::size_t succeeded_ = 0;
    const std::array<std::byte, preallocated_message_bytes> bytes_{};
    const std::string topic_text_ = std::string(256, 't');
    const std::string_view topic_ = topic_text_;
};

TEST_F(ComponentThread, TheCallCounterDetectsHeapCallsAndLocks) {
    ThreadCalls calls;
    {
        const CountCalls counting(calls);
        ASSERT_EQ(leader_.members().size(), 3U);
        std::mutex plain;
        const std::lock_guard lock(plain);
    }
    EXPECT_GE(calls.heap, 2U);
    EXPECT_GE(calls.locks_without_inheritance, 1U);
}

TEST_F(ComponentThread, QueriesNeitherLockNorAllocate) {
    ThreadCalls calls;
    {
        const CountCalls counting(calls);
        EXPECT_FALSE(follower_.am_leader());
        EXPECT_FALSE(follower_.fencing_token());
        EXPECT_TRUE(leader_.fencing_token());
        EXPECT_TRUE(follower_.leader() == leader_.id());
        EXPECT_TRUE(follower_.size() == 3);
        EXPECT_TRUE(follower_.has_quorum());
        EXPECT_TRUE(follower_.action_time() > 0s);
    }
    EXPECT_EQ(calls.heap, 0U);
    EXPECT_EQ(calls.locks, 0U);
}

TEST_F(ComponentThread, MessagesOfEveryKindMakeNoHeapCall) {
    for (const std::size_t size : {std::size_t{64}, bytes_.size()}) {
        SCOPED_TRACE(size);
        const auto data = std::span(bytes_).first(size);
        const MemberId to = leader_.id();
        expect_no_heap_call("send", 3, [&](auto done) { return follower_.send(data, done); });
        expect_no_heap_call("send_ordered", 3,
                            [&](auto done) { return follower_.send_ordered(data, done); });
        expect_no_heap_call("send_ordered_as_leader", 3,
                            [&](auto done) { return leader_.send_ordered_as_leader(data, done); });
        expect_no_heap_call("send_to_leader", 1,
                            [&](auto done) { return follower_.send_to_leader(data, done); });
        expect_no_heap_call("send_to_member", 1,
                            [&](auto done) { return follower_.send_to_member(to, data, done); });
        expect_no_heap_call("ask and answer", 0,
                            [&](auto done) { return follower_.ask(to, data, 10s, done); });
        expect_no_heap_call("publish", 3,
                            [&](auto done) { return follower_.publish(topic_, data, done); });
    }
}

TEST_F(ComponentThread, BurstsOfOrderedMessagesMakeNoHeapCall) {
    constexpr std::size_t burst = 100;
    ThreadCalls calls;
    succeeded_ = received_ = 0;
    for (std::size_t sent = burst; sent <= cycles; sent += burst) {
        const CountCalls counting(calls);
        for (std::size_t i = 0; i < burst; ++i)
            ASSERT_TRUE(follower_.send_ordered(std::span(bytes_).first(64), count_success()));
        ASSERT_TRUE(dispatch_until(
            [&] { return HasFailure() || (succeeded_ == sent && received_ >= 3 * sent); }));
    }
    EXPECT_EQ(calls.heap, 0U);
    EXPECT_EQ(calls.locks_without_inheritance, 0U);
}

TEST_F(ComponentThread, MirrorPublishesWithoutHeapCallsAndReadsWithoutLocks) {
    std::vector<std::byte> block(64 << 10);
    Mirror active(leader_, "pid", block.size());
    const Mirror standby(follower_, "pid", block.size());
    ASSERT_TRUE(dispatch_until([&] { return leader_.am_leader(); }))
        << "once the mirror is current";
    ThreadCalls publishing;
    ThreadCalls reading;
    for (std::size_t cycle = 1; cycle <= cycles; ++cycle) {
        {
            const CountCalls counting(publishing);
            ASSERT_TRUE(active.publish(block));
        }
        ASSERT_TRUE(dispatch_until([&] {
            const CountCalls counting(reading);
            const auto info = standby.read(block);
            return info && info->sequence == cycle;
        }));
    }
    EXPECT_EQ(publishing.heap, 0U);
    EXPECT_EQ(publishing.locks_without_inheritance, 0U);
    EXPECT_EQ(reading.heap, 0U);
    EXPECT_EQ(reading.locks, 0U);
}

TEST_F(ComponentThread, SubmittingACommandMakesNoHeapCall) {
    SumTable table;
    Replicated replicated(follower_, std::string(64, 'n'), table);
    ThreadCalls calls;
    for (std::size_t cycle = 1; cycle <= cycles; ++cycle) {
        {
            const CountCalls counting(calls);
            ASSERT_TRUE(replicated.submit(std::span(bytes_).first(4000), count_success()));
            ASSERT_TRUE(replicated.sync());
        }
        ASSERT_TRUE(dispatch_until([&] { return HasFailure() || succeeded_ == cycle; }));
    }
    EXPECT_EQ(calls.heap, 0U);
    EXPECT_EQ(calls.locks_without_inheritance, 0U);
}

TEST_F(ComponentThread, ReusedPayloadMakesNoHeapCall) {
    const Payload payload(std::string(bytes_.size(), 'p'));
    expect_no_heap_call("send", 3, [&](auto done) { return follower_.send(payload, done); });
    expect_no_heap_call("send_ordered", 3,
                        [&](auto done) { return leader_.send_ordered(payload, done); });
}

TEST_F(ComponentThread, VotesAndTheirResultsMakeNoHeapCall) {
    expect_no_heap_call("request_vote", 4, [&](auto done) {
        return follower_.request_vote(topic_, {.timeout = 10s}, done,
                                      [this](const VoteResult&) { ++received_; });
    });
    std::vector<std::string> topics(cycles, topic_text_);
    expect_no_heap_call("request_vote with a moved topic", 3, [&](auto done) {
        return follower_.request_vote(std::move(topics[succeeded_]), {.timeout = 10s}, done);
    });
}

TEST_F(ComponentThread, ActionsMakeNoHeapCall) {
    for (Member* member : members_) member->group.on_vote_result({});
    expect_no_heap_call("request_action", 1, [&](auto done) {
        return follower_.request_action(topic_, follower_.action_time() + 1h, {.timeout = 10s},
                                        done, [this](const VoteResult& result) {
                                            follower_.cancel_action(result.poll);
                                            ++received_;
                                        });
    });
}

TEST_F(ComponentThread, ActionsWithADelayMakeNoHeapCall) {
    for (Member* member : members_) member->group.on_vote_result({});
    expect_no_heap_call("request_action_in", 1, [&](auto done) {
        return follower_.request_action_in(topic_, 1h, {.timeout = 10s}, done,
                                           [this](const VoteResult& result) {
                                               follower_.cancel_action(result.poll);
                                               ++received_;
                                           });
    });
}

TEST_F(ComponentThread, DueActionMakesNoHeapCall) {
    std::size_t due = 0;
    for (Member* member : members_) member->group.on_action_due([&](const ActionDue&) { ++due; });
    ThreadCalls calls;
    {
        const CountCalls counting(calls);
        ASSERT_TRUE(
            leader_.request_action(topic_, leader_.action_time() + 2s, {.tolerance = 1min}));
        ASSERT_TRUE(dispatch_until([&] { return due == 3; }));
    }
    EXPECT_EQ(calls.heap, 0U);
}

TEST_F(ComponentThread, FailedRequestsMakeNoHeapCall) {
    std::size_t refused = 0;
    ThreadCalls calls;
    for (std::size_t cycle = 1; cycle <= cycles; ++cycle) {
        const CountCalls counting(calls);
        follower_.send_ordered_as_leader(
            bytes_, [&](const RequestDone& done) { refused += done.ok() ? 0 : 1; });
        ASSERT_TRUE(dispatch_until([&] { return refused == cycle; }));
    }
    EXPECT_EQ(calls.heap, 0U);
}

TEST_F(ComponentThread, KeepingAndReleasingPayloadsOfPulledEventsMakesNoHeapCall) {
    follower_.pull_events();
    std::vector<Payload> kept;
    kept.reserve(cycles);
    ThreadCalls calls;
    for (const std::size_t size : {std::size_t{1024}, bytes_.size()}) {
        const CountCalls counting(calls);
        for (std::size_t cycle = 1; cycle <= cycles; ++cycle) {
            ASSERT_TRUE(leader_.send(std::span(bytes_).first(size)));
            ASSERT_TRUE(dispatch_until([&] {
                const auto event = follower_.next_event();
                if (const auto* message = event ? std::get_if<Message>(&*event) : nullptr)
                    kept.push_back(message->data);
                return kept.size() == cycle;
            }));
        }
        kept.clear();
    }
    EXPECT_EQ(calls.heap, 0U);
}

TEST_F(ComponentThread, HeldLockAndIdleWatchAddNoHeapCall) {
    Registry& registry = follower_.registry();
    Lock lock(registry, "/a/lock/with/a/long/path");
    const View view = registry.watch("/a/watched/node/with/a/long/path", [](const Change&) {});
    lock.acquire();
    ASSERT_TRUE(room_.await([&] { return lock.held(); }));
    ASSERT_TRUE(follower_.await(follower_.sync()));
    room_.follower().coordinator.dispatch();
    expect_no_heap_call("send_ordered", 3, [&](auto done) {
        EXPECT_TRUE(lock.held() && lock.token() != 0 && registry.session() == Session::connected);
        EXPECT_TRUE(registry.find("/a/lock/with/a/long/path").exists());
        return follower_.send_ordered(bytes_, std::move(done));
    });
}

TEST_F(ComponentThread, FullQueueRejectsRequestsAndDrainsWithoutHeapCall) {
    const std::size_t capacity = MemberOptions{}.mailbox_commands;
    ThreadCalls calls;
    std::size_t answered = 0;
    {
        const CountCalls counting(calls);
        for (std::size_t i = 0; i < capacity; ++i) {
            ASSERT_TRUE(leader_.send_ordered(bytes_, [&](const RequestDone&) { ++answered; }));
        }
        const Request refused = leader_.send_ordered(bytes_);
        ASSERT_TRUE(!refused && refused.error().code == ErrorCode::would_block);
        ASSERT_TRUE(dispatch_until([&] { return answered == capacity; }));
    }
    EXPECT_EQ(calls.heap, 0U);
}

TEST_F(ComponentThread, BacklogOfManyBatchesDrainsWithoutHeapCall) {
    received_ = 0;
    for (std::size_t i = 0; i < cycles; ++i)
        ASSERT_TRUE(leader_.await(leader_.send_ordered(bytes_)));
    ThreadCalls calls;
    {
        const CountCalls counting(calls);
        ASSERT_TRUE(dispatch_until([&] { return received_ >= 3 * cycles; }));
    }
    EXPECT_EQ(calls.heap, 0U);
}

TEST_F(ComponentThread, RequestLocksOnceAndIdleDispatchDoesNotLock) {
    Coordinator& coordinator = room_.leader().coordinator;
    ThreadCalls request;
    {
        const CountCalls counting(request);
        ASSERT_TRUE(leader_.send(bytes_, count_success()));
    }
    EXPECT_EQ(request.locks, 1U);
    ASSERT_TRUE(dispatch_until([&] { return succeeded_ == 1; }));
    ThreadCalls idle;
    for (std::size_t handled = 1; handled > 0;) {
        idle = {};
        const CountCalls counting(idle);
        handled = coordinator.dispatch();
    }
    EXPECT_EQ(idle.locks, 0U);
    EXPECT_EQ(idle.heap, 0U);
}

TEST_F(ComponentThread, RequestAfterLeavingMakesNoHeapCall) {
    Member& member = room_.follower();
    ASSERT_TRUE(member.coordinator.leave_group(member.group));
    ASSERT_TRUE(room_.await([&] { return member.left; }));
    ThreadCalls calls;
    {
        const CountCalls counting(calls);
        const Request refused = member.group.send(bytes_);
        EXPECT_TRUE(!refused && refused.error().code == ErrorCode::left);
    }
    EXPECT_EQ(calls.heap, 0U);
}

}  // namespace
}  // namespace quorate::steady
