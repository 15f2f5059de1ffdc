// Replicated state machines on real threads and sockets: commands, replies, reads and catching up.
#include <gtest/gtest.h>
#include <poll.h>

#include <thread>

#include "replicated_table.h"
#include "support/transient_errors.h"
#include "temporary_folder.h"

namespace quorate::testing {
namespace {

using namespace std::chrono_literals;

constexpr ReplicatedOptions frequent_snapshots{.snapshot_after_bytes = 2000};

TEST(Replicated, AppliesEachCommandOnceWithTheSameIndexAndTimestampOnEveryReplica) {
    TableGroup plant(3);
    plant.start_replicas();
    const auto began = std::chrono::system_clock::now().time_since_epoch();
    for (std::size_t i = 0; i < 9; ++i) {
        const RequestDone done = plant.submit(i % 3, "a 1");
        ASSERT_TRUE(done.ok()) << done.error->message;
        EXPECT_EQ(done.data.view(), std::to_string(i + 1));
        EXPECT_FALSE(done.poll);
        const CommandInfo& info = plant[i % 3].table.infos.back();
        EXPECT_EQ(info.index, done.index);
        EXPECT_EQ(info.sender, plant.host(i % 3).group.id());
        EXPECT_GE(Duration(info.timestamp_ns), began);
    }
    ASSERT_TRUE(plant.await_agreement());
    for (std::size_t i = 0; i < 3; ++i) {
        ASSERT_EQ(plant[i].table.infos.size(), 9u);
        for (std::size_t k = 0; k < 9; ++k) {
            EXPECT_EQ(plant[i].table.infos[k].index, plant[0].table.infos[k].index);
            EXPECT_EQ(plant[i].table.infos[k].timestamp_ns, plant[0].table.infos[k].timestamp_ns);
        }
        EXPECT_EQ(plant[i].table.restores, 0);
        EXPECT_TRUE(plant[i].errors.empty());
    }
}

TEST(Replicated, AReadAfterSyncSeesEveryAcknowledgedCommand) {
    TableGroup plant(3);
    plant.start_replicas();
    Group& writer = plant.host(0).group;
    for (int i = 1; i <= 100; ++i) {
        ASSERT_TRUE(writer.await(plant[0].replicated.submit("a 1")));
        TableReplica& reader = plant[1 + i % 2];
        ASSERT_TRUE(reader.group.await(i % 4 < 2 ? reader.replicated.sync() : reader.group.sync()));
        ASSERT_EQ(reader.table.sum("a"), i);
    }
}

TEST(Replicated, RestoresAHungComponentAndStillDeliversItsReplies) {
    TableGroup plant(3);
    plant.adjust = [](std::size_t, MemberOptions& options) { options.mailbox_events = 16; };
    plant.start_replicas(frequent_snapshots);
    // The group defers compaction for a submitter whose replica it has never seen current.
    ASSERT_TRUE(plant.await([&] {
        const auto machines = plant.group(0).metrics().machines;
        return !machines.empty() &&
               std::ranges::count(machines[0].replicas, true, &ReplicaStatus::current) == 3;
    }));
    std::vector<std::string> replies;
    for (int i = 0; i < 3; ++i) {
        plant[2].replicated.submit(
            "own 5", [&](const RequestDone& done) { replies.push_back(done.data.str()); });
    }
    plant.host(2).hung = true;
    ASSERT_TRUE(plant.await([&] { return plant[0].table.sum("own") == 15; }));
    // A replica takes its second snapshot only after the checkpoint of its first has finished.
    int snapshots = 0;
    plant[0].table.before_snapshot = [&] { ++snapshots; };
    while (snapshots < 3 && !HasFailure()) {
        plant.host(0).group.send("an event that overflows the mailbox");
        plant.submit_many(0, "a 1", 20);
    }
    // The third checkpoint may still be running. If the replica resumed before its worker had all
    // commands, that checkpoint could compact the rest and cause a second restore. The worker
    // publishes `commit_index` before it passes those commands to the replica, so only the second
    // barrier proves that the replica has them.
    for (int entry = 0; entry < 2; ++entry) {
        const RequestDone sent = plant.outcome_of([&](Completion done) {
            return plant.group(0).send_ordered("barrier", std::move(done));
        });
        ASSERT_TRUE(sent.ok());
        ASSERT_TRUE(
            plant.await([&] { return plant.group(2).status().commit_index >= sent.index; }));
    }
    plant.host(2).hung = false;
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_TRUE(plant[2].errors.empty());
    EXPECT_EQ(plant[2].table.restores, 1);
    EXPECT_EQ(replies, (std::vector<std::string>{"5", "10", "15"}));
    EXPECT_EQ(plant[2].changes, (std::vector{true, false, true}));
}

TEST(Replicated, WakesAComponentThatPollsTheDescriptorAndCallsNextEvent) {
    TableGroup plant(3);
    plant.start_replicas();
    Group& pulled = plant.host(1).group;
    pulled.pull_events();
    ASSERT_TRUE(plant.host(0).group.await(plant[0].replicated.submit("a 4")));
    std::optional<std::string> reply;
    const auto pull_until = [&](const std::function<bool()>& condition) {
        for (pollfd readable{pulled.descriptor(), POLLIN, 0}; !condition();) {
            ASSERT_EQ(poll(&readable, 1, 20'000), 1);
            while (const auto event = pulled.next_event()) {
                if (const auto* done = std::get_if<RequestDone>(&*event)) reply = done->data.str();
            }
        }
    };
    pull_until([&] { return plant[1].table.sum("a") == 4; });
    ASSERT_TRUE(plant[1].replicated.submit("a 1"));
    pull_until([&] { return reply.has_value(); });
    EXPECT_EQ(reply, "5");
}

TEST(Replicated, AcceptsCommandsFromOtherThreads) {
    TableGroup plant(3);
    plant.start_replicas(frequent_snapshots);
    std::vector<std::jthread> threads;
    for (int i = 0; i < 3; ++i) {
        threads.emplace_back([&replicated = plant[0].replicated] {
            for (int k = 0; k < 300; ++k) {
                EXPECT_TRUE(replicated.submit("a 1"));
                (void)replicated.is_current();
            }
        });
    }
    EXPECT_TRUE(plant.await([&] { return plant[2].table.sum("a") == 900; }));
}

/// Applies `command` once through member `i`, even across elections, and returns the final outcome.
RequestDone submit_until_known(TableGroup& plant, std::size_t i, const std::string& command) {
    RequestDone outcome;
    RequestId undecided = 0;  // an attempt that may have been applied
    const auto retry = [&](Completion done) {
        return plant[i].replicated.retry(undecided, std::move(done));
    };
    EXPECT_TRUE(plant.await([&] {
        outcome = undecided == 0 ? plant.submit(i, command) : plant.outcome_of(retry);
        if (outcome.ok()) return true;
        if (outcome.error->code == ErrorCode::unknown_outcome) undecided = outcome.request;
        return !support::is_transient(outcome.error->code);
    }));
    return outcome;
}

TEST(Replicated, AcceptsCommandsUpToTheMessageSizeLimit) {
    TableGroup plant(3);
    plant.adjust = [](std::size_t, MemberOptions& options) { options.message_bytes = 3 << 20; };
    plant.start_replicas();
    std::string command = "a 1";
    command.resize(3 << 20, ' ');
    for (std::size_t i = 0; i < 3; ++i) {
        // Under a sanitizer, such a command can stall a member long enough for an election.
        const RequestDone done = submit_until_known(plant, i, command);
        ASSERT_TRUE(done.ok()) << done.error->message;
        EXPECT_EQ(done.data.view(), std::to_string(i + 1));
    }
    EXPECT_EQ(plant.submit(0, command + " ").error->code, ErrorCode::too_large);
    EXPECT_TRUE(submit_until_known(plant, 0, "").ok());
    EXPECT_TRUE(plant.await_agreement());
}

TEST(Replicated, KeepsADurableGroupsStateWhenAllMembersStop) {
    const TemporaryFolder folder;
    TableGroup plant(3);
    plant.spec.durable = true;
    plant.adjust = [&](std::size_t i, MemberOptions& options) {
        options.data_dir = folder.path() / std::to_string(i);
        options.kept_entries = 500;
    };
    plant.start_replicas(frequent_snapshots);
    plant.submit_many(0, "a 1", 1000);
    for (std::size_t i = 0; i < 3; ++i) plant.stop(i);
    plant.start_replicas(frequent_snapshots);
    for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(plant[i].table.sum("a"), 1000);
    EXPECT_EQ(plant.submit(1, "a 1").data.view(), "1001");
}

TEST(Replicated, KeepsItsStateWhenAGroupIsRecoveredFromOneDirectory) {
    const TemporaryFolder folder;
    TableGroup plant(3);
    plant.spec.durable = true;
    plant.adjust = [&](std::size_t i, MemberOptions& options) {
        options.data_dir = folder.path() / std::to_string(i);
    };
    plant.start_replicas(frequent_snapshots);
    plant.submit_many(0, "a 1", 300);
    for (std::size_t i = 0; i < 3; ++i) plant.stop(i);
    ASSERT_TRUE(recover_data(folder.path() / "0"));
    plant.start(0);
    plant.add_replica(0);
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(plant.submit(0, "a 1").data.view(), "301");
}

TEST(Replicated, ReportsLostStateBeforeResettingTheReplicaToItsInitialState) {
    TableGroup plant(1);
    Coordinator& coordinator = plant.start(0).coordinator;
    TableReplica& replica = plant.add_replica(0);
    replica.table.sums["initial"] = 3;
    ASSERT_TRUE(plant.submit(0, "a 1").ok());
    std::int64_t seen_by_handler = 0;
    replica.replicated.on_error([&](const Error& error) {
        EXPECT_EQ(error.code, ErrorCode::lost);
        seen_by_handler = replica.table.sums.at("a");
    });
    coordinator.leave_group(replica.group);
    ASSERT_TRUE(plant.await(
        [&] { return coordinator.join_group("plant", "A", plant.spec, {.beacon = ""}).ok(); }));
    EXPECT_FALSE(replica.replicated.is_current());
    ASSERT_TRUE(plant.await_agreement());
    EXPECT_EQ(seen_by_handler, 1);
    EXPECT_EQ(replica.table.sums, (std::map<std::string, std::int64_t>{{"initial", 3}}));
}

TEST(Replicated, RejectsInvalidArgumentsAndSurvivesItsCoordinator) {
    TableGroup plant(1);
    plant.start_replicas();
    Group& group = plant.host(0).group;
    TableReplica twin(group);
    TableReplica misnamed(group, {}, "a/b");
    TableReplica misconfigured(group, {.snapshot_after_bytes = 0}, "other");
    ASSERT_TRUE(plant.submit(0, "a 1").ok());
    EXPECT_TRUE(twin.has_error(ErrorCode::bad_argument, "already has a replica"));
    EXPECT_TRUE(misnamed.has_error(ErrorCode::bad_argument, "invalid state machine name"));
    EXPECT_TRUE(misconfigured.has_error(ErrorCode::bad_argument, "snapshot_after_bytes"));
    EXPECT_EQ(twin.replicated.submit("a 1").error().code, ErrorCode::bad_argument);
    EXPECT_TRUE(twin.table.infos.empty());
    TableReplica survivor(group, {}, "survivor");
    plant.stop(0);
    EXPECT_FALSE(survivor.replicated.is_current());
    EXPECT_EQ(survivor.replicated.submit("a 1").error().code, ErrorCode::left);
}

TEST(Replicated, MayBeDestroyedByItsOwnCallbacks) {
    TableGroup plant(1);
    plant.start_all();
    Group& group = plant.host(0).group;
    SumTable table;
    std::optional<Replicated> replicated(std::in_place, group, "table", table);
    replicated->on_current([&](bool) { replicated.reset(); });
    ASSERT_TRUE(plant.await([&] { return !replicated; }));
    replicated.emplace(group, "table", table);
    table.before_apply = [&](std::string_view) { replicated.reset(); };
    replicated->submit("a 1");
    const RequestDone done = plant.outcome_of(
        [&](Completion completion) { return replicated->submit("a 1", std::move(completion)); });
    EXPECT_EQ(done.error->code, ErrorCode::reply_lost);
    EXPECT_EQ(table.infos.size(), 1u);
}

}  // namespace
}  // namespace quorate::testing
