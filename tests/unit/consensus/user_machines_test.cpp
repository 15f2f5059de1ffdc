// The replicated storage of user state machines: commands, checkpoints and snapshots.
#include <gtest/gtest.h>

#include "consensus/ordered_bytes.h"
#include "consensus/state_parser.h"
#include "group_story.h"
#include "tests/protocol/kept_bytes.h"

namespace quorate::consensus {
namespace {

using CheckpointStep = ControlMachine::Step;
using CheckpointPhase = Checkpoint::Phase;

/// Three members, each with a replica of the state machine "table", which holds one command.
class UserMachineStorage : public ::testing::Test {
protected:
    UserMachineStorage() {
        group.apply(RaiseLevel{level_of_machines});
        submit("first");
        step(1, CheckpointStep::decide);
        attach_all();
    }
    void attach_all() {
        for (std::uint64_t who = 1; who <= 3; ++who) step(who, CheckpointStep::attach);
    }

    OrderedMessage message(std::string_view command, std::string_view name = "table") {
        const AddressedCommand addressed{name, command};
        std::string data(addressed.size(), 'x');
        addressed.write(data.data());
        return {.from = member(1),
                .request = ++request,
                .sent_ns = 77,
                .data = Payload(std::move(data)),
                .for_machine = true};
    }
    std::optional<Error> submit(std::string_view command, std::string_view name = "table") {
        const Effects effects = group.apply(message(command, name));
        return only<CommandStored>(effects)->error;
    }
    /// Applies `bodies` as one run. Returns a '+' for each stored command, and a '-' for each
    /// rejected one.
    std::string submit_run(const std::vector<std::string>& bodies, std::string_view name) {
        std::vector<OrderedMessage> messages;
        std::size_t bytes = 0;
        for (const std::string& body : bodies)
            bytes += ordered_size(messages.emplace_back(message(body, name)).data.size());
        RunEncoder encoder(messages[0], messages.size(), bytes);
        for (const OrderedMessage& each : messages) encoder.add(each.data.view());
        const base::PayloadList run = std::move(encoder).finish();
        const Payload first = run.at(0);
        const RunTail tail(run);
        EXPECT_EQ(tail.size() + 1, bodies.size());
        std::string results;
        for (const Effect& effect : group.machine.apply(group.index + 1, first, tail)) {
            const auto& stored = std::get<CommandStored>(effect);
            EXPECT_EQ(stored.index, group.index + 1 + results.size());
            EXPECT_EQ(stored.request, messages[0].request + results.size());
            results.append(stored.count, stored.error ? '-' : '+');
        }
        group.index += bodies.size();
        return results;
    }
    void step(std::uint64_t who, CheckpointStep step) {
        group.apply(ControlMachine{member(who), "table", step, checkpoint().id});
    }
    void report(std::uint64_t who, SnapshotReport report) {
        report.has_snapshot = true;
        report.state_bytes = report.total_bytes = 6;
        group.apply(
            ControlMachine{member(who), "table", CheckpointStep::report, checkpoint().id, report});
    }
    void upload(std::uint64_t who, std::uint64_t offset, const std::string& data) {
        group.apply(ControlMachine{member(who),
                                   "table",
                                   CheckpointStep::upload,
                                   checkpoint().id,
                                   {},
                                   offset,
                                   Payload(data)});
    }
    /// Opens a checkpoint and submits `reports`. Returns the member that is chosen to upload its
    /// snapshot, or 0 if none is.
    std::uint64_t chosen_from(const std::vector<SnapshotReport>& reports) {
        step(1, CheckpointStep::abandon);
        attach_all();
        step(1, CheckpointStep::open);
        for (std::size_t i = 0; i < reports.size(); ++i) report(i + 1, reports[i]);
        step(1, CheckpointStep::decide);
        return checkpoint().chosen ? checkpoint().chosen->replica.low : 0;
    }
    static SnapshotReport with(std::uint64_t checksum, std::uint64_t failures = 0) {
        return {.replica = {}, .failures = failures, .checksum = checksum};
    }

    const UserMachine& table() const { return *group.machine.user_machines().find("table"); }
    const Checkpoint& checkpoint() const { return table().control->checkpoint; }
    std::vector<std::string> commands() const {
        std::vector<std::string> all;
        for (std::uint64_t at = table().commands.begin(); at < table().commands.end();) {
            const std::string_view bytes = table().commands.from(at);
            const CommandRecord record = CommandRecord::read(bytes.data());
            all.emplace_back(bytes.substr(CommandRecord::header_bytes, record.command_bytes));
            at += record.size();
        }
        return all;
    }
    /// Populates every section of the stored state: a snapshot, commands before and after a
    /// checkpoint, and a half-finished upload.
    void fill_every_section() {
        chosen_from({with(1)});
        upload(1, 0, "older!");
        submit("before");
        chosen_from({with(2), with(3)});
        submit("");
        upload(1, 0, "new");
        submit("of another", "second");
    }

