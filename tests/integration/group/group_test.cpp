// Three components in a group: what they send, ask and hear.
#include <gtest/gtest.h>

#include <poll.h>

#include <thread>

#include "members.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

TEST(Group, three_members_agree_on_a_leader) {
    Room room(3);
    EXPECT_TRUE(room.await([&] { return room.leader().group.am_leader(); }));
    EXPECT_FALSE(room.follower().group.am_leader());
    for (Member* member : room.pointers()) {
        EXPECT_TRUE(room.await([&] { return member->group.has_quorum(); }));
        EXPECT_EQ(member->group.size(), 3u);
        EXPECT_EQ(member->group.leader(), room.leader().group.id());
    }
    const GroupStatus status = room.leader().group.status();
    EXPECT_EQ(status.state, State::leader);
    EXPECT_TRUE(status.lease);
    EXPECT_GT(status.term, 0u);
}

TEST(Group, messages_reach_whom_they_are_for) {
    Room room(3);
    Member& follower = room.follower();
    Member& leader = room.leader();
    ASSERT_TRUE(follower.group.send("to all"));
    ASSERT_TRUE(follower.group.send_to_leader("to the leader"));
    ASSERT_TRUE(follower.group.send_to_member(leader.group.id(), "to one"));
    ASSERT_TRUE(room.await([&] {
        return leader.messages.size() == 1 && follower.messages.size() == 1 &&
               leader.to_leader.size() == 1 && leader.direct.size() == 1;
    }));
    EXPECT_EQ(leader.messages[0].data.str(), "to all");
    EXPECT_EQ(leader.messages[0].from, follower.group.id());
    EXPECT_GT(leader.messages[0].sent_ns, 0);
    EXPECT_GE(leader.messages[0].received_ns, leader.messages[0].sent_ns);
    EXPECT_EQ(leader.to_leader[0].data.str(), "to the leader");
    EXPECT_EQ(leader.direct[0].data.str(), "to one");
    EXPECT_FALSE(leader.direct[0].from_leader);

    ASSERT_TRUE(leader.group.reply("answer"));
    ASSERT_TRUE(room.await([&] { return follower.direct.size() == 1; }));
    EXPECT_EQ(follower.direct[0].data.str(), "answer");
    EXPECT_TRUE(follower.direct[0].from_leader);
    EXPECT_EQ(follower.direct[0].term, leader.group.status().term);
}

TEST(Group, ordered_messages_come_to_all_in_one_order) {
    Room room(3);
    constexpr std::size_t each = 50;
    std::size_t committed = 0;
    // Asked again where leadership was lost under it, as on a machine with too much to do.
    const std::function<void(Member&, std::string)> propose = [&](Member& member,
                                                                  const std::string& text) {
        ASSERT_TRUE(member.group.send_ordered(text, [&, text](const RequestDone& done) {
            done.ok() ? void(++committed) : propose(member, text);
        }));
    };
    for (std::size_t i = 0; i < each; ++i) {
        for (Member* member : room.pointers()) propose(*member, "m" + std::to_string(i));
    }
    const auto count = [&](std::size_t member) { return room[member].messages.size(); };
    ASSERT_TRUE(room.await([&] {
        return committed == 3 * each && count(0) == count(1) && count(1) == count(2);
    })) << committed
        << " committed; " << count(0) << ", " << count(1) << " and " << count(2) << " came";
    EXPECT_GE(count(0), 3 * each);
    for (std::size_t i = 0; i < count(0); ++i) {
        for (std::size_t m = 1; m < 3; ++m) {
            EXPECT_EQ(room[m].messages[i].index, room[0].messages[i].index);
            EXPECT_EQ(room[m].messages[i].from, room[0].messages[i].from);
            EXPECT_EQ(room[m].messages[i].data, room[0].messages[i].data);
        }
    }
}

