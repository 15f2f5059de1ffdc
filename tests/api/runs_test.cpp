// Members handle a burst of requests in runs. To the component, each must behave like a single one.
#include <array>
#include <stdexcept>

#include "table_group.h"

namespace quorate::testing {
namespace {

/// Returns what BurstRoom records for the messages from `first` up to, and excluding, `end`.
std::string burst_messages(std::size_t first, std::size_t end) {
    std::string text;
    for (std::size_t i = first; i < end; ++i) text.append(std::to_string(i)).append(" ");
    return text;
}

/// The same on their sender, where each message follows its outcome.
std::string burst_events(std::size_t first, std::size_t end) {
    std::string text;
    for (std::size_t i = first; i < end; ++i) {
        const std::string message = burst_messages(i, i + 1);
        text.append("+").append(message).append(message);
    }
    return text;
}

std::string burst_failures(std::size_t first, std::size_t end) {
    std::string text;
    for (std::size_t i = first; i < end; ++i) text.append("!").append(burst_messages(i, i + 1));
    return text;
}

/// A group of three that member 0 leads. For each member, `seen` records "7 " for message 7, "+7 "
/// for its success, "!7 " for its failure, and "-2 " for the loss of two events.
struct BurstRoom : Room {
    explicit BurstRoom(std::size_t sender_number, const Adjust& adjust = {})
        : Room(3, adjust), sender((*this)[sender_number]), own(seen.at(sender_number)) {
        cluster.elect((*this)[0].coordinator);
        cluster.run_for(1s);
        for (std::size_t i = 0; i < 3; ++i) {
            Member& member = (*this)[i];
            member.group.on_message([this, i, &member](const Message& message) {
                const std::string_view text = message.data.view();
                seen[i].append(text.substr(0, text.find('.'))).append(" ");
                member.messages.push_back(message);
                if (&member == &sender && on_own_message) on_own_message(message);
            });
            member.group.on_events_lost([this, i](const EventsLost& lost) {
                seen[i].append("-").append(std::to_string(lost.count)).append(" ");
            });
        }
    }
    /// Sends `count` further messages of at least `bytes` bytes, before the worker can take any.
    void send(std::size_t count, std::size_t bytes = 0, bool as_leader = false) {
        for (; count > 0; --count) {
            const std::string number = std::to_string(requests.size());
            const std::string data = number + std::string(bytes, '.');
            const auto record = [this, number](const RequestDone& done) {
                own.append(done.ok() ? "+" : "!").append(number).append(" ");
                outcomes.push_back(done);
            };
            requests.push_back(as_leader ? sender.group.send_ordered_as_leader(data, record)
                                         : sender.group.send_ordered(data, record));
        }
    }
    /// Lets the requests commit, while their events wait in the sender's queue.
    void commit() { cluster.sleep(sender.coordinator, 100ms); }
    /// Dispatches all events, and returns the sender's record.
    const std::string& finish() {
        cluster.run_for(1s);
        return own;
    }
    void expect_all_unknown() {
        ASSERT_TRUE(await([&] { return outcomes.size() == requests.size(); }));
        for (const RequestDone& done : outcomes)
            EXPECT_TRUE(done.error && done.error->code == ErrorCode::unknown_outcome);
    }