    GroupStory group{3};
    std::uint64_t request = 0;
};

TEST_F(UserMachineStorage, StoresARepeatedCommandOnce) {
    OrderedMessage again = message("second");
    group.apply(again);
    const std::uint64_t index = group.index;
    again.again = true;
    const Effects effects = group.apply(again);
    EXPECT_EQ(only<Repeated>(effects)->index, index);
    EXPECT_EQ(only<Repeated>(effects)->machine.view(), "table");
    EXPECT_EQ(commands(), (std::vector<std::string>{"first", "second"}));
}

TEST_F(UserMachineStorage, RejectsOnlyTheInvalidCommandsOfARun) {
    group.apply(RaiseLevel{level_of_exactly_once});
    const auto numbered = [](std::uint64_t sequence) {
        return NumberedCommand{"meter", sequence, "x"}.encode();
    };
    EXPECT_EQ(
        submit_run({numbered(1), numbered(2), numbered(0), numbered(3), numbered(0)}, "table#"),
        "++-+-");
    EXPECT_EQ(commands(),
              (std::vector<std::string>{"first", numbered(1), numbered(2), numbered(3)}));
    EXPECT_EQ(group.machine.user_machines().changed_at(), group.index - 1);
}

TEST_F(UserMachineStorage, RejectsTheRestOfARunOnceTheCommandsReachTheirLimit) {
    const std::string large(UserMachines::min_command_limit / 2 - 512, 'x');
    ASSERT_FALSE(submit(large));
    ASSERT_FALSE(submit(large));
    EXPECT_EQ(submit_run(std::vector(4, std::string(512, 'x')), "table"), "++--");
}

TEST_F(UserMachineStorage, OnlyTheFirstConfirmationOrDropSettlesAProvisionalCommand) {
    const auto submit_provisional = [&] {
        OrderedMessage command = message("observed");
        command.provisional = true;
        group.apply(command);
        return group.index;
    };
    const auto annotate = [&](std::vector<std::uint64_t> ControlMachine::*field,
                              std::uint64_t index) {
        ControlMachine annotation{member(2), "table", CheckpointStep::abandon};
        annotation.note = ReplicaNote{member(2)};
        annotation.*field = {index};
        group.apply(annotation);
    };
    const auto fate_of = [&](std::uint64_t index) { return table().control->fate_of(index); };
    const std::uint64_t unattended = submit_provisional();
    annotate(&ControlMachine::dropped, unattended);
    EXPECT_EQ(fate_of(unattended), CommandFate::confirmed);

    const std::uint64_t good = submit_provisional();
    const std::uint64_t bad = submit_provisional();
    EXPECT_EQ(fate_of(good), CommandFate::provisional);
    annotate(&ControlMachine::confirmed, good);
    annotate(&ControlMachine::dropped, good);
    annotate(&ControlMachine::dropped, bad);
    annotate(&ControlMachine::confirmed, bad);
    EXPECT_EQ(fate_of(good), CommandFate::confirmed);
    EXPECT_EQ(fate_of(bad), CommandFate::dropped);
    EXPECT_TRUE(table().control->waived.empty());  // Release 0.5.0 must get the same waivers.

    const std::uint64_t oldest = submit_provisional();
    for (std::size_t i = 0; i < UserMachines::max_provisional; ++i) submit_provisional();
    EXPECT_EQ(fate_of(oldest), CommandFate::forgotten);
    EXPECT_EQ(fate_of(group.index), CommandFate::provisional);
}

TEST_F(UserMachineStorage, IgnoresUserMachineEntriesBelowProtocolLevel4) {
    GroupStory older(3);
    const Payload before = older.machine.serialize();
    EXPECT_NE(only<Malformed>(older.apply(message("a"))), nullptr);
    older.apply(ControlMachine{member(1), "table"});
    EXPECT_TRUE(older.machine.user_machines().all().empty());
    EXPECT_EQ(older.machine.serialize().size(), before.size());
}

TEST_F(UserMachineStorage, ReplacesTheCommandsBeforeACheckpointWithItsSnapshot) {
    step(2, CheckpointStep::open);
    const std::uint64_t id = checkpoint().id;
    submit("later");
    step(3, CheckpointStep::open);
    for (const std::uint64_t who : {2, 3, 3}) report(who, with(5));
    EXPECT_EQ(checkpoint().phase, CheckpointPhase::collecting) << "member 1 has not reported";
    report(1, with(5));
    upload(3, 0, "others");
    upload(2, 3, "gap");
    upload(2, 0, "too long");
    upload(2, 0, "abc");
    upload(2, 0, "abc");
    EXPECT_EQ(commands().size(), 2u);
    upload(2, 3, "def");
    EXPECT_EQ(table().control->snapshot.view(), "abcdef");
    EXPECT_EQ(table().control->snapshot_id, id);
    EXPECT_EQ(group.machine.user_machines().snapshot_bytes_since(group.index - 1), 6u);
    EXPECT_EQ(group.machine.user_machines().snapshot_bytes_since(group.index), 0u);
    EXPECT_EQ(commands(), std::vector<std::string>{"later"});
}

TEST_F(UserMachineStorage, ChoosesASnapshotByFewestExceptionsThenMajorityThenLeadership) {
    SnapshotReport leader = with(9);
    leader.leads = true;
    SnapshotReport doubtful = with(4, 1);
    doubtful.needs_confirmation = true;
    EXPECT_EQ(chosen_from({leader, with(2), with(2)}), 2u);
    EXPECT_EQ(chosen_from({with(1), with(2), leader}), 3u);
    EXPECT_EQ(chosen_from({with(1), with(2), with(3)}), 1u);
    EXPECT_EQ(chosen_from({with(1, 1), with(1, 1), with(3)}), 3u);
    EXPECT_EQ(chosen_from({doubtful, doubtful}), 1u);
    EXPECT_EQ(chosen_from({doubtful}), 0u);
    EXPECT_EQ(checkpoint().phase, CheckpointPhase::abandoned);
}

TEST_F(UserMachineStorage, CheckpointDoesNotWaitForADepartedOrUnresponsiveReplica) {
    step(1, CheckpointStep::open);
    report(1, with(5));
    report(2, with(5));
    group.leave(3);
    ASSERT_EQ(checkpoint().phase, CheckpointPhase::uploading);
    upload(1, 0, "abc");
    group.leave(1);
    EXPECT_EQ(checkpoint().phase, CheckpointPhase::abandoned);
    EXPECT_EQ(table().upload.size(), 0u);
    group.join(1);
    EXPECT_EQ(chosen_from({with(5)}), 1u);
    EXPECT_EQ(table().control->replicas, std::vector{member(1)});
}

TEST_F(UserMachineStorage, CheckpointProceedsWhenTheLastAwaitedReplicaDetaches) {
    step(1, CheckpointStep::open);
    report(1, with(5));
    step(2, CheckpointStep::detach);
    EXPECT_EQ(checkpoint().phase, CheckpointPhase::collecting);
    step(3, CheckpointStep::detach);
    EXPECT_EQ(checkpoint().phase, CheckpointPhase::uploading);
}

TEST_F(UserMachineStorage, DiscardsTheCheckpointReportOfAReplicaThatLeaves) {
    step(1, CheckpointStep::open);
    report(1, with(5));
    group.leave(1);
    EXPECT_TRUE(checkpoint().reports.empty());
}

TEST_F(UserMachineStorage, RejectsAnInvalidNameAndThe65thMachine) {
    EXPECT_EQ(submit("a", "no name")->code, ErrorCode::bad_argument);
    for (int i = 2; i <= 64; ++i) EXPECT_FALSE(submit("a", std::to_string(i)));
    EXPECT_EQ(submit("a", "65")->code, ErrorCode::too_large);
    EXPECT_FALSE(submit("a"));
}

TEST_F(UserMachineStorage, ResumesAnUploadAfterRestoringASnapshotFromChunksOfAnySize) {
    fill_every_section();
    const std::string whole = group.machine.serialize().str();
    const GroupStory original = group;
    for (const std::size_t piece : {std::size_t{1}, std::size_t{7}, whole.size()}) {
        StateParser parser;
        for (std::size_t at = 0; at < whole.size(); at += piece) {
            ASSERT_TRUE(parser.add(std::string_view(whole).substr(at, piece)));
        }
        group = original;
        group.machine = parser.take().value();
        EXPECT_EQ(group.machine.serialize().view(), whole);
        upload(1, 3, "est");
        EXPECT_EQ(table().control->snapshot.view(), "newest");
        EXPECT_EQ(commands(), std::vector<std::string>{""});
    }
}

TEST_F(UserMachineStorage, RejectsASnapshotTruncatedInTheUserMachineSection) {
    fill_every_section();
    const std::string whole = group.machine.serialize().str();
    const std::size_t for_witness = group.machine.serialize_beginning().size();
    EXPECT_TRUE(StateMachine::restore(Payload(whole.substr(0, for_witness)))
                    ->user_machines()
                    .all()
                    .empty());
    for (std::size_t size = for_witness + 1; size < whole.size(); ++size) {
        EXPECT_FALSE(StateMachine::restore(Payload(whole.substr(0, size)))) << size;
    }
}

TEST_F(UserMachineStorage, ReadsTheStoredSnapshotOfProtocolLevel4) {
    fill_every_section();
    const std::string written = group.machine.serialize().str();
    const auto read = StateMachine::restore(Payload(kept_bytes("4/snapshot.txt", {written}).at(0)));
    ASSERT_TRUE(read);
    group.machine = *read;
    EXPECT_EQ(table().control->snapshot.view(), "older!");
    EXPECT_EQ(table().upload.whole().view(), "new");
    EXPECT_EQ(commands(), (std::vector<std::string>{"before", ""}));
    EXPECT_EQ(checkpoint().reports.at(1).checksum, 3u);
}

TEST_F(UserMachineStorage, CheckpointPrefersANewerMachineVersionOnlyFromProtocolLevel5) {
    const SnapshotReport newer{.replica = {}, .checksum = 9, .version = 2};
    EXPECT_EQ(chosen_from({with(1), with(1), newer}), 1u);
    group.apply(RaiseLevel{level_of_machine_versions});
    EXPECT_EQ(chosen_from({with(1), with(1), newer}), 3u);
}

TEST_F(UserMachineStorage, RemovingAMachineRequiresProtocolLevel5AndLateEntriesDoNotRecreateIt) {
    EXPECT_EQ(submit("table", "")->code, ErrorCode::bad_argument);
    group.apply(RaiseLevel{level_of_machine_versions});
    const ControlMachine late{member(2), "table", CheckpointStep::attach, checkpoint().id};
    EXPECT_FALSE(submit("table", ""));
    group.apply(late);
    EXPECT_EQ(submit("late").value().code, ErrorCode::lost);
    EXPECT_TRUE(group.machine.user_machines().all().empty());
}

TEST_F(UserMachineStorage, ReadsTheStoredCommandsAndSnapshotOfProtocolLevel5) {
    group.apply(RaiseLevel{level_of_machine_versions});
    step(1, CheckpointStep::open);
    const ReplicaNote note{member(1), 7, true, true, 48, "disk full"};
    const SnapshotReport sample{
        .replica = member(1), .version = 7, .own_replies = 99, .all_replies = 98};
    const ControlMachine annotation{.from = member(1),
                                    .machine = "table",
                                    .step = CheckpointStep::abandon,
                                    .note = note,
                                    .waived = {2},
                                    .waived_from = 3,
                                    .claim = 97};
    const std::vector<Command> samples{
        annotation,
        ControlMachine{member(1), "table", CheckpointStep::report, checkpoint().id, sample},
        ControlMachine{member(1), "kept", CheckpointStep::open},
        ControlMachine{member(1), "removed", CheckpointStep::attach}, message("removed", "")};
    std::vector<std::string> written;
    for (const Command& command : samples) written.push_back(encode(command).str());
    for (const std::string& bytes : kept_bytes("5/machine_commands.txt", written)) {
        group.machine.apply(++group.index, Payload(bytes));
    }
    const auto snapshots = kept_bytes("5/machine_snapshot.txt", {group.machine.serialize().str()});
    const auto restored = StateMachine::restore(Payload(snapshots.at(0)));
    ASSERT_TRUE(restored);
    for (const StateMachine& state : {group.machine, *restored}) {
        ASSERT_EQ(state.user_machines().all().size(), 2u);
        EXPECT_EQ(state.user_machines().find("kept")->control->created_at, group.index - 2);
        const UserMachine::Control& control = *state.user_machines().find("table")->control;
        EXPECT_EQ(control.notes, std::vector{note});
        EXPECT_EQ(control.waived, annotation.waived);
        EXPECT_EQ(control.claims, (std::vector{ReplyClaim{member(1), 97}}));
        EXPECT_EQ(control.checkpoint.reports, std::vector{sample});
        EXPECT_EQ(control.before_checkpoint.submitter, 7u);
    }
}

TEST_F(UserMachineStorage, KeepsIndexesIncreasingInTheNextIncarnation) {
    fill_every_section();
    const std::uint64_t last = group.index;
    const UserMachines carried = group.machine.user_machines().carried_over(last);
    group = GroupStory(3);
    group.machine.take_user_machines(carried);
    EXPECT_EQ(group.machine.level(), level_of_machines);
    EXPECT_FALSE(checkpoint().is_running());
    const std::uint64_t end = table().commands.end();
    submit("next");
    EXPECT_EQ(CommandRecord::read(table().commands.from(end).data()).index, last + 1);
}

}  // namespace
}  // namespace quorate::consensus