TEST(Group, a_vote_ends_as_soon_as_a_majority_said_yes) {
    Room room(3);
    Member& requester = room.follower();
    std::optional<RequestDone> opened;
    ASSERT_TRUE(requester.group.request_vote("open breaker 7", {.timeout = 10s},
                                             [&](const RequestDone& done) { opened = done; }));
    ASSERT_TRUE(room.await([&] {
        return opened && room[0].asked.size() == 1 && room[1].asked.size() == 1 &&
               room[2].asked.size() == 1;
    }));
    ASSERT_TRUE(opened->ok());
    EXPECT_EQ(room[0].asked[0].poll, opened->poll);
    EXPECT_EQ(room[0].asked[0].topic, "open breaker 7");
    EXPECT_TRUE(room[0].group.send_vote(opened->poll, true));
    EXPECT_TRUE(room[1].group.send_vote(opened->poll, true));
    ASSERT_TRUE(room.await([&] {
        return room[0].results.size() == 1 && room[1].results.size() == 1 &&
               room[2].results.size() == 1;
    }));
    for (Member* member : room.pointers()) {
        EXPECT_TRUE(member->results[0].yes());
        EXPECT_EQ(member->results[0].electorate, 3u);
        EXPECT_EQ(member->results[0].index, room[0].results[0].index);
    }
    // To vote once more is no different from before.
    Group& voter = room[0].group;
    EXPECT_TRUE(voter.await(voter.send_vote(opened->poll, true)));
    EXPECT_EQ(voter.await(voter.send_vote(opened->poll, false)).error().code,
              ErrorCode::already_voted);
    Group& silent = room[2].group;
    EXPECT_EQ(silent.await(silent.send_vote(opened->poll, true)).error().code, ErrorCode::too_late);
}

TEST(Group, leadership_is_handed_on_when_asked) {
    Room room(3);
    Member& heir = room.follower();
    const MemberId id = heir.group.id();
    std::vector<ElectionTrigger> triggers;
    heir.group.on_leader_elected([&](const LeaderElected& e) {
        heir.leader = e.leader;
        if (e.leader == id) triggers.push_back(e.trigger);
    });
    auto done = room.leader().group.await(room.leader().group.transfer_leadership(id));
    ASSERT_TRUE(done) << done.error().message;
    EXPECT_TRUE(room.await([&] { return !triggers.empty() && heir.group.am_leader(); }));
    EXPECT_EQ(triggers.at(0), ElectionTrigger::transfer);
    auto refused = room.follower().group.await(room.follower().group.transfer_leadership(id));
    EXPECT_FALSE(refused);
}

/// Whoever reads both guards what it does by them.
TEST(Group, a_lease_is_never_shown_with_the_fencing_token_of_another) {
    Room room(3);
    std::atomic<bool> ends = false;
    std::atomic<int> leases = 0;
    std::atomic<int> wrong = 0;
    std::vector<std::thread> readers;
    for (Member* member : room.pointers()) {
        readers.emplace_back([&, member] {
            while (!ends) {
                const GroupStatus status = member->group.status();
                if (!status.lease) continue;
                ++leases;
                if (status.state != State::leader || status.leader != status.id) ++wrong;
            }
        });
    }
    for (int handed_on = 0; handed_on < 20; ++handed_on) {
        Member& heir = room.follower();
        const MemberId id = heir.group.id();
        Group& leader = room.leader().group;
        (void)leader.await(leader.transfer_leadership(id));
        EXPECT_TRUE(room.await([&] {
            const std::vector<Member*> all = room.pointers();
            return std::any_of(all.begin(), all.end(),
                               [](Member* one) { return one->group.am_leader(); });
        }));
        EXPECT_TRUE(room.await([&] {
            return room[0].leader && room[0].leader == room[1].leader &&
                   room[1].leader == room[2].leader;
        }));
    }
    EXPECT_TRUE(room.await([&] { return leases > 0; })) << "the readers have had their turn";
    ends = true;
    for (std::thread& reader : readers) reader.join();
    EXPECT_EQ(wrong, 0);
}

TEST(Group, the_leader_leaves_and_another_takes_over) {
    Room room(3);
    Member& leader = room.leader();
    const MemberId old = leader.group.id();
    EXPECT_TRUE(leader.coordinator.leave_group(leader.group));
    ASSERT_TRUE(room.await([&] { return leader.left; }));
    for (Member* member : room.pointers()) {
        if (member == &leader) continue;
        EXPECT_TRUE(room.await(
            [&] { return member->leader && member->leader != old && member->group.size() == 2; }));
    }
}

