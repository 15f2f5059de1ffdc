// Tests rare event orderings at a state machine replica. A fixed simulator seed would stop
// reproducing them as soon as the code changes.
#include <gtest/gtest.h>

#include "consensus/ordered_bytes.h"
#include "group/log/syncs.h"
#include "group/machines/machine_replica.h"
#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

class ReplicaResets : public ::testing::Test, quorate::StateMachine {
protected:
    ReplicaResets() {
        replica.on_error = [this](const Error& error) { errors.push_back(error.code); };
    }
    static consensus::UserMachines with_command_at(std::uint64_t index) {
        consensus::UserMachines machines;
        consensus::RunTail none;
        machines.add_commands(index, consensus::level_of_machines, {9, 9}, 0, {"table", "a"}, false,
                              none);
        return machines;
    }
    /// Publishes `machines` as the state of a new incarnation, and lets the replica run up to
    /// `budget` steps (snapshot restores or commands).
    void enter(const consensus::UserMachines& machines, std::size_t budget = 10) {
        ++incarnations;
        feed.publish_view(
            {.incarnation = {1, incarnations}, .member = {2, incarnations}, .machines = machines});
        feed.follow();
        replica.advance(budget);
        replica.notify();
    }

    std::string apply(std::string_view, const CommandInfo&) override { return {}; }
    std::string snapshot() const override { return {}; }
    void restore(std::string_view) override {}

    ReplicationFeed feed;
    const ReplicaBackend backend{
        feed, {}, {}, {}, [] { return std::size_t{1}; }, {}, [] { return Nanos{}; }};
    MachineReplica replica{backend, "table", *this, {}};
    std::uint64_t incarnations = 0;
    std::vector<ErrorCode> errors;
};

TEST_F(ReplicaResets, ReportsStateLossIfANewIncarnationHasADivergentHistoryWithHigherIndexes) {
    enter(with_command_at(5));
    enter(with_command_at(50).carried_over(60));
    EXPECT_EQ(errors, std::vector{ErrorCode::lost});
}

TEST_F(ReplicaResets, ReportsStateLossEvenWhileStillCatchingUpAfterAnEarlierReset) {
    enter(with_command_at(5));
    enter(with_command_at(5).carried_over(6), 0);
    EXPECT_TRUE(errors.empty());
    enter({});
    EXPECT_EQ(errors, std::vector{ErrorCode::lost});
}

TEST(ReplicaSync, DoesNotDelayTheTimeoutOfAnOlderRequest) {
    AmongOthers member(3);
    Syncs syncs(member.services);
    syncs.ask_for_replicas();
    syncs.ask(7, member.context.now() + std::chrono::seconds(1));
    member.pass(std::chrono::seconds(1));
    syncs.on_turn();
    EXPECT_EQ(member.told<RequestDone>().size(), 1u);
}

}  // namespace
}  // namespace quorate::group
