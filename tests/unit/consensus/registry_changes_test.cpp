// Registry commands in the state machine: authorization, deduplication, and the removal of a
// session's nodes.
#include <gtest/gtest.h>

#include "tests/unit/consensus/group_story.h"

namespace quorate::consensus {
namespace {

using registry::Lifetime;

/// A group of three with helpers that apply single registry changes.
struct Plant : GroupStory {
    Plant() : GroupStory(3) {}

    /// Recreates the group with member 3 supporting only protocol level 1.
    void found_with_an_old_member() {
        Founding founding = machine.founding();
        founding.roster[2].level = 1;
        machine = StateMachine(founding);
    }
    void update_it() {
        Join again{record(3)};
        again.member.run = 1;
        apply(again);
        apply(RaiseLevel{2});
    }

    const RegistryChanged* ask(std::uint64_t who, registry::Part part) {
        effects = apply(
            ChangeRegistry{.from = member(who), .request = ++request, .parts = {std::move(part)}});
        return only<RegistryChanged>(effects);
    }
    const RegistryChanged* create(std::uint64_t who, std::string path, Lifetime lifetime) {
        return ask(who, registry::Create{
                            .path = std::move(path), .lifetime = lifetime, .make_parents = true});
    }
    bool has(std::string_view path) const {
        return machine.registry().tree().find(path) != nullptr;
    }
    std::uint64_t session_of(std::uint64_t who) const { return machine.sessions().at(member(who)); }