TEST(Group, await_takes_its_outcome_and_leaves_the_rest_to_dispatch) {
    Room room(3);
    Member& member = room.follower();
    int told = 0;
    member.group.on_request_done([&](const RequestDone&) { ++told; });
    auto done = member.group.await(member.group.send_ordered("first"));
    ASSERT_TRUE(done) << done.error().message;
    EXPECT_GT(done->index, 0u);
    EXPECT_EQ(told, 0);
    EXPECT_TRUE(room.await([&] { return member.messages.size() == 1; }));
    EXPECT_EQ(told, 0) << "an awaited outcome is no event";
    EXPECT_EQ(member.group.await(Request(done->request)).error().code, ErrorCode::bad_argument);
    const Request too_large = member.group.send_ordered(std::string(2 << 20, 'x'));
    EXPECT_EQ(member.group.await(too_large).error().code, ErrorCode::too_large);
}

TEST(Group, descriptor_stays_readable_while_await_left_events_behind) {
    Room room(3);
    Member& member = room.follower();
    while (member.coordinator.dispatch() > 0) {
    }
    ASSERT_TRUE(member.group.await(member.group.send_ordered("first")));
    ASSERT_TRUE(member.group.await(member.group.send_ordered("second")));
    // "first" came before the outcome of "second", was set aside, and no more needs to come.
    pollfd fd{member.group.descriptor(), POLLIN, 0};
    EXPECT_GT(poll(&fd, 1, 0), 0);
    member.coordinator.dispatch();
    EXPECT_FALSE(member.messages.empty());
}

TEST(Group, handlers_run_in_dispatch_alone_and_never_nested) {
    Room room(3);
    Member& member = room.follower();
    const auto thread = std::this_thread::get_id();
    int depth = 0;
    int deepest = 0;
    int handled = 0;
    member.group.on_message([&](const Message& message) {
        deepest = std::max(deepest, ++depth);
        EXPECT_EQ(std::this_thread::get_id(), thread);
        EXPECT_EQ(member.coordinator.dispatch(1s), 0u);
        if (++handled < 20) member.group.send(message.data);
        --depth;
    });
    member.group.send("again");
    ASSERT_TRUE(room.await([&] { return handled == 20; }));
    EXPECT_EQ(deepest, 1);
}

TEST(Group, requests_beyond_the_bound_would_block_and_none_is_lost) {
    Coordinator coordinator{{.component = "hasty", .beacon = "", .mailbox_commands = 32}};
    Group& group = coordinator.join_group("room", "A", spec_of(1));
    bool joined = false;
    bool leads = false;
    group.on_joined([&](const Joined&) { joined = true; });
    group.on_leader_elected([&](const LeaderElected&) { leads = true; });
    while (!joined || !leads) ASSERT_GT(coordinator.dispatch(10s), 0u);
    int accepted = 0;
    int answered = 0;
    for (int i = 0; i < 100; ++i) {
        const Request asked = group.send_ordered("x", [&](const RequestDone& done) {
            EXPECT_TRUE(done.ok());
            ++answered;
        });
        accepted += asked.ok() ? 1 : 0;
        EXPECT_TRUE(asked.ok() || asked.error().code == ErrorCode::would_block);
    }
    EXPECT_EQ(accepted, 32);
    while (answered < accepted) ASSERT_GT(coordinator.dispatch(10s), 0u);
    EXPECT_TRUE(group.send_ordered("room again"));
}

TEST(Group, events_that_are_not_taken_are_counted) {
    Coordinator coordinator{{.component = "deaf", .beacon = "", .mailbox_events = 16}};
    Group& group = coordinator.join_group("room", "A", spec_of(1));
    while (!group.am_leader()) std::this_thread::yield();
    std::uint64_t lost = 0;
    std::uint64_t heard = 0;
    int answered = 0;
    group.on_events_lost([&](const EventsLost& e) { lost += e.count; });
    group.on_message([&](const Message&) { ++heard; });
    constexpr int sent = 100;
    std::vector<Request> asked;
    for (int i = 0; i < sent; ++i) {
        asked.push_back(group.send_ordered("x", [&](const RequestDone&) { ++answered; }));
    }
    while (group.status().commit_index < sent) std::this_thread::yield();
    // More comes now that there is room, and with it the count.
    while (heard + lost < sent || answered < sent) {
        ASSERT_GT(coordinator.dispatch(10s), 0u) << heard << " heard, " << lost << " lost";
    }
    EXPECT_GT(lost, 0u);
    EXPECT_GT(heard, 0u);
    EXPECT_EQ(answered, sent) << "outcomes are never lost";
}

