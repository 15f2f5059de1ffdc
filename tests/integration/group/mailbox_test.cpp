// The mailbox between a component and its worker: exact bounds, nothing lost that must not be.
#include "group/thread/inproc_mailbox.h"

#include <gtest/gtest.h>
#include <poll.h>

#include <atomic>
#include <thread>

#include "tests/unit/group/message_runs.h"

namespace quorate::group {
namespace {

constexpr std::size_t max_commands = 8;
constexpr std::size_t max_events = 16;

Event numbered(std::uint64_t number) {
    return MessagesLost{{}, number};
}
std::uint64_t number_of(const Event& event) {
    return std::get<MessagesLost>(event).count;
}

class MailboxTest : public ::testing::Test {
protected:
    bool readable() {
        pollfd fd{events_wait_.get(), POLLIN, 0};
        return poll(&fd, 1, 0) > 0;
    }
    std::deque<Event> collect() {
        EventQueue queue(published_.returned_batches());
        mailbox_.collect(queue, turns_);
        std::deque<Event> events;
        while (!queue.empty()) events.push_back(*queue.pop());
        return events;
    }
    Published published_;
    io::Mutex turns_;
    std::atomic<RequestId> taken_{0};
    WakeFlag events_wait_;
    const std::unique_ptr<InprocContext> context_ = *InprocContext::open("a test");
    InprocMailbox mailbox_{
        *context_->connect("a test"), max_commands, {max_events}, published_, events_wait_};
};

TEST_F(MailboxTest, events_come_in_order_once_flushed) {
    EXPECT_TRUE(mailbox_.post(numbered(1)));
    EXPECT_TRUE(mailbox_.post(numbered(2)));
    EXPECT_TRUE(collect().empty()) << "a turn's events come together";
    mailbox_.flush();
    EXPECT_TRUE(mailbox_.post(numbered(3)));
    mailbox_.flush();
    const auto events = collect();
    ASSERT_EQ(events.size(), 3u);
    for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(number_of(events[i]), i + 1);
}

TEST_F(MailboxTest, takes_exactly_as_many_events_as_it_may) {
    for (std::size_t i = 0; i < max_events; ++i) EXPECT_TRUE(mailbox_.post(numbered(i)));
    EXPECT_FALSE(mailbox_.post(numbered(99)));
    mailbox_.flush();
    const auto events = collect();
    EXPECT_EQ(events.size(), max_events);
    EXPECT_FALSE(mailbox_.post(numbered(99)))
        << "collected, but not handled: their places are taken";
    mailbox_.taken(events.front());
    EXPECT_TRUE(mailbox_.post(numbered(100)));
    EXPECT_FALSE(mailbox_.post(numbered(101)));
}

TEST_F(MailboxTest, outcomes_have_a_place_when_events_fill_the_mailbox) {
    while (mailbox_.post(numbered(1))) {
    }
    EXPECT_TRUE(mailbox_.post(RequestDone{.request = 7, .error = {}, .index = 0, .poll = {}}));
    EXPECT_TRUE(mailbox_.post(Refused{"size differs"}));
    mailbox_.flush();
    EXPECT_EQ(collect().size(), max_events + 2);
}

TEST_F(MailboxTest, left_comes_when_the_worker_is_done_and_takes_the_lease_with_it) {
    mailbox_.publish_lease(base::Nanos{1});
    EXPECT_TRUE(mailbox_.post(Left{}));
    mailbox_.flush();
    EXPECT_TRUE(collect().empty());
    mailbox_.finish(0);
    const auto events = collect();
    ASSERT_EQ(events.size(), 1u);
    EXPECT_TRUE(std::holds_alternative<Left>(events.front()));
    EXPECT_EQ(published_.lease_until(), base::long_ago);
}

TEST_F(MailboxTest, descriptor_is_readable_while_a_flushed_batch_waits) {
    collect();
    EXPECT_FALSE(readable());
    mailbox_.post(numbered(1));
    EXPECT_FALSE(readable());
    mailbox_.flush();
    EXPECT_TRUE(readable());
    EXPECT_TRUE(readable()) << "looking takes nothing away";
    collect();
    EXPECT_FALSE(readable());
}

TEST_F(MailboxTest, commands_come_in_order_and_not_more_than_asked_for) {
    for (RequestId request = 1; request <= 5; ++request) {
        mailbox_.push(io::SendToGroup{request, Payload(std::string("x"))});
    }
    io::Inputs inputs;
    const std::vector<io::Command>& taken = inputs.commands;
    mailbox_.take(inputs, 3);
    ASSERT_EQ(taken.size(), 3u);
    mailbox_.take(inputs, 3);
    ASSERT_EQ(taken.size(), 5u);
    EXPECT_EQ(std::get<io::SendToGroup>(taken[0]).request, 1u);
    EXPECT_EQ(std::get<io::SendToGroup>(taken[4]).request, 5u);
    mailbox_.take(inputs, 3);
    EXPECT_EQ(taken.size(), 5u);
}

TEST_F(MailboxTest, EachRequestOfARunCountsAgainstTheLimitOfATake) {
    for (RequestId request = 1; request <= 5; ++request) {
        mailbox_.push(io::SendOrdered{request, Payload(std::string("x"))});
    }
    for (const RequestId end : {4U, 6U}) {
        io::Inputs inputs;
        mailbox_.take(inputs, 3);
        ASSERT_EQ(inputs.commands.size(), 1U);
        EXPECT_EQ(std::get<io::SendOrdered>(inputs.commands[0]).end(), end);
        EXPECT_EQ(mailbox_.waiting(), 6 - end);
    }
}

TEST_F(MailboxTest, ARunTakesOnePlaceForEachMessageOrNoneAtAll) {
    collect();
    io::MessageRun first = run_of(std::vector<std::string>(max_events - 1, "x"), 1);
    io::MessageRun second = run_of({"y", "z"});
    ASSERT_TRUE(mailbox_.accept_run(first));
    EXPECT_FALSE(mailbox_.accept_run(second));
    EXPECT_EQ(second.events(), 2U) << "the worker must be able to post them one by one";
    EXPECT_FALSE(readable());
    EXPECT_EQ(mailbox_.flush(), max_events - 1) << "the number of committed requests";
    EXPECT_TRUE(readable());

    EventQueue queue(published_.returned_batches());
    mailbox_.collect(queue, turns_);
    ASSERT_EQ(queue.size(), 2 * (max_events - 1));
    queue.pop_from_run();
    mailbox_.taken_from_run(queue.front_run()->message());
    EXPECT_TRUE(mailbox_.accept_run(second));
    EXPECT_FALSE(mailbox_.post(numbered(1)));
}

TEST_F(MailboxTest, a_command_wakes_a_worker_that_sleeps_and_none_sleeps_over_one) {
    constexpr RequestId flood = 20'000;
    std::thread component([&] {
        for (RequestId request = 1; request <= flood; ++request) {
            while (request > taken_ + max_commands) std::this_thread::yield();
            mailbox_.push(io::SendOrdered{request, Payload()});
        }
    });
    io::Inputs inputs;
    while (taken_ < flood) {
        if (mailbox_.may_sleep()) {
            pollfd wake{mailbox_.wake().get(), POLLIN, 0};
            ASSERT_EQ(poll(&wake, 1, 10'000), 1) << "slept on with commands waiting";
        }
        mailbox_.woke_up();
        inputs.clear();
        mailbox_.take(inputs, 100);
        for (const io::Command& command : inputs.commands) {
            const auto& run = std::get<io::SendOrdered>(command);
            ASSERT_EQ(run.request, taken_ + 1);
            taken_ = run.end() - 1;
        }
    }
    component.join();
}

TEST_F(MailboxTest, a_worker_that_sleeps_for_several_is_woken_by_the_last_of_them) {
    for (int round = 0; round < 200; ++round) {
        std::thread component([&] {
            for (RequestId request = 1; request <= 5; ++request) {
                mailbox_.push(io::SendOrdered{request, Payload()});
            }
        });
        if (mailbox_.may_sleep(5)) {
            pollfd wake{mailbox_.wake().get(), POLLIN, 0};
            ASSERT_EQ(poll(&wake, 1, 10'000), 1) << "slept on with all of them waiting";
        }
        EXPECT_EQ(mailbox_.waiting(), 5u);
        component.join();
        io::Inputs inputs;
        mailbox_.woke_up();
        mailbox_.take(inputs, 100);
        ASSERT_EQ(inputs.commands.size(), 1u);
        ASSERT_EQ(std::get<io::SendOrdered>(inputs.commands[0]).end(), 6u);
    }
}

TEST_F(MailboxTest, what_is_not_for_the_log_wakes_a_worker_that_sleeps_for_several) {
    ASSERT_TRUE(mailbox_.may_sleep(5));
    mailbox_.push(io::SendOrdered{1, Payload()});
    pollfd wake{mailbox_.wake().get(), POLLIN, 0};
    EXPECT_EQ(poll(&wake, 1, 0), 0);
    EXPECT_FALSE(mailbox_.presses());
    mailbox_.push(io::SendToGroup{2, Payload()});
    EXPECT_EQ(poll(&wake, 1, 0), 1);
    EXPECT_TRUE(mailbox_.presses());
    EXPECT_FALSE(mailbox_.may_sleep(5));
    io::Inputs inputs;
    mailbox_.woke_up();
    mailbox_.take(inputs, 100);
    EXPECT_EQ(inputs.commands.size(), 2u);
    EXPECT_TRUE(mailbox_.may_sleep(5)) << "nothing presses any more";
}

TEST_F(MailboxTest, what_clients_ask_for_is_never_slept_over) {
    constexpr std::uint64_t flood = 20'000;
    std::atomic<std::uint64_t> heard{0};
    std::thread component([&] {
        for (std::uint64_t each = 1; each <= flood; ++each) {
            mailbox_.push(std::make_unique<io::ClientRequests>(
                io::ClientRequests{.commands = {}, .heard = {each}}));
            while (heard < each) std::this_thread::yield();
        }
    });
    io::Inputs inputs;
    while (heard < flood) {
        if (mailbox_.may_sleep()) {
            pollfd wake{mailbox_.wake().get(), POLLIN, 0};
            ASSERT_EQ(poll(&wake, 1, 10'000), 1) << "slept on with a client's request waiting";
        }
        mailbox_.woke_up();
        inputs.clear();
        mailbox_.take(inputs, 100);
        for (const io::ClientRequests& asked : inputs.clients) heard = asked.heard.at(0);
    }
    component.join();
}

TEST_F(MailboxTest, what_clients_are_told_comes_with_the_tree_that_it_led_to) {
    constexpr std::uint64_t flood = 20'000;
    std::thread worker([&] {
        for (std::uint64_t each = 1; each <= flood; ++each) {
            io::ClientNews news;
            news.changed_at = each;
            mailbox_.tell_clients(std::move(news), {});
        }
    });
    ClientsFeed& feed = published_.clients();
    std::uint64_t told = 0;
    while (told < flood) {
        pollfd fd{events_wait_.get(), POLLIN, 0};
        // As Group has it: what came in the moment of the last look is there to be followed.
        if (!feed.has_newer_tree()) {
            ASSERT_EQ(poll(&fd, 1, 10'000), 1) << "nobody was woken";
        }
        feed.follow([&] { EXPECT_TRUE(collect().empty()); },
                    [&](const io::ClientNews& news) { EXPECT_EQ(news.changed_at, ++told); });
        EXPECT_EQ(feed.changed_at(), told);
    }
    worker.join();
}

TEST_F(MailboxTest, what_nobody_took_is_freed_with_the_mailbox) {
    auto owner = std::make_shared<int>(1);
    const std::weak_ptr<int> watch = owner;
    {
        Published published;
        InprocMailbox mailbox(*context_->connect("a test"), max_commands, {max_events}, published,
                              events_wait_);
        mailbox.push(io::SendToGroup{1, Payload("x", owner)});
        mailbox.post(Message{.from = {}, .data = Payload("x", owner)});
        mailbox.flush();
        mailbox.post(Message{.from = {}, .data = Payload("x", std::move(owner))});
        EXPECT_FALSE(watch.expired());
    }
    EXPECT_TRUE(watch.expired());
}

TEST_F(MailboxTest, a_flood_from_another_thread_arrives_whole_or_is_refused) {
    constexpr std::uint64_t flood = 100'000;
    std::uint64_t refused = 0;
    std::thread worker([&] {
        for (std::uint64_t i = 1; i <= flood; ++i) {
            if (!mailbox_.post(numbered(i))) ++refused;
            mailbox_.flush();
        }
        mailbox_.finish(0);
    });
    std::uint64_t arrived = 0;
    std::uint64_t last = 0;
    for (bool left = false; !left;) {
        pollfd fd{events_wait_.get(), POLLIN, 0};
        ASSERT_GT(poll(&fd, 1, 10'000), 0) << "a batch came and the descriptor did not say so";
        for (const Event& event : collect()) {
            mailbox_.taken(event);
            left = std::holds_alternative<Left>(event);
            if (left) break;
            EXPECT_GT(number_of(event), last);
            last = number_of(event);
            ++arrived;
        }
    }
    worker.join();
    EXPECT_EQ(arrived + refused, flood);
    EXPECT_GT(arrived, 0u);
}

}  // namespace
}  // namespace quorate::group
