// The card of a durable member is restored from an image, cloned, damaged, slow or hung.
#include <gtest/gtest.h>

#include "storage/file_names.h"
#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class Cards : public testing::Test, protected SmallWorld {
protected:
    explicit Cards(bool auto_repair = false, Node size = 3, Node spares = 0, Node witnesses = 0)
        : SmallWorld(profile_with(auto_repair, size, spares, witnesses)) {
        world_.dismiss_referee();  // Its invariants assume that disks keep their contents.
        world_.on_event = [this](Process& process, const Event& event) {
            if (const auto* refused = std::get_if<Refused>(&event))
                refusals_[process.node] = refused->reason;
            if (const auto* disk = std::get_if<DiskChanged>(&event))
                disk_states_.push_back(disk->state);
        };
        for (Node node = 0; node < size; ++node) world_.start(node);
        await_spare_voters((size - 1) / 2);
    }
    static Profile profile_with(bool auto_repair, Node size, Node spares, Node witnesses) {
        Profile profile = group_of(size, true);
        profile.member.auto_repair = auto_repair;
        profile.machines += spares;
        profile.witnesses = witnesses;
        profile.dimensions.disks = true;  // makes stop() a clean stop
        profile.compaction = {.after_entries = 40, .keep_entries = 4};
        return profile;
    }

    const GroupStatus& status(Node node) { return world_.process(node)->mailbox.status(); }
    bool has_lease_holder() {
        return std::ranges::any_of(world_.processes(), &Process::holds_lease);
    }
    void await_spare_voters(std::uint32_t count = 1) {
        const auto agrees = [count](const Process* each) {
            return each->mailbox.status().may_fail == count;
        };
        EXPECT_TRUE(world_.run_until(20s, [&] {
            return has_lease_holder() && std::ranges::all_of(world_.processes(), agrees);
        })) << world_.describe();
    }
    bool has(Node node, const std::string& path) {
        return world_.runs(node) && world_.process(node)->mailbox.registry().find(path) != nullptr;
    }
    void write(Node node, const std::string& path) {
        for (int attempt = 0; attempt < 20 && !has(node, path); ++attempt) {
            ASSERT_TRUE(world_.runs(node)) << refusals_[node];
            io::SendTransaction change;
            change.parts.emplace_back(registry::Create{.path = path});
            world_.submit(*world_.process(node), std::move(change));
            world_.run_until(1s, [&] { return has(node, path); });
        }
        EXPECT_TRUE(has(node, path)) << world_.describe();
    }
    void start(std::initializer_list<Node> nodes) {
        for (const Node node : nodes) world_.start(node);
    }
    void stop(std::initializer_list<Node> nodes) {
        for (const Node node : nodes) {
            world_.submit(*world_.process(node), io::LeaveGroup{0, true});
            EXPECT_TRUE(exits(node));
        }
    }
    bool exits(Node node) {
        return world_.run_until(10s, [&] { return !world_.runs(node); });
    }
    void expect_refusal(Node node, const std::string& reason) {
        EXPECT_TRUE(exits(node)) << world_.describe();
        EXPECT_NE(refusals_[node].find(reason), std::string::npos) << refusals_[node];
        refusals_.erase(node);
    }
    /// Stops all members, and gives member 2 an image that lacks its last start and "/late".
    void restore_one_image() {
        stop({2});
        const DiskImage image = world_.disk_image(2);
        start({2});
        write(2, "/late");
        await_spare_voters();
        stop({2, 1, 0});
        world_.replace_disk(2, image);
    }
    /// Makes members 1 and 2 continue from backups that lack "/late". Member 0 stays off.
    void restore_majority(bool backs_up_stopped, int later_writes) {
        if (backs_up_stopped) stop({2, 1, 0});
        const DiskImage images[] = {world_.disk_image(1), world_.disk_image(2)};
        start({0, 1, 2});
        write(0, "/late");
        stop({0, 1, 2});
        for (const Node node : {1, 2}) world_.replace_disk(node, images[node - 1]);
        start({1, 2});
        for (int i = 0; i < later_writes; ++i) write(1 + i % 2, "/other" + std::to_string(i));
    }
    void damage(Node node, const std::string& prefix) {
        DiskImage image = world_.disk_image(node);
        for (auto& [name, bytes] : image.files) {
            if (name.starts_with(prefix)) bytes[100] ^= 1;
        }
        world_.replace_disk(node, image);
    }
    void expect_no_repair(Node node) {
        const DiskImage before = world_.disk_image(node);
        start({node});
        run_for(20s);
        EXPECT_TRUE(world_.disk_image(node).files == before.files);
        EXPECT_NE(status(node).join_problem, "");
    }
    void expect_failover(const std::function<Nanos(Node)>& sync_time) {
        for (Node node = 0; node < world_.machines(); ++node)
            world_.set_sync_time(node, sync_time(node));
        for (int round = 0; round < 5; ++round) {
            write(0, "/n" + std::to_string(round));
            await_spare_voters((world_.machines() - 1) / 2);
            const Node leader = world_.leader().value();
            const raft::Term term = status(leader).term;
            world_.kill(leader, round % 2 == 0);
            ASSERT_TRUE(world_.run_until(10s, [&] { return has_lease_holder(); }))
                << world_.describe();
            EXPECT_LE(status(world_.leader().value()).term, term + 3);
            start({leader});
        }
    }

    std::map<Node, std::string> refusals_;
    std::vector<DiskState> disk_states_;
};

