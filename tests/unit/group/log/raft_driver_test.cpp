// RaftDriver processes Raft's output in order, within a budget for each loop iteration.
#include "group/log/raft_driver.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using consensus::member;
using namespace std::chrono_literals;

struct Replicating : AmongOthers {
    explicit Replicating(std::uint32_t learners = 0) : AmongOthers(3) {
        enter(1, learners);
        watch.entered();
        replica.emplace(
            services, proposer, syncs,
            RaftDriver::Steps{
                .before_output = [] {},
                .before_sending = [this] { steps.emplace_back("before"); },
                .send =
                    [this](const std::vector<raft::Outgoing>& messages) {
                        steps.emplace_back("send");
                        for (const raft::Outgoing& outgoing : messages) {
                            const auto* append = std::get_if<raft::Append>(&outgoing.message);
                            if (append != nullptr) entries_sent += append->entries.size();
                            const bool state =
                                std::holds_alternative<raft::InstallSnapshot>(outgoing.message);
                            states_sent += state ? 1 : 0;
                        }
                    },
                .take_effect =
                    [this](const consensus::Effect& effect) {
                        const auto* ordered = std::get_if<consensus::Ordered>(&effect);
                        if (ordered == nullptr) return;
                        heard.push_back(ordered->message.data.str());
                        for (consensus::RunTail tail = ordered->tail; !tail.empty();)
                            heard.emplace_back(tail.pop_front());
                    },
                .take_state = [](const raft::Snapshot&) { FAIL() << "none was given"; }});
    }
    void say(const std::string& text) {
        const consensus::OrderedMessage message{member(1), ++said, 0, Payload(text), 1};
        ASSERT_TRUE(known.raft->propose(context.time, consensus::encode(message),
                                        raft::EntryKind::application));
    }

    std::uint64_t said = 0;
    std::vector<std::string> steps;
    std::vector<std::string> heard;
    std::size_t entries_sent = 0;
    std::size_t states_sent = 0;
    Proposer proposer{services, watch};
    Syncs syncs{services};
    std::optional<RaftDriver> replica;
};

TEST(RaftDriver, FreesCompactedEntriesGradually) {
    constexpr std::size_t count = 5000;
    Replicating here;
    here.context.options.compaction.after_entries = count;
    here.context.options.compaction.keep_entries = 0;
    here.context.options.compaction.keep_entries_needed = 0;
    const raft::Log& log = here.known.raft->log();
    std::vector<std::weak_ptr<const void>> entries;
    while (log.snapshot()->index == 0) {
        here.say("entry");
        entries.push_back(log.find(log.last_index())->data.owner());
        here.replica->begin_turn();
        here.replica->process_output();
    }
    const auto live = [&] {
        return std::count_if(entries.begin(), entries.end(),
                             [](const auto& entry) { return !entry.expired(); });
    };
    // A busy member frees about one entry for each that it applies.
    for (int i = 0; i < 200; ++i) {
        here.say("entry");
        here.replica->begin_turn();
        here.replica->process_output();
    }
    EXPECT_LT(live(), count - 100);
    EXPECT_GT(live(), count - 300);
    here.context.time.pass(10ms);
    here.replica->process_output();
    EXPECT_GT(live(), count / 2);
    for (int iteration = 0; iteration < 20; ++iteration) here.replica->process_output();
    EXPECT_EQ(live(), 0);
}

TEST(RaftDriver, LimitsAppliedEntriesPerIteration) {
    Replicating here;
    here.context.options.applied_a_turn = 1;
    here.say("one");
    here.say("two");
    here.replica->begin_turn();
    here.replica->process_output();
    EXPECT_EQ(here.heard, std::vector<std::string>{"one"});
    EXPECT_TRUE(here.replica->has_more());
    here.replica->begin_turn();
    here.replica->process_output();
    EXPECT_EQ(here.heard, (std::vector<std::string>{"one", "two"}));
    EXPECT_FALSE(here.replica->has_more());
    EXPECT_EQ(here.replica->applied_index(), here.known.raft->log().last_index());
    EXPECT_EQ(here.replica->applied_term(), here.known.term());
}

TEST(RaftDriver, LimitsSentEntriesPerIteration) {
    Replicating here(1);
    here.context.options.sent_a_turn = 1;
    const std::string long_one(raft::Options{}.max_append_bytes, 'x');
    here.say(long_one);
    here.say(long_one);
    here.replica->begin_turn();
    here.replica->process_output();
    EXPECT_EQ(here.entries_sent, 1u);
    EXPECT_TRUE(here.replica->has_more());
    here.replica->begin_turn();
    here.replica->process_output();
    EXPECT_EQ(here.entries_sent, 2u);
    here.replica->begin_turn();
    here.replica->process_output();
    EXPECT_EQ(here.entries_sent, 2u);
    EXPECT_FALSE(here.replica->has_more());
}

