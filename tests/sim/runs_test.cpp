// Tests that simulated members handle a burst in runs and trim their logs, so that the seeds
// exercise those paths.
#include <gtest/gtest.h>

#include "tests/sim/rules/sender_order.h"
#include "tests/sim/rules/trims_lose_nothing.h"
#include "tests/sim/small_world.h"
#include "tests/sim/violated_rule.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

/// The parameter is Profile::lans.
class BurstInATrio : public testing::TestWithParam<std::size_t>, protected SmallWorld {
protected:
    static constexpr std::uint64_t messages = 100;

    BurstInATrio() : SmallWorld(profile_with(GetParam())) {
        for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
        run_for(5s);
    }
    static Profile profile_with(std::size_t lans) {
        Profile profile = group_of(3);
        profile.lans = lans;
        return profile;
    }
    /// Submits the messages on the machine `offset` places after the leader's, `gap` apart.
    void send(Node offset, Nanos gap) {
        Process& process = *world_.process((world_.leader().value() + offset) % 3);
        for (std::uint64_t sent = 1; sent <= messages; ++sent) {
            world_.submit(process, io::SendOrdered{
                                       0, Payload(compose_message('o', process.life, sent, sent))});
            if (gap > 0ms) run_for(gap);
        }
        run_for(1s);
        EXPECT_EQ(world_.counters().ordered, messages);
    }
    /// Creates as many nodes at once, and expects them on every member.
    void write(Node offset) {
        Process& process = *world_.process((world_.leader().value() + offset) % 3);
        for (std::uint64_t node = 0; node < messages; ++node) {
            world_.submit(process, io::SendTransaction{
                                       0, {registry::Create{.path = "/" + std::to_string(node)}}});
        }
        run_for(1s);
        for (const Process* each : world_.processes()) {
            for (std::uint64_t node = 0; node < messages; ++node)
                EXPECT_NE(each->mailbox.registry().find("/" + std::to_string(node)), nullptr);
        }
    }
};
INSTANTIATE_TEST_SUITE_P(FramesAndPackets, BurstInATrio,
                         testing::Values(std::size_t{0}, std::size_t{1}));

TEST_P(BurstInATrio, FromTheLeaderIsOneRunOnEveryMember) {
    send(0, 0ms);
    EXPECT_EQ(world_.counters().long_runs, 3U);
    EXPECT_EQ(world_.counters().long_follower_runs, 2U);
}

TEST_P(BurstInATrio, FromAFollowerIsOneRunOnEveryMember) {
    send(1, 0ms);
    EXPECT_EQ(world_.counters().long_runs, 3U);
    EXPECT_EQ(world_.counters().long_follower_runs, 2U);
}

TEST_P(BurstInATrio, ThatIsSpreadOverTimeFormsNoRun) {
    send(0, 1ms);
    EXPECT_EQ(world_.counters().long_runs, 0U);
}

TEST_P(BurstInATrio, OfTheLeadersWritesReachesEachFollowerAsOneRun) {
    write(0);
    EXPECT_EQ(world_.counters().long_write_runs, 2U);
}

TEST_P(BurstInATrio, OfAFollowersWritesReachesEachFollowerAsOneRun) {
    write(1);
    EXPECT_EQ(world_.counters().long_write_runs, 2U);
}

class TrimmingTrio : public testing::Test, protected SmallWorld {
protected:
    TrimmingTrio() : SmallWorld(with_early_trims()) {}
    static Profile with_early_trims() {
        Profile profile = group_of(3);
        profile.compaction.trim_after_bytes = 0;
        return profile;
    }
    /// Sends 100 messages of 1 KB within 50 ms.
    void send_from(Process& process) {
        for (const std::uint64_t end = sent_ + 100; sent_ < end; run_for(500us)) {
            world_.submit(
                process,
                io::SendOrdered{0, Payload(compose_message('o', process.life, ++sent_, 1000))});
        }
    }

    std::uint64_t sent_ = 0;
    std::uint64_t received_ = 0;
};

TEST_F(TrimmingTrio, APausedFollowerReceivesEveryOrderedMessage) {
    for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
    run_for(5s);
    Process& leader = *world_.process(world_.leader().value());
    const Node paused = (leader.node + 1) % 3;
    world_.on_event = [this, paused](const Process& process, const Event& event) {
        if (process.node == paused && std::holds_alternative<Message>(event)) ++received_;
    };
    send_from(leader);
    for (const Process* each : world_.processes())
        EXPECT_GT(each->loop->raft()->log().first_index(), 50U) << each->label();
    EXPECT_GE(world_.counters().trims, 3U);

    world_.pause(paused);
    send_from(leader);
    world_.resume(paused);
    send_from(leader);
    run_for(1s);
    EXPECT_EQ(received_, sent_);
}

TEST(TrimsLoseNothing, DetectsASnapshotInPlaceOfATrimmedEntry) {
    const IncarnationId of_group{1, 1};
    const MemberId current{1, 2};
    const MemberId lagging{1, 3};
    TrimsLoseNothing rule;
    raft::Log log(std::make_shared<raft::Snapshot>());
    for (raft::Index index = 1; index <= 9; ++index) {
        log.append(raft::Run{1, index, raft::EntryKind::application, 0, Payload("x"), nullptr});
        rule.applied(1, of_group, index);
    }
    const auto compact = [&](raft::Index index, std::size_t keep) {
        auto snapshot = std::make_shared<raft::Snapshot>();
        snapshot->index = index;
        snapshot->term = 1;
        log.compact(std::move(snapshot), keep);
        return rule.find_trim(1, of_group, log, {.keep_entries = 2});
    };
    EXPECT_FALSE(compact(5, 2));
    const TrimsLoseNothing::Trim trim = compact(9, 1).value();
    EXPECT_EQ(trim.first, 4U);
    EXPECT_EQ(trim.last, 8U);

    rule.held(trim, current, 8);
    rule.held(trim, lagging, 7);
    const auto restore = [&](MemberId member, raft::Index applied) {
        return violated_rule([&] { rule.restored(of_group, member, applied); });
    };
    EXPECT_EQ(restore(current, 7), "none");
    EXPECT_EQ(restore(lagging, 8), "none");
    EXPECT_NE(restore(lagging, 7), "none");
    rule.left(of_group, lagging);
    EXPECT_EQ(restore(lagging, 7), "none");
}

}  // namespace
}  // namespace quorate::sim