TEST_F(Cards, AnOldImageIsRefusedAfterTheWholeGroupHasRestarted) {
    restore_one_image();
    start({0, 1, 2});
    expect_refusal(2, "outdated copy");
    write(0, "/next");
}

TEST_F(Cards, AnOldImageElectsNoLeaderEvenAfterFurtherStartsInIsolation) {
    restore_one_image();
    for (int starts = 0; starts < 3; ++starts) {
        start({2});
        run_for(1s);
        world_.kill(2);
    }
    world_.on_turned = [](Process& process) { EXPECT_FALSE(process.loop->status().leader); };
    start({1, 2});
    expect_refusal(2, "outdated copy");
}

TEST_F(Cards, TheGroupRemembersTheStartOfAnEvictedMemberAcrossCompaction) {
    restore_one_image();
    start({0, 1});
    for (int i = 0; i < 100; ++i) write(0, "/n" + std::to_string(i));
    ASSERT_EQ(status(0).members.size(), 2U);
    stop({0, 1});
    start({0, 1, 2});
    expect_refusal(2, "outdated copy");
}

TEST_F(Cards, ARefusalLastsAcrossRestartsWithoutAnyPeer) {
    restore_one_image();
    start({0, 1, 2});
    expect_refusal(2, "outdated copy");
    stop({0, 1});
    start({2});
    expect_refusal(2, "outdated copy");
}

TEST_F(Cards, AnIntactMemberRejoinsAfterMoreStartsThanItsDirectoryRemembers) {
    stop({2, 1, 0});
    for (std::size_t starts = 0; starts <= base::Lineage::max_tokens; ++starts) {
        start({2});
        world_.kill(2);
    }
    start({0, 1, 2});
    write(2, "/back");
}

TEST_F(Cards, TheCloneOfARunningLeaderOrFollowerIsRefused) {
    world_.power_off(2);
    for (const Node original : {0, 1}) {
        write(original, "/before" + std::to_string(original));
        const raft::Term term = status(0).term;
        world_.replace_disk(2, world_.disk_image(original));
        start({2});
        expect_refusal(2, "clone");
        write(original, "/after" + std::to_string(original));
        EXPECT_EQ(status(0).term, term);
    }
}

class SoleVoter : public Cards {
protected:
    SoleVoter() : Cards(false, 1, 1) {
        world_.deploy(2);
        write(0, "/early");
    }

    void expect_no_lease_until_refused(Node node, const std::string& reason) {
        world_.on_turned = [node](Process& process) {
            EXPECT_FALSE(process.node == node && process.holds_lease());
        };
        expect_refusal(node, reason);
    }
};

TEST_F(SoleVoter, RefusesItsClone) {
    world_.replace_disk(1, world_.disk_image(0));
    start({1});
    expect_no_lease_until_refused(1, "clone");
    write(0, "/next");
}

class OneSeatOfTwo : public testing::Test, protected SmallWorld {
protected:
    OneSeatOfTwo() : SmallWorld(with_machine_for_clone()) {}

    static Profile with_machine_for_clone() {
        Profile profile = group_of(2, true);
        profile.spec.max_voters = 1;
        profile.beacon = false;
        profile.machines = 3;
        return profile;
    }
};