TEST(RaftDriver, CountsSnapshotsAgainstTheSendBudget) {
    Replicating here(1);
    here.replica->begin_turn();
    here.replica->process_output();
    EXPECT_FALSE(here.replica->has_more());
    here.context.options.sent_a_turn = 1;
    here.replica->begin_turn();
    raft::AppendReply lacks_all;
    lacks_all.term = here.known.term();
    lacks_all.needs_snapshot = true;
    lacks_all.sent = here.context.time.elapsed;
    here.known.raft->receive(here.context.time, member(2), lacks_all);
    here.replica->process_output();
    EXPECT_EQ(here.states_sent, 1u);
    EXPECT_TRUE(here.replica->has_more()) << "whatever else there is waits for the next turn";
}

TEST(RaftDriver, CallsTheBeforeSendingHookFirst) {
    Replicating here;
    here.say("one");
    here.replica->process_output();
    ASSERT_GE(here.steps.size(), 2u);
    EXPECT_EQ(here.steps[0], "before");
    EXPECT_EQ(here.steps[1], "send");
}

TEST(RaftDriver, CompactsTheLogAfterEnoughAppliedEntries) {
    Replicating here;
    here.context.options.compaction.after_entries = 2;
    here.context.options.compaction.keep_entries = 1;
    here.context.options.compaction.keep_entries_needed = 1;
    for (int i = 0; i < 5; ++i) {
        here.say("more");
        here.replica->begin_turn();
        here.replica->process_output();
    }
    EXPECT_GT(here.known.raft->log().first_index(), 2u);
}

/// A volatile leader that trims its log once it has applied 4 KiB for each member.
struct Trimming : Replicating {
    explicit Trimming(std::uint32_t learners = 2) : Replicating(learners) {
        context.options.compaction.trim_after_bytes = 0;
    }
    /// Commits a message of `bytes`, and returns the log's first index after that.
    raft::Index first_index_after(std::size_t bytes) {
        say(std::string(bytes, 'x'));
        apply();
        return known.raft->log().first_index();
    }
    void apply() {
        const raft::Index last = known.raft->log().last_index();
        for (const std::uint32_t learner : {2, 3}) {
            const raft::AppendReply reply{.term = known.term(),
                                          .accepted = true,
                                          .match = learner == 2 ? std::min(last, lags_at) : last,
                                          .sent = context.time.elapsed};
            known.raft->receive(context.time, member(learner), reply);
        }
        replica->begin_turn();
        replica->process_output();
        ASSERT_EQ(replica->applied_index(), known.raft->log().last_index());
    }
    static constexpr std::size_t enough_bytes = 13'000;
    raft::Index lags_at = ~raft::Index{0};  ///< the last index that member 2 acknowledges
};

TEST(RaftDriver, TrimsTheLogOfACompleteVolatileGroupAfterEnoughBytes) {
    Trimming here;
    EXPECT_EQ(here.first_index_after(11'000), 1U);
    EXPECT_EQ(here.first_index_after(2'000), 4U);
    EXPECT_EQ(here.first_index_after(2'000), 4U);
}

TEST(RaftDriver, DoesNotTrimInADurableOrIncompleteGroup) {
    Trimming durable;
    durable.context.options.spec.durable = true;
    EXPECT_EQ(durable.first_index_after(Trimming::enough_bytes), 1U);
    Trimming incomplete;
    incomplete.context.options.spec.size = 4;
    EXPECT_EQ(incomplete.first_index_after(Trimming::enough_bytes), 1U);
    Trimming joining(1);
    EXPECT_EQ(joining.first_index_after(Trimming::enough_bytes), 1U)
        << "member 3 is in the roster, but not yet in the configuration";
}

TEST(RaftDriver, TrimsOnlyWhatEveryMemberHoldsAndOnlyIfThatIsMostOfTheLog) {
    Trimming here;
    here.lags_at = 0;
    EXPECT_EQ(here.first_index_after(Trimming::enough_bytes), 1U);
    here.lags_at = 1;
    EXPECT_EQ(here.first_index_after(1), 1U);
    here.lags_at = 3;
    EXPECT_EQ(here.first_index_after(1), 4U);
    EXPECT_EQ(here.known.raft->log().last_index(), 4U);
}

TEST(RaftDriver, DoesNotTrimALogThatAnEvictedMemberMayNeed) {
    for (const Departure reason : {Departure::left, Departure::lost}) {
        Trimming here;
        here.context.options.spec.size = 2;  // The group is complete without member 3.
        ASSERT_TRUE(here.known.raft->propose(
            here.context.time, consensus::encode(consensus::Leave{member(3), reason})));
        here.apply();
        EXPECT_EQ(here.first_index_after(Trimming::enough_bytes),
                  reason == Departure::left ? 4U : 1U);
    }
}

}  // namespace
}  // namespace quorate::group
