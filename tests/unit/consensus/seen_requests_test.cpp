// SeenRequests deduplicates ordered messages, so that each is applied only once (Ongaro's Raft
// thesis, section 6.3).
#include "consensus/seen_requests.h"

#include <gtest/gtest.h>

#include "base/random.h"
#include "tests/unit/consensus/group_story.h"

namespace quorate::consensus {
namespace {

TEST(SeenRequests, ReturnTheOriginalIndexOfADuplicate) {
    SeenRequests sessions;
    EXPECT_FALSE(sessions.apply(member(1), {5, 5}, 100));
    EXPECT_FALSE(sessions.apply(member(1), {6, 5}, 101));
    EXPECT_EQ(sessions.apply(member(1), {5, 5}, 102), 100u);
    EXPECT_EQ(sessions.apply(member(1), {6, 5}, 103), 101u);
    EXPECT_FALSE(sessions.apply(member(2), {5, 5}, 104)) << "another member counts for itself";
}

TEST(SeenRequests, AcceptAnOutOfOrderRequestOnlyAsARetry) {
    SeenRequests sessions;
    EXPECT_FALSE(sessions.apply(member(1), {7, 5}, 100));
    EXPECT_EQ(sessions.apply(member(1), {5, 5}, 101), 0u) << "it went astray: out of turn";
    EXPECT_FALSE(sessions.apply(member(1), {5, 5, true}, 102)) << "asked for again";
    EXPECT_EQ(sessions.apply(member(1), {5, 5, true}, 103), 102u);
}

TEST(SeenRequests, DiscardRecordsOfCompletedRequestsButStillRejectTheirDuplicates) {
    SeenRequests sessions;
    for (std::uint64_t serial = 1; serial <= 1000; ++serial) {
        EXPECT_FALSE(sessions.apply(member(1), {serial, serial}, serial));
    }
    EXPECT_EQ(sessions.all().at(member(1)).applied.size(), 1u);
    EXPECT_EQ(sessions.apply(member(1), {999, 1}, 2000), 0u) << "settled stays settled";
}

TEST(SeenRequests, AreBoundedPerMemberAndInTheNumberOfMembers) {
    SeenRequests sessions;
    EXPECT_FALSE(sessions.apply(member(1), {1, 0}, 1));
    EXPECT_FALSE(sessions.apply(member(1), {~std::uint64_t{0} - 1, 0}, 2));
    EXPECT_LE(sessions.all().at(member(1)).applied.size(), SeenRequests::window);
    EXPECT_EQ(sessions.apply(member(1), {1, 0}, 3), 0u);
    for (std::uint64_t id = 2; id <= 20; ++id) (void)sessions.apply(member(id), {1, 0}, 10 + id);
    sessions.bound(3, [](MemberId) { return false; });
    EXPECT_EQ(sessions.all().size(), 3u);
    EXPECT_TRUE(sessions.all().contains(member(20))) << "those used last stay";
    sessions.bound(1, [](MemberId id) { return id == member(19); });
    EXPECT_TRUE(sessions.all().contains(member(19))) << "who is in goes on before who was";
}

TEST(StateMachineSeenRequests, ReportADuplicateMessageInsteadOfDeliveringIt) {
    GroupStory group(3);
    const OrderedMessage message{member(2), 77, 123, Payload("set point 0.8"), 77};
    ASSERT_EQ(group.apply(message).size(), 1u);
    const auto again = group.apply(message);
    ASSERT_EQ(again.size(), 1u);
    const auto& repeated = std::get<Repeated>(again.front());
    EXPECT_EQ(repeated.from, member(2));
    EXPECT_EQ(repeated.request, 77u);
    EXPECT_GT(repeated.index, 0u);
}

TEST(StateMachineSeenRequests, DetectADuplicateAfterAnEvictionOrASnapshotRestore) {
    GroupStory group(3);
    const OrderedMessage message{member(2), 77, 123, Payload("once"), 77};
    ASSERT_EQ(group.apply(message).size(), 1u);
    group.leave(2, Departure::lost);
    group.join(2);
    EXPECT_TRUE(std::holds_alternative<Repeated>(group.apply(message).front()));
    Result<StateMachine> restored = StateMachine::restore(group.machine.serialize());
    ASSERT_TRUE(restored);
    group.machine = std::move(*restored);
    EXPECT_TRUE(std::holds_alternative<Repeated>(group.apply(message).front()));
}

TEST(SeenRequests, FindEachRequestOfARangeAndAcceptARetryInAGap) {
    SeenRequests sessions;
    EXPECT_FALSE(sessions.apply(member(1), {1, 1}, 10));
    ASSERT_TRUE(sessions.apply_range(member(1), {5, 20, 4}, 1));
    EXPECT_FALSE(sessions.apply_range(member(1), {8, 30, 2}, 1));
    EXPECT_EQ(sessions.apply(member(1), {3, 1}, 31), 0U);
    EXPECT_FALSE(sessions.apply(member(1), {3, 1, true}, 32));
    sessions.was_refused(member(1), 3);
    EXPECT_EQ(sessions.apply(member(1), {3, 1, true}, 33), 32 | SeenRequests::refused);
    EXPECT_EQ(sessions.apply(member(1), {7, 6}, 34), 22U);
    EXPECT_EQ(sessions.apply(member(1), {5, 1}, 35), 0U);
}

/// Returns mostly consecutive messages, with gaps, duplicates, retries and a sender outside the
/// roster.
std::vector<Payload> draw_messages(base::Random& random) {
    std::vector<Payload> log;
    std::uint64_t sender = 1;
    for (std::uint64_t serial = 1000; log.size() < 2000; ++serial) {
        if (random.one_in(15)) sender = 1 + random.below(4);
        if (random.one_in(10)) serial = serial + random.below(9) - 5;
        if (random.one_in(1000)) serial += SeenRequests::window;
        OrderedMessage message{member(sender), serial, 0, Payload("x"),
                               serial + 1 - random.below(40)};
        message.again = random.one_in(5);
        log.push_back(encode(message));
    }
    return log;
}

TEST(OrderedRuns, HaveTheSameResultAsTheirEntries) {
    base::Random random(7);
    const std::vector<Payload> log = draw_messages(random);
    StateMachine singly = GroupStory(3).machine;
    StateMachine in_runs = singly;
    std::size_t accepted = 0;
    for (std::size_t next = 0; next < log.size();) {
        OrderedRun run;
        std::size_t end = next;
        while (end < log.size() && (end == next || !random.one_in(8)) &&
               run.extend(100 + end, log[end]))
            ++end;
        const bool is_applied = in_runs.apply_run(run);
        for (; next < end; ++next) {
            const Effects effects = singly.apply(100 + next, log[next]);
            if (is_applied) {
                ASSERT_TRUE(std::holds_alternative<Ordered>(effects.at(0)));
                ++accepted;
            } else {
                (void)in_runs.apply(100 + next, log[next]);
            }
        }
        ASSERT_EQ(in_runs.serialize(), singly.serialize());
        if (random.one_in(20)) in_runs = *StateMachine::restore(in_runs.serialize());
    }
    EXPECT_GT(accepted, log.size() / 3);
}

}  // namespace
}  // namespace quorate::consensus