TEST_F(OneSeatOfTwo, ACloneWithoutSeedsOrPeersFindsItsOriginal) {
    world_.dismiss_referee();
    for (Node node = 0; node < 2; ++node) world_.start(node);
    run_for(5s);
    const Node voter = world_.leader().value();
    const Node clone = 2;
    world_.power_off(1 - voter);
    world_.replace_disk(clone, world_.disk_image(voter));
    world_.configure = [](Node, group::LoopOptions& options) { options.member.seeds.clear(); };
    world_.start(clone);
    EXPECT_TRUE(world_.run_until(
        10s, [&] { return !world_.runs(clone) || world_.process(clone)->holds_lease(); }));
    EXPECT_FALSE(world_.runs(clone));
    EXPECT_TRUE(world_.process(voter)->holds_lease());
}

TEST_F(SoleVoter, PrevailsOverAnOlderImageThatStartsAtTheSameTime) {
    world_.replace_disk(1, world_.disk_image(0));
    write(0, "/late");
    stop({0});
    start({1, 0});
    expect_no_lease_until_refused(1, "clone");
    EXPECT_TRUE(has(0, "/late"));
}

TEST_F(SoleVoter, PrevailsOverACloneThatHasLedInIsolation) {
    world_.replace_disk(1, world_.disk_image(0));
    world_.network().cut(0, 1);
    world_.network().cut(1, 0);
    start({1});
    write(1, "/other");
    world_.network().mend_all();
    expect_refusal(1, "may hold the only copy");
    write(0, "/next");
}

TEST_F(SoleVoter, KeepsItsLastWriteIfItReturnsBesideALeadingClone) {
    world_.replace_disk(1, world_.disk_image(0));
    write(0, "/late");
    world_.kill(0);
    start({1});
    write(1, "/other");
    start({0});
    expect_no_lease_until_refused(0, "may hold the only copy");
}

TEST_F(Cards, TheOriginalPrevailsIfItStartsTogetherWithItsClone) {
    stop({2, 1, 0});
    world_.replace_disk(2, world_.disk_image(1));
    start({0, 2});
    run_for(20ms);
    start({1});
    expect_refusal(2, "clone");
    write(1, "/next");
}

TEST_F(Cards, AMemberKeepsItsDataIfARestoredMajorityHasCompactedItsLog) {
    restore_majority(false, 100);
    start({0});
    expect_refusal(0, "conflict with the group's log");
    write(1, "/next");
    stop({1, 2});
    start({0});
    run_for(1s);
    EXPECT_TRUE(has(0, "/late"));
}

TEST_F(Cards, AMemberOfTheAbandonedHistoryDoesNotStopARestoredMajorityThatRestarts) {
    restore_majority(true, 5);
    stop({1, 2});
    start({0, 1, 2});
    expect_refusal(0, "conflict with the group's log");
    write(1, "/next");
}

TEST_F(Cards, AHungDiskIsReportedAndDoesNotCountAsASpareVoter) {
    for (const Node offset : {1, 0}) {
        const Node leader = world_.leader().value();
        const Node hung = (leader + offset) % 3;
        world_.process(hung)->disk->hold_for(15s);
        write(leader, "/n" + std::to_string(offset));
        await_spare_voters(0);
        EXPECT_TRUE(status(hung).disk_stalled);
        await_spare_voters(1);
        EXPECT_FALSE(status(hung).disk_stalled);
        EXPECT_EQ(std::exchange(disk_states_, {}),
                  (std::vector{DiskState::stalled, DiskState::usable}));
    }
}

TEST_F(Cards, ALeaderThatCannotCommitIsReplacedOnlyIfTheOthersCan) {
    const Node leader = world_.leader().value();
    const Node follower = (leader + 1) % 3;
    const Node remote = (leader + 2) % 3;
    world_.process(leader)->disk->hold_for(200s);
    world_.kill(remote);
    EXPECT_FALSE(world_.run_until(20s, [&] { return !world_.process(leader)->holds_lease(); }));

    world_.network().cut(leader, remote);
    world_.network().cut(remote, leader);
    world_.start(remote);
    run_for(5s);
    write(follower, "/after");
    EXPECT_TRUE(has(follower, "/after"));
}

TEST_F(Cards, ALeaderThatCannotCommitIsReplacedIfOnlyAVotersRepliesAreLost) {
    const Node leader = world_.leader().value();
    const Node follower = (leader + 1) % 3;
    world_.process(leader)->disk->hold_for(200s);
    world_.network().cut((leader + 2) % 3, leader);
    run_for(15s);
    write(follower, "/after");
    EXPECT_TRUE(has(follower, "/after"));
}

TEST_F(Cards, SlowDisksElectALeader) {
    expect_failover([](Node) { return 80ms; });
}

TEST_F(Cards, ASlowAndAFastDiskElectALeader) {
    expect_failover([](Node node) { return node == 0 ? 0ms : 500ms; });
}

