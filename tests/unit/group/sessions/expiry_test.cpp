// The leader proposes the removal of expired nodes and emptied containers.
#include "group/sessions/expiry.h"

#include <gtest/gtest.h>

#include <variant>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

using namespace std::chrono_literals;

/// Runs member 1 as the leader, and records the paths that it proposes to remove.
struct Leading : AmongOthers {
    Leading() : AmongOthers(3) { enter(); }

    void change(registry::Part part) {
        ++index;
        known.machine->apply(
            index,
            consensus::encode(consensus::ChangeRegistry{
                .from = consensus::member(1), .request = index, .parts = {std::move(part)}}));
    }
    void make_note() {
        change(registry::Create{
            .path = "/note", .lifetime = registry::Lifetime::expiring, .expires_after_ms = 100});
        run(expiry, Timer::node_expiry);
    }
    void make_many(const std::string& prefix, std::size_t count, std::uint64_t life_ms) {
        for (std::size_t i = 0; i < count; ++i) {
            change(registry::Create{.path = prefix + std::to_string(i),
                                    .lifetime = registry::Lifetime::expiring,
                                    .expires_after_ms = life_ms});
        }
    }
    /// Advances the clock by `time`, and returns the paths proposed for removal.
    std::vector<std::string> ended_after(Nanos time) {
        pass(time);
        ended.clear();
        run(expiry, Timer::node_expiry);
        return ended;
    }

    using Paths = std::vector<std::string>;
    std::uint64_t index = 0;
    Paths ended;
    Expiry expiry{services, [this](const consensus::Command& command) {
                      ended.push_back(std::get<consensus::Expire>(command).path);
                  }};
};

TEST(Expiry, RemovesANodeWhenItsTtlHasElapsedDespiteClockDrift) {
    Leading here;
    here.make_note();
    EXPECT_EQ(here.ended_after(101ms), Leading::Paths{});
    EXPECT_EQ(here.ended_after(1ms), Leading::Paths{"/note"});
    const Nanos heartbeat = here.context.timing().heartbeat;
    EXPECT_EQ(here.ended_after(heartbeat), Leading::Paths{"/note"}) << "until it is gone";
    here.change(registry::Remove{"/note"});
    EXPECT_EQ(here.ended_after(heartbeat), Leading::Paths{});
    EXPECT_EQ(here.context.timers.at(Timer::node_expiry), base::never);
}

TEST(Expiry, RestartsTheTtlAfterEachChange) {
    Leading here;
    here.make_note();
    EXPECT_EQ(here.ended_after(99ms), Leading::Paths{});
    here.change(registry::Set{"/note", Payload("again")});
    EXPECT_EQ(here.ended_after(1ms), Leading::Paths{});
    EXPECT_EQ(here.ended_after(99ms), Leading::Paths{});
    here.change(registry::Create{.path = "/note/below"});
    EXPECT_EQ(here.ended_after(1s), Leading::Paths{}) << "it has a child";
    here.change(registry::Remove{"/note/below"});
    EXPECT_EQ(here.ended_after(1ms), Leading::Paths{});
    EXPECT_EQ(here.ended_after(102ms), Leading::Paths{"/note"});
}

TEST(Expiry, DoesNotCountTimeInSuspend) {
    Leading here;
    here.make_note();
    here.context.time.elapsed += 1h;  // the machine was suspended
    EXPECT_EQ(here.ended_after(99ms), Leading::Paths{});
}

TEST(Expiry, RestartsTheTtlAfterALeaderChange) {
    Leading here;
    here.make_note();
    EXPECT_EQ(here.ended_after(99ms), Leading::Paths{});
    std::unique_ptr<Raft> raft =
        std::exchange(here.known.raft, nullptr);  // this member stops leading
    EXPECT_EQ(here.ended_after(50ms), Leading::Paths{});
    here.known.raft = std::move(raft);
    EXPECT_EQ(here.ended_after(50ms), Leading::Paths{});
    EXPECT_EQ(here.ended_after(102ms), Leading::Paths{"/note"});
}