    std::array<std::string, 3> seen;
    Member& sender;
    std::string& own;
    std::vector<Request> requests;
    std::vector<RequestDone> outcomes;
    std::function<void(const Message&)> on_own_message;
};

/// The parameter is the sender: 0 for the leader, and 1 for a follower.
using BurstOfMessages = ::testing::TestWithParam<std::size_t>;
INSTANTIATE_TEST_SUITE_P(LeaderAndFollower, BurstOfMessages,
                         ::testing::Values(std::size_t{0}, std::size_t{1}));

TEST_P(BurstOfMessages, HasTheEventsAndIndexesOfSingleMessages) {
    constexpr std::size_t count = 1000;  // several runs
    BurstRoom room(GetParam());
    for (int i = 0; i < 3; ++i) {
        room.send(1);
        room.cluster.run_for(100ms);
    }
    ASSERT_EQ(room.own, burst_events(0, 3));
    room.send(count - 3);
    ASSERT_EQ(room.finish(), burst_events(0, count));
    ASSERT_EQ(room.seen[2], burst_messages(0, count));
    for (std::size_t i = 0; i < count; ++i) {
        EXPECT_EQ(room.outcomes[i].request, *room.requests[i]);
        EXPECT_EQ(room.outcomes[i].index, room.outcomes[0].index + i);
        for (const Message& message : {room.sender.messages[i], room[2].messages[i]}) {
            EXPECT_EQ(message.index, room.outcomes[i].index);
            EXPECT_TRUE(message.ordered && message.from == room.sender.group.id());
        }
    }
}

TEST_P(BurstOfMessages, KeepsTheLeadersMessagesApartFromTheOthers) {
    BurstRoom room(GetParam());
    room.send(3);
    room.send(3, 0, true);
    room.send(3);
    const bool leads = GetParam() == 0;
    ASSERT_EQ(room.finish(), leads
                                 ? burst_events(0, 9)
                                 : burst_failures(3, 6) + burst_events(0, 3) + burst_events(6, 9));
    for (const Message& message : room[2].messages) {
        const bool as_leader = message.data.view() >= "3" && message.data.view() < "6";
        EXPECT_EQ(message.from_leader, as_leader);
        EXPECT_EQ(message.term, as_leader ? room[0].group.status().term : 0);
    }
}

TEST_P(BurstOfMessages, AwaitTakesOnlyItsOwnOutcome) {
    BurstRoom room(GetParam());
    Group& group = room.sender.group;
    room.send(5);
    const Result<RequestDone> middle = group.await(room.requests[2]);
    ASSERT_TRUE(middle);
    EXPECT_EQ(middle->request, *room.requests[2]);
    const Result<RequestDone> again = group.await(room.requests[2]);
    EXPECT_TRUE(!again && again.error().code == ErrorCode::bad_argument);
    EXPECT_TRUE(group.await(room.requests[4]));
    EXPECT_TRUE(group.await(room.requests[0]));
    EXPECT_EQ(room.own, "");
    ASSERT_EQ(room.finish(), "0 +1 1 2 +3 3 4 ");
    EXPECT_EQ(middle->index, room.sender.messages[2].index);
}

TEST_P(BurstOfMessages, AHandlerCanAwaitALaterRequestOfItsRun) {
    BurstRoom room(GetParam());
    room.on_own_message = [&](const Message& message) {
        if (message.data.view() != "1") return;
        EXPECT_FALSE(room.sender.group.await(room.requests[1])) << "it has been delivered";
        const Result<RequestDone> later = room.sender.group.await(room.requests[3]);
        EXPECT_TRUE(later && later->index == message.index + 2);
    };
    room.send(5);
    EXPECT_EQ(room.finish(), "+0 0 +1 1 +2 2 3 +4 4 ");
}

TEST_P(BurstOfMessages, AHandlerCanReplaceItselfInTheMiddleOfItsRun) {
    BurstRoom room(GetParam());
    room.on_own_message = [&](const Message& message) {
        if (message.data.view() != "1") return;
        room.sender.group.on_message(
            [&room](const Message& next) { room.own += "new" + next.data.str() + " "; });
    };
    room.send(4);
    EXPECT_EQ(room.finish(), "+0 0 +1 1 +2 new2 +3 new3 ");
}

TEST_P(BurstOfMessages, AHandlerCanPullSomeOrAllOfTheRestOfItsRun) {
    BurstRoom room(GetParam());
    room.on_own_message = [&](const Message& message) {
        const std::string data = message.data.str();
        if (data != "0" && data != "2") return;
        for (int left = data == "0" ? 2 : 4; left > 0; --left) {
            const Event event = room.sender.group.next_event().value();
            if (const auto* pulled = std::get_if<Message>(&event))
                room.own += "pulled" + pulled->data.str() + " ";
        }
        EXPECT_EQ(message.data.view(), data);
    };
    room.send(5);
    room.commit();
    EXPECT_EQ(room.finish(), "+0 0 +1 pulled1 +2 2 +3 pulled3 +4 pulled4 ");
}

TEST_P(BurstOfMessages, DispatchStopsAtItsBudgetAndResumesThere) {
    BurstRoom room(GetParam());
    room.send(5);
    room.commit();
    EXPECT_EQ(room.sender.coordinator.dispatch(0s, 3), 3U);
    EXPECT_EQ(room.own, "+0 0 +1 ");
    EXPECT_EQ(room.sender.coordinator.dispatch(0s, 1), 1U);
    EXPECT_EQ(room.own, burst_events(0, 2));
    EXPECT_EQ(room.finish(), burst_events(0, 5));
}

TEST_P(BurstOfMessages, NextEventReturnsOneEventAtATime) {
    BurstRoom room(GetParam());
    Group& group = room.sender.group;
    group.pull_events();
    room.send(3);
    room.commit();
    EXPECT_EQ(std::get<RequestDone>(group.next_event().value()).request, *room.requests[0]);
    EXPECT_EQ(room.own, "+0 ");
    const Event first = group.next_event().value();
    EXPECT_TRUE(group.await(room.requests[1]));
    EXPECT_EQ(std::get<Message>(group.next_event().value()).data.view(), "1");
    EXPECT_EQ(std::get<RequestDone>(group.next_event().value()).request, *room.requests[2]);
    EXPECT_EQ(std::get<Message>(group.next_event().value()).data.view(), "2");
    EXPECT_FALSE(group.next_event());
    EXPECT_EQ(room.finish(), "+0 +2 ");
    EXPECT_EQ(std::get<Message>(first).data.view(), "0") << "it outlives its run";
}

TEST_P(BurstOfMessages, AHandlerThatThrowsLosesAndRepeatsNoEvent) {
    BurstRoom room(GetParam());
    room.on_own_message = [](const Message& message) {
        if (message.data.view() == "1" || message.data.view() == "4") throw std::logic_error("bug");
    };
    room.send(5);
    room.commit();
    EXPECT_THROW(room.sender.coordinator.dispatch(), std::logic_error);
    EXPECT_EQ(room.own, burst_events(0, 2));
    EXPECT_THROW(room.sender.coordinator.dispatch(), std::logic_error);
    room.send(1);
    EXPECT_EQ(room.finish(), burst_events(0, 6));
}

TEST_P(BurstOfMessages, AHandlerThatLeavesGetsTheRestOfItsRunBeforeLeft) {
    BurstRoom room(GetParam());
    Member& sender = room.sender;
    room.on_own_message = [&](const Message& message) {
        EXPECT_FALSE(sender.left);
        if (message.data.view() != "1") return;
        (void)sender.group.await(sender.coordinator.leave_group(sender.group));  // queues Left
    };
    room.send(5);
    ASSERT_TRUE(room.await([&] { return sender.left; }));
    EXPECT_EQ(room.own, burst_events(0, 5));
}

TEST_P(BurstOfMessages, AHandlerThatCrashesIsTheLast) {
    BurstRoom room(GetParam());
    room.on_own_message = [&](const Message& message) {
        if (message.data.view() == "1") room.cluster.crash(room.sender.coordinator);
    };
    room.send(5);
    EXPECT_EQ(room.finish(), burst_events(0, 2));
}

TEST_P(BurstOfMessages, AFullEventQueueDropsOnlyTheExcessMessagesAndNoOutcome) {
    BurstRoom room(GetParam(), [](CoordinatorOptions& options) { options.mailbox_events = 16; });
    room.send(19);
    EXPECT_EQ(room.finish(), burst_events(0, 16) + "+16 +17 +18 -3 ");
    EXPECT_EQ(room.seen[2], burst_messages(0, 16) + "-3 ");
    // A run that fills the queue exactly gives all of its places back.
    for (const std::size_t first : {19U, 35U}) {
        room.own.clear();
        room.send(16);
        EXPECT_EQ(room.finish(), burst_events(first, first + 16));
    }
}

TEST_P(BurstOfMessages, UncommittedBytesRejectOnlyTheExcessRequests) {
    constexpr std::size_t count = 64;  // A follower forwards them in one frame.
    BurstRoom room(GetParam(),
                   [](CoordinatorOptions& options) { options.uncommitted_bytes = 64 << 10; });
    room.send(count, 900);
    room.finish();
    const std::size_t accepted = room[2].messages.size();
    ASSERT_GT(accepted, 55U);
    ASSERT_LT(accepted, count);
    ASSERT_EQ(room.own, burst_failures(accepted, count) + burst_events(0, accepted));
    for (std::size_t i = 0; i < count - accepted; ++i)
        EXPECT_EQ(room.outcomes[i].error->code, ErrorCode::would_block);
    room.send(1);
    room.finish();
    EXPECT_EQ(room.seen[2], burst_messages(0, accepted) + burst_messages(count, count + 1));
}

TEST_P(BurstOfMessages, EachDispatchedOutcomeFreesOnePlaceOfMailboxCommands) {
    BurstRoom room(GetParam(), [](CoordinatorOptions& options) { options.mailbox_commands = 8; });
    room.send(9);
    ASSERT_TRUE(room.requests[7] && !room.requests[8]);
    EXPECT_EQ(room.requests[8].error().code, ErrorCode::would_block);
    room.commit();
    room.sender.coordinator.dispatch(0s, 4);
    room.send(3);
    EXPECT_FALSE(room.requests[11]);
    EXPECT_EQ(room.finish(), burst_events(0, 8) + burst_events(9, 11));
}

TEST_P(BurstOfMessages, TheAgeOfEachMessageIncludesTheHandlersBeforeIt) {
    BurstRoom room(GetParam());
    room.on_own_message = [&](const Message&) {
        room.cluster.sleep(room.sender.coordinator, 100ms);
    };
    room.send(4);
    room.finish();
    ASSERT_EQ(room.sender.messages.size(), 4U);
    Duration waited{};
    for (const Message& message : room.sender.messages) {
        EXPECT_GE(message.age, waited - 5ms);
        EXPECT_LE(message.age, waited + 20ms);
        waited += 100ms;
    }
}

TEST(RetryInABurst, AppliesOnlyTheRetriedMessagesOfALostRun) {
    BurstRoom room(1);
    room.cluster.isolate(room[0].coordinator);
    room.send(5);
    room.expect_all_unknown();
    room.cluster.run_until_leader();
    Group& group = room.sender.group;
    for (const std::size_t i : {2U, 0U}) EXPECT_TRUE(group.await(group.retry(*room.requests[i])));
    room.finish();
    EXPECT_EQ(room.seen[2], "2 0 ");
}

TEST(RetryInABurst, ReportsTheIndexOfOneMessageOfACommittedRun) {
    BurstRoom room(0);
    room.cluster.partition_one_way({room[1].coordinator, room[2].coordinator},
                                   {room[0].coordinator});
    room.send(5);
    room.cluster.run_for(5ms);
    room.cluster.isolate(room[0].coordinator);
    room.expect_all_unknown();
    ASSERT_TRUE(room.await([&] { return room[2].messages.size() == 5; }));
    room.cluster.heal();
    room.cluster.run_for(3s);
    Group& group = room.sender.group;
    const Result<RequestDone> done = group.await(group.retry(*room.requests[3]));
    ASSERT_TRUE(done) << done.error().message;
    EXPECT_EQ(done->index, room[2].messages[3].index);
    room.finish();
    EXPECT_EQ(room.seen[2], burst_messages(0, 5));
}

TEST(BurstOfCommands, FromAFollowerGetsOneReplyEachAndTheLeadersTimestamps) {
    constexpr std::size_t count = 1000;  // several runs
    TableGroup plant(3);
    plant.start_replicas();
    plant.cluster.elect(plant.host(0));
    plant.cluster.run_for(1s);
    ASSERT_TRUE(plant.submit(0, "b 1").ok());
    plant.cluster.step_clock(plant.host(1), -1h);
    std::vector<RequestDone> outcomes;
    for (std::size_t i = 0; i < count; ++i) {
        ASSERT_TRUE(plant[1].replicated.submit(
            "a 1", [&](const RequestDone& done) { outcomes.push_back(done); }));
    }
    ASSERT_TRUE(plant.await([&] { return outcomes.size() == count; }));
    ASSERT_TRUE(plant.await_agreement());
    for (std::size_t member = 0; member < 3; ++member) {
        const std::vector<CommandInfo>& infos = plant[member].table.infos;
        ASSERT_EQ(infos.size(), count + 1);
        for (std::size_t i = 0; i < count; ++i) {
            ASSERT_EQ(outcomes[i].data.view(), std::to_string(i + 1));
            ASSERT_EQ(infos[i + 1].index, outcomes[i].index);
            ASSERT_TRUE(infos[i + 1].sender == plant.group(1).id());
            ASSERT_GE(infos[i + 1].timestamp_ns, infos[i].timestamp_ns);
        }
    }
}

TEST(BurstOfCommands, TheLimitOfStoredCommandsRejectsOnlyTheExcess) {
    constexpr std::size_t count = 100;
    TableGroup plant(1);
    plant.start_replicas();
    plant.cluster.run_for(1s);
    Replicated& replicated = plant[0].replicated;
    // Without a dispatch, no snapshot replaces these. With their headers of 40 bytes, they leave
    // 2 KiB of the limit of 64 MiB.
    for (int i = 0; i < 128; ++i) {
        ASSERT_TRUE(replicated.submit(std::string((512 << 10) - 40 - 16, 'b')));
        plant.cluster.sleep(plant.host(0), 1ms);
    }
    std::vector<RequestDone> outcomes;
    for (std::size_t i = 0; i < count; ++i) {
        ASSERT_TRUE(
            replicated.submit("a 1", [&](const RequestDone& done) { outcomes.push_back(done); }));
    }
    plant.cluster.sleep(plant.host(0), 10ms);
    ASSERT_TRUE(plant.await([&] { return outcomes.size() == count; }));
    const auto stored = static_cast<std::size_t>(plant[0].table.sum("a"));
    EXPECT_GT(stored, 0U);
    EXPECT_LT(stored, count);
    for (std::size_t i = 0; i < count; ++i) {
        if (i < stored) {
            EXPECT_EQ(outcomes[i].data.view(), std::to_string(i + 1));
        } else {
            EXPECT_TRUE(outcomes[i].error && outcomes[i].error->code == ErrorCode::would_block)
                << i;
        }
    }
}

}  // namespace
}  // namespace quorate::testing