TEST_F(Cards, LeadershipIsTransferredToAMemberWithASlowDisk) {
    const Node leader = world_.leader().value();
    const Node target = (leader + 1) % 3;
    world_.set_sync_time(target, 400ms);
    write(target, "/n");
    run_for(2s);
    world_.submit(*world_.process(leader), io::TransferLeadership{0, status(target).id});
    EXPECT_TRUE(world_.run_until(5s, [&] { return world_.process(target)->holds_lease(); }));
}

class TwelveCards : public Cards {
protected:
    TwelveCards() : Cards(false, 12) {}
};

TEST_F(TwelveCards, SlowDisksElectALeader) {
    expect_failover([](Node node) { return 500ms - node * 30ms; });
}

class HealingCards : public Cards {
protected:
    HealingCards() : Cards(true) {}
};

TEST_F(HealingCards, AnOldImageIsReplacedByTheGroupsData) {
    const MemberId before = status(2).id;
    restore_one_image();
    start({0, 1, 2});
    write(2, "/next");
    await_spare_voters();
    EXPECT_TRUE(has(2, "/late"));
    EXPECT_NE(status(2).id, before);
    const MemberId repaired = status(2).id;
    stop({2});
    start({2});
    write(2, "/restarted");
    EXPECT_EQ(status(2).id, repaired);
}

TEST_F(HealingCards, ACloneTakesThePlaceOfTheDeadMember) {
    const MemberId original = status(1).id;
    world_.power_off(2);
    world_.replace_disk(2, world_.disk_image(1));
    start({2});
    write(2, "/next");
    await_spare_voters();
    EXPECT_EQ(status(1).id, original);
    EXPECT_NE(status(2).id, original);
}

TEST_F(HealingCards, ADamagedMemberWaitsUntilTheOthersHaveALeader) {
    for (const std::string file : {"log-", "state-"}) {
        stop({1});
        write(2, '/' + file);
        stop({2, 0});
        damage(2, file);
        start({1});
        expect_no_repair(2);
        EXPECT_FALSE(has_lease_holder());
        start({0});
        await_spare_voters();
        EXPECT_TRUE(has(2, '/' + file));
    }
}

TEST_F(HealingCards, ADamagedMemberKeepsItsFilesBesideAGroupOfBlankMachines) {
    write(2, "/only");
    stop({2, 1, 0});
    damage(2, "state-");
    for (const Node node : {0, 1}) world_.replace_disk(node, {{}, {9, node}});
    start({0, 1});
    expect_no_repair(2);
    EXPECT_TRUE(has_lease_holder());
}

TEST_F(HealingCards, ADamagedMemberKeepsItsFilesBesideARestoredMajority) {
    restore_majority(false, 20);
    for (const char* file : {"state-", "log-"}) {
        damage(0, file);
        expect_no_repair(0);
        world_.kill(0);
    }
}

TEST_F(HealingCards, AnIntactMemberDoesNotAdoptTheHistoryOfARestoredMajority) {
    restore_majority(true, 20);
    start({0});
    expect_refusal(0, "conflict with the group's log");
    EXPECT_FALSE(world_.disk_image(0).files.contains(storage::only_joins));
    write(1, "/next");
}

class HealingPairWithWitness : public Cards {
protected:
    HealingPairWithWitness() : Cards(true, 3, 0, 1) {}
};

TEST_F(HealingPairWithWitness, ADirectoryIsRefusedIfTheRoleChangesToOrFromWitness) {
    for (const Node node : {1, 2}) {
        stop({node});
        world_.configure = [node](Node, group::LoopOptions& options) {
            options.member.role = node == 1 ? Role::member : Role::witness;
        };
        start({node});
        expect_refusal(node, "start with its former role");
        world_.configure = nullptr;
        start({node});
        write(0, "/n" + std::to_string(node));
        await_spare_voters();
    }
}

TEST_F(HealingPairWithWitness, TheLastStoredCopyIsKeptWhileTheLeadersDiskHangs) {
    const Node leader = world_.leader().value();
    const Node follower = 2 - leader;
    world_.process(leader)->disk->hold_for(30s);
    write(leader, "/last");
    world_.kill(follower);
    damage(follower, "state-");
    expect_no_repair(follower);
    EXPECT_NE(status(follower).join_problem.find("only stored copy"), std::string::npos)
        << status(follower).join_problem;
    EXPECT_TRUE(world_.run_until(30s, [&] { return has(follower, "/last"); })) << world_.describe();
}

}  // namespace
}  // namespace quorate::sim
