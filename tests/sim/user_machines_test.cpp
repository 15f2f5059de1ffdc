// Tests user state machines in groups whose members support different protocol levels, and tests
// the ReplicasAgree checker.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"
#include "tests/sim/world/replica_host.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

/// A group of three voters. Only node 0 can host a user state machine.
class MachineLevels : public testing::Test, protected SmallWorld {
protected:
    explicit MachineLevels(bool durable = false) : SmallWorld(group_of(3, durable)) {}

    void start_with_node_2_at(std::uint16_t level) {
        world_.on_event = [this](Process& process, const Event& event) {
            const auto* done = std::get_if<RequestDone>(&event);
            if (done == nullptr || (process.node == 0 && host_->take(*done))) return;
            if (done->ok()) ++other_successes_;
        };
        world_.on_turned = [this](Process&) { host_->wake(); };
        world_.install(2, level);
        for (Node node = 0; node < 3; ++node) world_.start(node);
        host_.emplace(world_, *world_.process(0), 1);
        run_for(5s);
    }
    void restart_node_2_at(std::uint16_t level) {
        world_.kill(2);
        world_.install(2, level);
        world_.start(2);
        run_for(10s);
    }
    const consensus::StateMachine& group() { return *world_.process(0)->loop->machine(); }
    bool has_node_2() {
        const Process* const process = world_.process(2);
        return process != nullptr && group().find_member(process->loop->id()) != nullptr;
    }

    void expect_only_submits_are_refused() {
        host_->open(machine_);
        host_->submit(machine_);
        world_.submit(*world_.process(0), io::SendOrdered{0, Payload(std::string("o 1 1"))});
        world_.submit(*world_.process(1), io::SendTransaction{0, {registry::Create{.path = "/a"}}});
        world_.submit(*world_.process(1), io::Sync{});
        run_for(2s);
        ASSERT_TRUE(host_->last_error);
        EXPECT_EQ(host_->last_error->code, ErrorCode::refused);
        EXPECT_FALSE(host_->replica(machine_).is_current());
        EXPECT_EQ(other_successes_, 3);
        EXPECT_EQ(group().level(), 3);
    }
    void expect_machine_works() {
        host_->submit(machine_);
        run_for(2s);
        EXPECT_EQ(host_->succeeded, 1u);
        EXPECT_TRUE(host_->replica(machine_).is_current());
        EXPECT_FALSE(host_->replica(machine_).problem());
        EXPECT_EQ(group().level(), 4);
    }
    void expect_evicted_voter_blocks_machines_until_upgraded() {
        start_with_node_2_at(3);
        world_.kill(2);
        run_for(10s);
        ASSERT_EQ(group().roster().size(), 2u);
        expect_only_submits_are_refused();
        restart_node_2_at(3);
        EXPECT_TRUE(has_node_2());
        restart_node_2_at(4);
        expect_machine_works();
    }

    MachineRecord machine_{"a", {}, ReplicasAgree(false)};
    std::optional<ReplicaHost> host_;
    int other_successes_ = 0;
};

class DurableMachineLevels : public MachineLevels {
protected:
    DurableMachineLevels() : MachineLevels(true) {}
};

TEST_F(MachineLevels, AGroupWithoutStateMachinesStaysAtProtocolLevel3AndAdmitsALevel3Member) {
    start_with_node_2_at(4);
    EXPECT_EQ(group().level(), 3);
    restart_node_2_at(3);
    EXPECT_TRUE(has_node_2());
}

TEST_F(MachineLevels, AGroupWithAStateMachineRefusesAMemberOfProtocolLevel3) {
    start_with_node_2_at(4);
    host_->open(machine_);
    expect_machine_works();
    restart_node_2_at(3);
    EXPECT_EQ(world_.process(2), nullptr);
}

TEST_F(MachineLevels, ALevel3MemberBlocksOnlyStateMachineCommandsUntilItIsUpgraded) {
    start_with_node_2_at(3);
    expect_only_submits_are_refused();
    EXPECT_TRUE(has_node_2());
    restart_node_2_at(4);
    expect_machine_works();
}

TEST_F(MachineLevels, AnEvictedLevel3VoterBlocksStateMachinesUntilItIsUpgraded) {
    expect_evicted_voter_blocks_machines_until_upgraded();
}

TEST_F(DurableMachineLevels, AnEvictedLevel3VoterBlocksStateMachinesUntilItIsUpgraded) {
    expect_evicted_voter_blocks_machines_until_upgraded();
}

TEST_F(MachineLevels, AVersionedStateMachineIsRefusedUntilTheLastLevel4MemberIsUpgraded) {
    start_with_node_2_at(4);
    machine_.options.version = 2;
    host_->open(machine_);
    run_for(2s);
    EXPECT_EQ(host_->replica(machine_).problem().value().code, ErrorCode::refused);
    restart_node_2_at(5);
    EXPECT_TRUE(host_->replica(machine_).is_current());
    EXPECT_EQ(group().level(), 5);
}

TEST_F(MachineLevels, AGroupWithAnUnversionedStateMachineStillAdmitsALevel4Member) {
    start_with_node_2_at(5);
    host_->open(machine_);
    expect_machine_works();
    restart_node_2_at(4);
    EXPECT_TRUE(has_node_2());
}

TEST(ReplicasAgreeChecker, DetectsDivergenceDuplicateCommandsWrongRepliesAndStaleReads) {
    const IncarnationId in{1, 1};
    const IncarnationId next{2, 2};
    const MemberId sender{3, 3};
    ReplicasAgree history(true);
    const auto first = history.apply("r", in, 0, "x", {5, sender, 100});
    const auto second = history.apply("r", in, first, "y", {7, sender, 100});
    history.acknowledge(in, 7, sender, "y");
    history.check_read("r", in, second, 1);
    history.check_reply("r", in, 7, second);

    EXPECT_THROW(history.apply("r", in, 0, "x", {5, sender, 101}), RuleBroken);
    EXPECT_THROW(history.apply("r", in, 0, "y", {7, sender, 100}), RuleBroken);
    EXPECT_THROW(history.apply("r", in, second, "x", {8, sender, 100}), RuleBroken);
    EXPECT_THROW(history.apply("r", in, second, "z", {7, sender, 100}), RuleBroken);
    EXPECT_THROW(history.observe("r", in, 12345), RuleBroken);
    EXPECT_THROW(history.check_reply("r", in, 7, first), RuleBroken);
    EXPECT_THROW(history.check_read("r", in, first, 1), RuleBroken);
    EXPECT_THROW(history.check_read("r", next, first, 1), RuleBroken);
}

}  // namespace
}  // namespace quorate::sim
