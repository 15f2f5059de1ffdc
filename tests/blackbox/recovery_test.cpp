// `quorate recover` ends only a group that has stopped working, and the advice that members and
// commands print discards no more than it states.
#include "durable_members.h"

namespace quorate::blackbox {
namespace {

namespace fs = std::filesystem;

class Recovery : public Durable {
protected:
    /// Runs `recover` on member 2 while the others go on and write /later. Member 2 must then exit.
    void recover_by_mistake() {
        start_with_data();
        stop(2);
        put(*members_[0], "/later");
        expect_text(mend("recover", 2, {"--yes"}),
                    {"use `quorate repair` instead", "run `quorate repair --undo` here"});
        start(2);
        expect_exit(2, 77, both_choices_);
        expect_history({"/before", "/later"});
    }
    /// Recovers member 0, which writes /recovered and stops. The unrepaired members then write
    /// /unrepaired, and must exit when member 0 restarts.
    void meet_the_unrepaired() {
        start_with_data();
        for (auto& member : members_) member.reset();
        mend("recover", 0, {"--yes"});
        put(start(0), "/recovered");
        stop(0);
        members_[0].reset();
        start(1);
        put(start(2), "/unrepaired");
        await_stored(2, say(*members_[2], "stored"));
        start(0);
        for (const std::size_t i : {1, 2}) expect_exit(i, 77, both_choices_);
    }
    /// Replaces members 1 and 2 with blank ones, and waits until both have stored that member 0
    /// holds the data.
    void replace_the_majority() {
        start_with_data();
        for (const std::size_t i : {1, 2}) members_[i].reset();
        for (const std::size_t i : {1, 2}) {
            fs::remove_all(directory(i));
            await_advice(start(i), "run `quorate recover` on the most complete");
        }
    }

    /// Deletes the contents of the stopped member 2's files whose names start with `prefix`.
    void empty_files(const std::string& prefix) {
        for (const auto& file : fs::directory_iterator(directory(2))) {
            if (file.path().filename().string().starts_with(prefix)) fs::resize_file(file, 0);
        }
    }
    /// Expects that `recover` refuses member 2 with `advice`, and that member 0 then recovers.
    void expect_recovery_from_another(const std::string& advice) {
        const Ended refused = run({"recover", "--yes", "--data-dir", directory(2)});
        EXPECT_EQ(refused.status, 73);
        expect_text(refused.errors, {advice});
        recover_from(0);
        expect_history({"/before"});
    }

