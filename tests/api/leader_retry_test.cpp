// The retry of a leader's request is never applied in a later term, and reports the truth.
#include "quorate/state_machine.h"
#include "room.h"

namespace quorate::testing {
namespace {

/// Records its commands, and replies with their number.
struct Journal final : StateMachine {
    std::string apply(std::string_view command, const CommandInfo&) override {
        text += std::string(command) + ';';
        return std::to_string(std::ranges::count(text, ';'));
    }
    std::string snapshot() const override { return text; }
    void restore(std::string_view snapshot) override { text = snapshot; }
    std::string text;
};

/// Member 0 leads at first. The parameter selects submit_as_leader() over send_ordered_as_leader().
struct LeaderRetry : ::testing::TestWithParam<bool> {
    LeaderRetry() {
        for (std::size_t i = 0; i < 3; ++i)
            replicas.emplace_back(room[i].group, "journal", journals[i]);
        room.cluster.elect(room[0].coordinator);
        room.cluster.run_for(1s);
    }
    RequestId write(std::size_t member, const std::string& text) {
        return *(GetParam() ? replicas[member].submit_as_leader(text, keep())
                            : room[member].group.send_ordered_as_leader(text, keep()));
    }
    void retry(RequestId request) { room[0].group.retry(request, keep()); }
    Completion keep() {
        done.reset();
        return [this](const RequestDone& outcome) { done = outcome; };
    }
    /// Runs until the last request has completed, and returns its error, or "ok".
    std::string outcome() {
        if (!room.await([&] { return done.has_value(); })) return "pending";
        return done->ok() ? "ok" : std::string(to_string(done->error->code));
    }
    std::string applied_at(std::size_t member) {
        std::string text = journals[member].text;
        for (const Message& message : room[member].messages) text += message.data.str() + ';';
        return text;
    }
    /// Makes a request of member 0 end as unknown_outcome while the others elect a successor.
    RequestId write_and_lose_leadership(bool reaches_followers) {
        const Cluster::Hosts followers{room[1].coordinator, room[2].coordinator};
        room.cluster.partition_one_way(followers, {room[0].coordinator});
        if (!reaches_followers) room.cluster.isolate(room[0].coordinator);
        const RequestId request = write(0, "old");
        room.cluster.run_for(5ms);
        room.cluster.isolate(room[0].coordinator);
        EXPECT_EQ(outcome(), "unknown_outcome");
        write(room[1].group.am_leader() ? 1 : 2, "new");
        EXPECT_EQ(outcome(), "ok");
        return request;
    }

    Room room{3};
    Journal journals[3];
    std::deque<Replicated> replicas;
    std::optional<RequestDone> done;
};
INSTANTIATE_TEST_SUITE_P(MessageAndCommand, LeaderRetry, ::testing::Bool());

TEST_P(LeaderRetry, IsRefusedIfTheMemberLeadsAgainInALaterTerm) {
    const RequestId request = write_and_lose_leadership(false);
    room.cluster.heal();
    room.cluster.run_for(3s);
    room.cluster.elect(room[0].coordinator);
    retry(request);
    EXPECT_EQ(outcome(), "not_leader");
    room.cluster.run_for(1s);
    EXPECT_EQ(applied_at(1), "new;");
}

TEST_P(LeaderRetry, StaysUnknownWhileTheFirstAttemptMayHaveCommitted) {
    retry(write_and_lose_leadership(true));
    EXPECT_EQ(outcome(), "unknown_outcome");
    EXPECT_EQ(applied_at(1), "old;new;");
}

TEST_P(LeaderRetry, WaitsForTheOutcomeOfTheFirstAttempt) {
    retry(write_and_lose_leadership(true));
    room.cluster.heal();
    EXPECT_EQ(outcome(), "ok");
    EXPECT_EQ(applied_at(1), "old;new;");
}

TEST_P(LeaderRetry, WaitsUntilTheFirstAttemptIsKnownToBeLost) {
    retry(write_and_lose_leadership(false));
    room.cluster.heal();
    EXPECT_EQ(outcome(), "not_leader");
    EXPECT_EQ(applied_at(1), "new;");
}

TEST_P(LeaderRetry, FindsTheFirstAttemptInASnapshot) {
    const RequestId request = write_and_lose_leadership(true);
    for (int i = 0; i < 200; ++i)
        ASSERT_TRUE(room[1].group.await(room[1].group.send_ordered(std::string(1 << 19, 'x'))));
    room.cluster.heal();
    room.cluster.run_for(5s);
    ASSERT_LT(room[0].messages.size(), 200U) << "it has caught up from the log";
    retry(request);
    EXPECT_EQ(outcome(), "ok");
}

}  // namespace
}  // namespace quorate::testing