TEST(Group, outcomes_and_the_count_of_lost_events_come_though_nothing_was_taken) {
    Coordinator coordinator{{.component = "deaf", .beacon = "", .mailbox_events = 64}};
    Group& group = coordinator.join_group("room", "A", spec_of(1));
    std::uint64_t lost = 0;
    std::uint64_t heard = 0;
    bool left = false;
    group.on_events_lost([&](const EventsLost& e) { lost += e.count; });
    group.on_message([&](const Message&) { ++heard; });
    group.on_left([&](const Left&) { left = true; });
    const auto joined = [&] { return group.status().state == State::leader; };
    while (!joined()) std::this_thread::yield();
    constexpr int sent = 200;
    for (int i = 0; i < sent; ++i) ASSERT_TRUE(group.send("x"));
    const auto done = group.await(group.send_ordered("y"));
    EXPECT_TRUE(done) << "the mailbox is full, and this is no event: " << done.error().message;
    ASSERT_TRUE(coordinator.leave_group(group));
    while (!left) ASSERT_GT(coordinator.dispatch(10s), 0u);
    // Or more were lost: the news of the group itself, and that it was left.
    EXPECT_GE(heard + lost, sent + 1u) << heard << " heard, " << lost << " lost";
}

TEST(Group, events_can_be_pulled_instead) {
    Coordinator coordinator{{.component = "puller", .beacon = ""}};
    Group& group = coordinator.join_group("room", "A", spec_of(1));
    group.pull_events();
    bool wrongly_run = false;
    group.on_joined([&](const Joined&) { wrongly_run = true; });
    std::vector<std::string> heard;
    bool told = false;
    bool asked = false;
    while (heard.empty()) {
        EXPECT_EQ(coordinator.dispatch(10s), 0u) << "it wakes for pulled events and leaves them";
        while (auto event = group.next_event()) {
            if (std::holds_alternative<LeaderElected>(*event) && !asked) {
                asked = true;
                group.send_ordered("x", [&](const RequestDone& done) { told = done.ok(); });
            }
            if (const auto* message = std::get_if<Message>(&*event)) {
                heard.push_back(message->data.str());
            }
        }
    }
    while (!told) {
        coordinator.dispatch(10s);
        while (group.next_event()) {
        }
    }
    EXPECT_EQ(heard, std::vector<std::string>{"x"});
    EXPECT_FALSE(wrongly_run);
}

TEST(Group, requests_may_come_from_any_thread) {
    Room room(3);
    Member& member = room.follower();
    constexpr int threads = 4;
    constexpr int each = 200;
    std::atomic<int> accepted{0};
    std::vector<std::thread> senders;
    for (int t = 0; t < threads; ++t) {
        senders.emplace_back([&] {
            for (int i = 0; i < each; ++i) {
                if (member.group.send("x")) ++accepted;
                (void)member.group.am_leader();
                (void)member.group.status();
            }
        });
    }
    for (auto& sender : senders) sender.join();
    EXPECT_EQ(accepted, threads * each);
    EXPECT_TRUE(room.await([&] { return member.messages.size() == threads * each; }));
}

TEST(Group, a_busy_component_costs_the_group_nothing) {
    Room room(3);
    Member& leader = room.leader();
    Member& other = room.follower();
    const std::uint64_t term = leader.group.status().term;
    // The leader's component does not dispatch for several election timeouts, while messages
    // arrive.
    const auto until = std::chrono::steady_clock::now() + 2s;
    std::vector<Member*> others;
    for (Member* member : room.pointers()) {
        if (member != &leader) others.push_back(member);
    }
    while (std::chrono::steady_clock::now() < until) {
        other.group.send("while you were busy");
        for (Member* member : others) member->coordinator.dispatch(2ms);
    }
    EXPECT_TRUE(leader.group.am_leader());
    EXPECT_EQ(leader.group.status().term, term);
}

}  // namespace
}  // namespace quorate::testing