TEST(Expiry, RemovesAContainerOnceItsLastChildIsRemoved) {
    Leading here;
    here.change(registry::Create{.path = "/jobs", .lifetime = registry::Lifetime::container});
    EXPECT_EQ(here.ended_after(1h), Leading::Paths{}) << "it never had one";
    here.change(registry::Create{.path = "/jobs/one"});
    EXPECT_EQ(here.ended_after(1h), Leading::Paths{});
    here.change(registry::Remove{"/jobs/one"});
    EXPECT_EQ(here.ended_after(0ms), Leading::Paths{"/jobs"});
}

TEST(Expiry, KeepsAnEmptyContainerForTheGracePeriod) {
    Leading here;
    here.context.options.member.container_grace = 60s;
    here.change(registry::Create{.path = "/jobs", .lifetime = registry::Lifetime::container});
    for (const char* job : {"/jobs/one", "/jobs/two"}) {
        here.change(registry::Create{.path = job});
        here.change(registry::Remove{job});
        EXPECT_EQ(here.ended_after(0s), Leading::Paths{}) << "it was used just now";
        EXPECT_EQ(here.ended_after(59s), Leading::Paths{});
    }
    EXPECT_EQ(here.ended_after(1s), Leading::Paths{"/jobs"});
}

TEST(Expiry, RemovesAContainerWhoseCounterWasCopiedFromAnotherEnsemble) {
    Leading here;
    here.change(registry::Create{.path = "/jobs", .lifetime = registry::Lifetime::container});
    EXPECT_EQ(here.ended_after(1h), Leading::Paths{});
    here.change(registry::SetStat{.path = "/jobs", .children_ever = 1});
    EXPECT_EQ(here.ended_after(0ms), Leading::Paths{"/jobs"});
}

TEST(Expiry, KeepsANodeWhoseTtlExceedsTheRangeOfTheClock) {
    Leading here;
    here.make_many("/a", 1, std::uint64_t{1} << 44);
    here.make_many("/b", 1, std::uint64_t{1} << 63);
    EXPECT_EQ(here.ended_after(0ms), Leading::Paths{});
    EXPECT_EQ(here.ended_after(1h), Leading::Paths{});
}

TEST(Expiry, ReadsInheritedNodesInBatchesAndThenSleepsUntilTheFirstDeadline) {
    Leading here;
    here.make_many("/long", 3 * Expiry::batch_size, 3'600'000);
    here.make_many("/short", 2, 100);
    const Nanos elected_at = here.context.now();
    EXPECT_EQ(here.ended_after(0ms), Leading::Paths{});
    for (int turn = 0; turn < 3; ++turn) {
        EXPECT_EQ(here.context.timers.at(Timer::node_expiry), here.context.now());
        if (turn == 1) here.change(registry::Set{"/short1", Payload("again")});
        EXPECT_EQ(here.ended_after(10ms), Leading::Paths{});
    }
    EXPECT_GT(here.context.timers.at(Timer::node_expiry), elected_at + 101ms);
    EXPECT_EQ(here.ended_after(72ms), Leading::Paths{"/short0"});
    here.change(registry::Remove{"/short0"});
    EXPECT_EQ(here.ended_after(19ms), Leading::Paths{});
    EXPECT_EQ(here.ended_after(1ms), Leading::Paths{"/short1"});
    here.change(registry::Remove{"/short1"});
    EXPECT_EQ(here.ended_after(0ms), Leading::Paths{});
    EXPECT_GT(here.context.timers.at(Timer::node_expiry), elected_at + 1h);
}

TEST(Expiry, LimitsTheRemovalsThatAreUnapplied) {
    Leading here;
    EXPECT_EQ(here.ended_after(0ms), Leading::Paths{});
    here.make_many("/note", Expiry::batch_size + 5, 100);
    EXPECT_EQ(here.ended_after(0ms), Leading::Paths{});
    const Leading::Paths first = here.ended_after(1s);
    ASSERT_EQ(first.size(), Expiry::batch_size);
    EXPECT_GT(here.context.timers.at(Timer::node_expiry), here.context.now());
    here.change(registry::Remove{first.front()});
    EXPECT_EQ(here.ended_after(0ms).size(), 1U);
}

}  // namespace
}  // namespace quorate::group