    const Arguments both_choices_{
        "To discard this data and join that incarnation, run `quorate repair`",
        "To keep it and discard that incarnation's writes, stop all members"};
};

TEST_F(Recovery, ARestoreDrillStopsAndTheGroupGoesOn) {
    start_with_data();
    stop(2);
    const std::string backup = folder_ / "backup";
    fs::copy(directory(2), backup);
    await_one_to_spare(start(2));
    put(*members_[0], "/today");
    ASSERT_EQ(run({"recover", "--yes", "--data-dir", backup}).status, 0);
    Arguments arguments = options(2);
    *std::find(arguments.begin(), arguments.end(), directory(2)) = backup;
    for (int start = 0; start < 2; ++start)
        EXPECT_EQ(Member("drill", arguments).process.await_exit(), 77);
    expect_history({"/before", "/today"});
}

TEST_F(Recovery, RepairAfterAMistakenRecoveryKeepsTheGroupsWrites) {
    recover_by_mistake();
    mend("repair", 2);
    start(2);
    expect_history({"/before", "/later"});
}

TEST_F(Recovery, UndoAfterAMistakenRecoveryBringsTheMemberBack) {
    recover_by_mistake();
    mend("repair", 2, {"--undo"});
    await_one_to_spare(start(2));
    expect_history({"/before", "/later"});

    // The recovered files still hold their refusal.
    stop(2);
    expect_text(mend("repair", 2, {"--undo"}), {"were refused, it exits again"});
    for (auto& member : members_) member.reset();
    start(2);
    expect_exit(2, 77, both_choices_);
}

TEST_F(Recovery, RepairingTheUnrepairedKeepsTheRecoveredWrites) {
    meet_the_unrepaired();
    for (const std::size_t i : {1, 2}) {
        mend("repair", i);
        start(i);
    }
    expect_history({"/before", "/recovered"}, {"/unrepaired"});
}

TEST_F(Recovery, RecoveringALoserKeepsTheLosersWrites) {
    meet_the_unrepaired();
    recover_from(2);
    expect_history({"/before", "/unrepaired"}, {"/recovered"});
}

TEST_F(Recovery, RepairingARecoveryWithoutAQuorumKeepsThePredecessorsWrites) {
    members_.resize(5);
    start_with_data();
    for (auto& member : members_) member.reset();
    mend("recover", 0, {"--yes"});
    put(start(0), "/recovered");
    mend("repair", 1);
    start(1);
    const auto has_two_voters = [&] {
        const std::string listed =
            run({"members", "--json", "--connect", members_[0]->endpoint}).output;
        return listed.find("\"voter\":true") != listed.rfind("\"voter\":true");
    };
    for (const auto until = std::chrono::steady_clock::now() + patience; !has_two_voters();) {
        ASSERT_LT(std::chrono::steady_clock::now(), until);
        members_[0]->process.await_event("seats", Duration(100));
    }
    members_[1].reset();
    await_advice(*members_[0], "for a quorum");
    for (const std::size_t i : {2, 3, 4}) start(i);
    for (const std::size_t i : {2, 3, 4})
        expect_exit(i, 77, {"That incarnation has no quorum", "and restart this member"});
    members_[0].reset();
    for (const std::size_t i : {0, 1}) mend("repair", i);
    start_all();
    expect_history({"/before"}, {"/recovered"});
}

TEST_F(Recovery, AStrayGroupOfOneCanKeepItsDataOrJoinTheGroup) {
    const Arguments alone{"--size", "1", "--data-dir", directory(3)};
    {
        Member stray("stray", alone);
        put(stray, "/stray");
    }
    start_with_data();
    Arguments connected = alone;
    connected.insert(connected.end(), {"--seed", members_[0]->endpoint});
    Member refused("stray", connected);
    ASSERT_EQ(refused.process.await_exit(), 77);
    expect_text(refused.process.errors(), {"start with that incarnation's size",
                                           "disconnect this machine and run `quorate recover`"});
    mend("recover", 3, {"--yes"});
    {
        Member disconnected("stray", alone);
        EXPECT_EQ(await_data(disconnected, "/stray", "kept"), "kept");
    }
    mend("repair", 3);
    stop(2);
    members_[2] = std::make_unique<Member>("stray", options(3));
    expect_history({"/before"}, {"/stray"});
}

TEST_F(Recovery, BlankReplacementsJoinTheSurvivorOnceItIsRecovered) {
    replace_the_majority();
    stop(0);
    mend("recover", 0, {"--yes"});
    start(0);
    expect_history({"/before"});
}

TEST_F(Recovery, RestartedReplacementsFoundAGroupOnlyAfterTheOperatorAllowsIt) {
    replace_the_majority();
    for (const std::size_t i : {1, 2}) stop(i);
    for (auto& member : members_) member.reset();
    for (const std::size_t i : {1, 2}) start(i);
    for (const std::size_t i : {1, 2}) await_advice(*members_[i], "delete the file data-holders");
    // Without that file, the two found a group within election_max.
    EXPECT_TRUE(members_[2]->process.await_event("joined", Duration(1500)).is_null());
    for (const std::size_t i : {1, 2}) {
        EXPECT_EQ(members_[i]->status()["state"], "outside");
        stop(i);
    }
    for (const std::size_t i : {1, 2}) {
        EXPECT_TRUE(fs::remove(directory(i) + "/data-holders"));
        start(i);
    }
    expect_history({}, {"/before"});
}

TEST_F(Recovery, TheMostCompleteDirectoryHasTheHighestTermAndNotTheLongestLog) {
    start_with_data();
    // Member 2 gets entries that the others lack, because they return to earlier copies.
    for (const std::size_t i : {0, 1}) {
        fs::copy(directory(i), directory(i) + "-copy");
    }
    for (int i = 0; i < 50; ++i) say(*members_[2], "filler " + std::to_string(i));
    await_stored(2, say(*members_[2], "stored"));
    for (auto& member : members_) member.reset();
    for (const std::size_t i : {0, 1}) {
        fs::remove_all(directory(i));
        fs::rename(directory(i) + "-copy", directory(i));
    }

    const auto last_term = [&](std::size_t i) {
        const Json kept = inspected(i);
        Json highest = 0;
        for (const Json& file : kept["files"]) highest = std::max(highest, file["term"]);
        return highest;
    };
    // Each round raises the term. One suffices, unless there was an election after the copies.
    for (int round = 0; last_term(0) <= last_term(2); ++round) {
        ASSERT_LT(round, 10);
        start(1);
        put(start(0), "/later");
        await_stored(0, say(*members_[0], "stored"));
        for (auto& member : members_) member.reset();
    }
    EXPECT_GT(inspected(2)["last_index"], inspected(0)["last_index"]);
    recover_from(0);
    expect_history({"/before", "/later"});
}

TEST_F(Recovery, AWitnessIsRefusedInFavourOfAFullMember) {
    start(0);
    start(1);
    start(2, {"--role", "witness"});
    put(*members_[0], "/before");
    const std::uint64_t index = say(*members_[0], "stored");
    for (const std::size_t i : {0, 2}) await_stored(i, index);
    await_one_to_spare(*members_[0]);
    for (auto& member : members_) member.reset();
    expect_recovery_from_another("recover from the directory of a full member");
}

TEST_F(Recovery, ADirectoryWithoutASnapshotIsRefusedInFavourOfAnother) {
    start_with_data();
    for (auto& member : members_) member.reset();
    empty_files("state-");
    expect_recovery_from_another("no readable snapshot: recover from another member's directory");
}

TEST_F(Recovery, ADirectoryWithoutAnIdIsRefusedInFavourOfAnother) {
    start_with_data();
    for (auto& member : members_) member.reset();
    empty_files("log-");
    expect_recovery_from_another("the member's id: recover from another member's directory");
}

TEST_F(Recovery, TheDirectoryOfAMemberThatLeftIsAcceptedWithAWarning) {
    start_with_data();
    members_[2]->write_command("leave");
    ASSERT_EQ(members_[2]->process.await_exit(), 0);
    for (auto& member : members_) member.reset();
    expect_text(mend("recover", 2, {"--yes"}), {"had left the group", "is missing"});
    start(2);
    expect_history({"/before"});
}

TEST_F(Recovery, UndoBringsBackTheOnlyCopyOfTheData) {
    members_.resize(1);
    start_with_data();
    const std::string id = members_[0]->id;
    const Arguments undo{"repair", "--undo", "--data-dir", directory(0)};
    expect_text(run(undo).errors, {"is in use"});
    stop(0);
    const Ended needless = run(undo);
    EXPECT_EQ(needless.status, 73);
    expect_text(needless.errors, {"nothing to undo"});
    EXPECT_EQ(run({"recover", "--undo", "--yes", "--data-dir", directory(0)}).status, 64);

    expect_text(mend("repair", 0), {"`quorate repair --undo`"});
    expect_text(mend("repair", 0, {"--undo"}), {id.substr(0, 8)});
    EXPECT_EQ(start(0).id, id);
    expect_history({"/before"});
}

TEST_F(Recovery, RerunningAnInterruptedRepairOrUndoFinishesIt) {
    start_with_data();
    stop(2);
    const fs::path data = directory(2);
    const auto expect_refusal = [&](const std::string& advice) {
        const Ended refused = run(member_arguments("m2", options(2)));
        EXPECT_EQ(refused.status, 73);
        expect_text(refused.errors, {advice});
    };
    // Simulate a power loss after the first move of each command.
    std::ofstream(data / "joins") << "repaired";
    fs::create_directory(data / "set-aside-1");
    fs::rename(data / "member", data / "set-aside-1/member");
    expect_refusal("run `quorate repair` again");
    mend("repair", 2);
    fs::rename(data / "set-aside-2", data / "undo-source");
    expect_refusal("run `quorate repair --undo` again");
    mend("repair", 2, {"--undo"});
    EXPECT_EQ(inspected(2)["id"], members_[2]->id);
    start(2);
    expect_history({"/before"});
}

}  // namespace
}  // namespace quorate::blackbox