    Effects effects;
    std::uint64_t request = 0;
};

TEST(RegistryChanges, LargeNodeDataRequiresProtocolLevel2) {
    Plant plant;
    plant.found_with_an_old_member();
    const auto is_taken = [&](std::size_t bytes) {
        const Payload data(std::string(bytes, 'x'));
        const bool made =
            !plant.ask(1, registry::Create{.path = "/", .data = data, .numbered = true})
                 ->outcome.error;
        EXPECT_EQ(!plant.ask(1, registry::Set{"/", data})->outcome.error, made);
        return made;
    };
    EXPECT_TRUE(is_taken(1'000'000));
    EXPECT_FALSE(is_taken(1'000'001));
    plant.update_it();
    EXPECT_TRUE(is_taken(16 << 20));
    EXPECT_FALSE(is_taken((16 << 20) + 1));
    const auto restored = StateMachine::restore(plant.machine.serialize());
    ASSERT_TRUE(restored);
    EXPECT_EQ(view(restored->registry().tree().root().data).size(), 16u << 20);
}

TEST(RegistryChanges, SettingNodeCountersRequiresProtocolLevel2) {
    Plant plant;
    plant.found_with_an_old_member();
    EXPECT_EQ(plant.ask(1, registry::SetStat{"/", 50}), nullptr);
    EXPECT_NE(only<Malformed>(plant.effects), nullptr) << "as at the old member";
    EXPECT_TRUE(plant.machine.seen_requests().all().empty());
    plant.update_it();
    ASSERT_NE(plant.ask(1, registry::SetStat{"/", 50}), nullptr);
    EXPECT_EQ(plant.machine.registry().tree().root().children_ever, 50u);
}

TEST(RegistryChanges, SnapshotPreservesAModifiedRootNodeEvenIfItsVersionsAreZero) {
    const auto root_after = [](registry::Part part, registry::SetStat stat) {
        Plant plant;
        plant.ask(1, std::move(part));
        plant.ask(1, std::move(stat));
        return StateMachine::restore(plant.machine.serialize())->registry().tree().root();
    };
    EXPECT_EQ(view(root_after(registry::Set{"/", Payload("x")}, {"/"}).data), "x");
    EXPECT_TRUE(root_after(registry::SetAccess{"/", {{"world:anyone"}}}, {"/"}).access);
    EXPECT_EQ(root_after(registry::Check{"/"}, {.path = "/", .created_ms = 7}).created_ms, 7);
    EXPECT_EQ(root_after(registry::Check{"/"}, {.path = "/", .changed_ms = 7}).changed_ms, 7);
}

TEST(RegistryChanges, AreIgnoredIfTheSenderIsNoLongerAMember) {
    Plant plant;
    plant.leave(3);
    EXPECT_EQ(plant.create(3, "/a", Lifetime::persistent), nullptr);
    EXPECT_FALSE(plant.has("/a"));
    ASSERT_NE(plant.create(2, "/a", Lifetime::persistent), nullptr);
    EXPECT_TRUE(plant.has("/a"));
}

TEST(RegistryChanges, AreAppliedOnceIfRetried) {
    Plant plant;
    ChangeRegistry change{.from = member(1), .request = 5};
    change.parts.emplace_back(registry::Create{.path = "/n-", .numbered = true});
    const Effects first = plant.apply(change);
    const auto* done = only<RegistryChanged>(first);
    ASSERT_NE(done, nullptr);
    change.again = true;
    const Effects second = plant.apply(change);
    const auto* again = only<Repeated>(second);
    ASSERT_NE(again, nullptr);
    EXPECT_EQ(again->index, done->index);
    EXPECT_EQ(plant.machine.registry().tree().root().children.size(), 1u);
}

TEST(RegistryChanges, StayRejectedIfRetried) {
    Plant plant;
    ChangeRegistry change{.from = member(1), .request = 5, .parts = {registry::Remove{"/none"}}};
    plant.apply(change);
    plant.machine = *StateMachine::restore(plant.machine.serialize());
    change.again = true;
    const Effects second = plant.apply(change);
    const auto* again = only<Repeated>(second);
    ASSERT_NE(again, nullptr);
    EXPECT_TRUE(again->refused);
    EXPECT_EQ(again->index, plant.index - 1);
}

TEST(RegistryChanges, ChangeNumbersIncreaseAcrossIncarnations) {
    GroupStory former(1);
    Founding next = founded_by(1);
    ++next.epoch;
    StateMachine later(next);
    const Command change =
        ChangeRegistry{.from = member(1), .request = 1, .parts = {registry::Create{.path = "/a"}}};
    former.index = 1'000'000;
    former.apply(change);
    later.apply(1, encode(change));
    EXPECT_LT(former.machine.registry().tree().find("/a")->created_at,
              later.registry().tree().find("/a")->created_at);
}

TEST(RegistryChanges, EvictedMemberKeepsItsLocksUntilTheEndLocksCommand) {
    Plant plant;
    plant.create(2, "/web/two", Lifetime::ephemeral);
    plant.create(2, "/disk/two", Lifetime::lock);
    const std::uint64_t session = plant.session_of(2);
    plant.leave(2, Departure::lost);
    EXPECT_FALSE(plant.has("/web/two"));
    EXPECT_TRUE(plant.has("/disk/two")) << "it may live, and believe that it holds the lock";
    EXPECT_TRUE(plant.machine.orphaned_locks().contains(session));

    const auto copy = StateMachine::restore(plant.machine.serialize());
    ASSERT_TRUE(copy);
    EXPECT_EQ(copy->orphaned_locks(), plant.machine.orphaned_locks());

    plant.apply(EndLocks{session});
    EXPECT_FALSE(plant.has("/disk/two"));
    EXPECT_TRUE(plant.machine.orphaned_locks().empty());
}

TEST(RegistryChanges, ReleaseALeavingMembersLocksImmediately) {
    Plant plant;
    plant.create(2, "/disk/two", Lifetime::lock);
    plant.leave(2, Departure::left);
    EXPECT_FALSE(plant.has("/disk/two"));
    EXPECT_TRUE(plant.machine.orphaned_locks().empty());
}

TEST(RegistryChanges, RemovingTheLastOrphanedLockForgetsItsSession) {
    Plant plant;
    plant.create(2, "/disk/two", Lifetime::lock);
    plant.leave(2, Departure::lost);
    plant.join(2);
    plant.ask(2, registry::Remove{"/disk/two"});
    EXPECT_TRUE(plant.machine.orphaned_locks().empty()) << "as whoever is given the state sees it";
}

TEST(RegistryChanges, EndLocksCommandDoesNotReleaseTheLocksOfALiveSession) {
    Plant plant;
    plant.create(2, "/disk/two", Lifetime::lock);
    plant.apply(EndLocks{plant.session_of(2)});
    EXPECT_TRUE(plant.has("/disk/two"));
}

TEST(RegistryChanges, RejoiningMemberGetsANewSession) {
    Plant plant;
    const std::uint64_t former = plant.session_of(2);
    plant.create(2, "/disk/two", Lifetime::lock);
    plant.leave(2, Departure::lost);
    plant.join(2);
    EXPECT_GT(plant.session_of(2), former);
    EXPECT_TRUE(plant.machine.orphaned_locks().contains(former));
}

}  // namespace
}  // namespace quorate::consensus
