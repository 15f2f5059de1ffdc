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

TEST(SeenRequests, MergeConsecutiveRequestsUnlessOneWasRefused) {
    SeenRequests sessions;
    for (std::uint64_t i = 1; i <= 3; ++i) EXPECT_FALSE(sessions.apply(member(1), {i, 1}, 10 + i));
    EXPECT_EQ(sessions.all().at(member(1)).applied.size(), 1u);
    sessions.was_refused(member(1), 3);
    EXPECT_TRUE(sessions.apply_range(member(1), {4, 14}, 1));
    EXPECT_FALSE(sessions.apply(member(1), {5, 1}, 16));
    EXPECT_EQ(sessions.find(member(1), 2), 12u);
    EXPECT_EQ(sessions.find(member(1), 3), 13u | SeenRequests::refused);
    EXPECT_EQ(sessions.find(member(1), 4), 14u);
    EXPECT_EQ(sessions.find(member(1), 5), 16u);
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

TEST(SeenRequests, MarksOneRequestOfARangeAsRejected) {
    for (const std::uint64_t rejected : {5, 6, 8}) {
        SeenRequests sessions;
        ASSERT_FALSE(sessions.apply(member(1), {4, 1}, 10));
        ASSERT_TRUE(sessions.apply_range(member(1), {5, 20, 4}, 1));
        sessions.was_refused(member(1), rejected);
        for (std::uint64_t serial = 5; serial <= 8; ++serial) {
            EXPECT_EQ(sessions.find(member(1), serial),
                      (15 + serial) | (serial == rejected ? SeenRequests::refused : 0));
        }
    }
}

/// Returns runs of messages and commands, with gaps, duplicates, retries and a sender outside the
/// roster.
std::vector<base::PayloadList> draw_runs(base::Random& random) {
    std::vector<base::PayloadList> log;
    for (std::uint64_t serial = 1000; log.size() < 500;) {
        if (random.one_in(3)) serial = serial + random.below(9) - 5;
        if (random.one_in(100)) serial += SeenRequests::window;
        OrderedMessage first{
            member(1 + random.below(4)), serial, 0, {}, serial + 5 - random.below(40)};
        first.again = random.one_in(5);
        first.for_machine = random.one_in(2);
        const AddressedCommand command{random.one_in(4) ? "in valid" : "meter", "x"};
        std::string data(command.size(), '\0');
        command.write(data.data());
        const std::uint64_t count = 1 + random.below(20);
        RunEncoder encoder(first, count, count * ordered_size(data.size()));
        for (std::uint64_t i = 0; i < count; ++i, ++serial) encoder.add(data);
        const base::PayloadList run = std::move(encoder).finish();
        for (std::size_t from = 0; from < run.count(); from += log.back().count())
            log.push_back(run.part(from, 1 + random.below(run.count() - from)));
    }
    return log;
}

/// Returns one line for each message that `effects` report.
std::vector<std::string> outcomes_in(const Effects& effects) {
    std::vector<std::string> lines;
    const auto add = [&](const char* what, const auto request, const auto index,
                         std::size_t count) {
        for (std::size_t i = 0; i < count; ++i)
            lines.push_back(what + std::to_string(request + i) + "@" + std::to_string(index + i));
    };
    for (const Effect& effect : effects) {
        if (const auto* run = std::get_if<Ordered>(&effect)) {
            add("ordered ", run->message.request, run->index, run->tail.size() + 1);
        } else if (const auto* stored = std::get_if<CommandStored>(&effect)) {
            add(stored->error ? "rejected " : "stored ", stored->request, stored->index,
                stored->count);
        } else if (const auto* repeated = std::get_if<Repeated>(&effect)) {
            add(repeated->refused ? "rejected before " : "repeated ", repeated->request,
                repeated->index, 1);
        }
    }
    return lines;
}

TEST(Runs, HaveTheSameResultAsTheirEntriesWhereverTheyAreSplit) {
    base::Random random(7);
    const std::vector<base::PayloadList> log = draw_runs(random);
    StateMachine singly = GroupStory(3).machine;
    (void)singly.apply(98, encode(RaiseLevel{level_of_exactly_once}));
    (void)singly.apply(99, encode(ControlMachine{member(1), "meter", ControlMachine::Step::open}));
    StateMachine in_runs = singly;
    std::size_t following = 0;
    std::uint64_t index = 100;
    for (const base::PayloadList& run : log) {
        const RunTail tail(run);
        ASSERT_EQ(tail.size(), run.count() - 1);
        following += tail.size();
        const std::vector<std::string> outcomes =
            outcomes_in(in_runs.apply(index, run.at(0), tail));
        std::vector<std::string> expected;
        for (std::size_t i = 0; i < run.count(); ++i)
            std::ranges::copy(outcomes_in(singly.apply(index++, run.at(i))),
                              std::back_inserter(expected));
        ASSERT_EQ(outcomes, expected);
        ASSERT_EQ(in_runs.serialize(), singly.serialize());
        if (random.one_in(20)) in_runs = *StateMachine::restore(in_runs.serialize());
    }
    EXPECT_GT(following, log.size());
    EXPECT_GT(singly.user_machines().find("meter")->commands.end(), 0U);
}

}  // namespace
}  // namespace quorate::consensus
