// Tests hosts that change their IP addresses while their members run. The invariant checkers verify
// that leases never overlap.
#include <gtest/gtest.h>

#include <array>
#include <ostream>

#include "tests/sim/rules/sender_order.h"
#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

enum class Sort : std::uint8_t { in_memory, durable, leaderless };

/// Prints the parameter, which ctest appends to the test's name.
void PrintTo(Sort sort, std::ostream* out) {
    constexpr std::array names{"in_memory", "durable", "leaderless"};
    *out << names.at(static_cast<std::size_t>(sort));
}

/// A group of three members and an observer. Without a beacon, node 0 is the only discovery seed.
class MovingWorld : public SmallWorld {
public:
    static constexpr Node observer = 3;

    MovingWorld(Sort sort, bool beacon, bool observer_keeps_data = true)
        : SmallWorld(profile_of(sort, beacon, observer_keeps_data)) {
        for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
        run_for(5s);
        for (const Process* each : world_.processes()) ids_.push_back(each->loop->id());
        world_.on_event = [this](Process&, const Event& event) {
            departures += std::holds_alternative<MemberLeft>(event) ? 1 : 0;
        };
    }
    using SmallWorld::run_for;
    World& world() { return world_; }
    Node follower() { return world_.leader() == 1u ? 2 : 1; }

    /// Checks that every roster lists all members with their original ids and current endpoints.
    void expect_all_together() {
        for (const Process* each : world_.processes()) {
            const GroupStatus status = each->loop->status();
            EXPECT_EQ(status.endpoint, each->endpoint);
            EXPECT_EQ(status.id, ids_[each->node]);
            EXPECT_EQ(status.members.size(), ids_.size()) << each->label();
            for (const auto& member : status.members) {
                const auto node = std::find(ids_.begin(), ids_.end(), member.id) - ids_.begin();
                ASSERT_LT(static_cast<Node>(node), world_.machines());
                EXPECT_EQ(member.endpoint, world_.process(static_cast<Node>(node))->endpoint)
                    << "as " << each->label() << " has it";
            }
            if (each->loop->raft() != nullptr) {
                EXPECT_TRUE(status.quorum && status.leader) << each->label();
            }
        }
    }

    int departures = 0;

private:
    static Profile profile_of(Sort sort, bool beacon, bool observer_keeps_data) {
        Profile profile = group_of(3, sort == Sort::durable);
        if (sort == Sort::leaderless) profile.spec.kind = Kind::membership;
        profile.observers = 1;
        profile.observers_keep_data = observer_keeps_data;
        profile.machines = 4;
        profile.beacon = beacon;
        profile.disks_stall =
            false;  // A stall of up to 3 s would delay the commit of a new address.
        return profile;
    }

    std::vector<MemberId> ids_;
};

class Moving : public testing::TestWithParam<Sort> {};
INSTANTIATE_TEST_SUITE_P(Groups, Moving,
                         testing::Values(Sort::in_memory, Sort::durable, Sort::leaderless));

TEST_P(Moving, no_member_is_evicted_when_addresses_change_one_at_a_time) {
    MovingWorld group(GetParam(), false);
    for (const Node node : {1u, 2u, MovingWorld::observer, 0u}) {
        group.world().renumber(node, 50 + node, false);
        group.run_for(1s);
        group.expect_all_together();
    }
    group.run_for(5s);
    EXPECT_EQ(group.departures, 0);
}

TEST_P(Moving, members_reconnect_through_the_beacon_when_all_addresses_change_at_once) {
    MovingWorld group(GetParam(), true);
    for (Node node = 0; node < 4; ++node) group.world().renumber(node, 50 + node, false);
    group.run_for(1s);
    group.expect_all_together();
    EXPECT_EQ(group.departures, 0);
}

TEST_P(Moving, members_reconnect_through_the_only_member_that_keeps_its_address) {
    MovingWorld group(GetParam(), false);
    for (Node node = 1; node < 4; ++node) group.world().renumber(node, 50 + node, false);
    group.run_for(2s);
    group.expect_all_together();
}

TEST_P(Moving, two_members_can_swap_addresses) {
    MovingWorld group(GetParam(), false);
    group.world().renumber(group.follower(), MovingWorld::observer + 1, true);
    group.world().renumber(MovingWorld::observer, group.follower() + 1, true);
    group.run_for(3s);
    group.expect_all_together();
}

// The leader is partitioned while its address changes, so its peers get "connection refused" from
// the old address before they learn the new one.
TEST_P(Moving, leader_is_evicted_and_rejoins_if_its_old_address_refuses_connections) {
    MovingWorld group(GetParam(), true);
    World& world = group.world();
    const Node moved = world.leader().value_or(0);
    for (Node other = 0; other < 4; ++other) world.network().cut(moved, other);
    world.renumber(moved, 50, true);
    group.run_for(1500ms);
    EXPECT_GT(group.departures, 0);
    world.network().mend_all();
    group.run_for(3s);
    group.expect_all_together();
}

TEST_P(Moving, peers_stop_sending_to_the_old_address) {
    MovingWorld group(GetParam(), true);
    World& world = group.world();
    const Node moved = group.follower();
    const std::uint32_t former = world.host(moved);
    world.renumber(moved, 50, false);
    group.run_for(3s);
    // Give the old address to the observer, which counts misdirected frames as drops.
    world.renumber(MovingWorld::observer, former, false);
    group.run_for(1s);
    const Process& heir = *world.process(MovingWorld::observer);
    const std::uint64_t dropped = heir.loop->drops()[DropCause::wrong_receiver];
    group.run_for(3s);
    EXPECT_EQ(heir.loop->drops()[DropCause::wrong_receiver], dropped);
    group.expect_all_together();
}

// The observer misses an Append, so it must reply to the leader before the log can give it the
// leader's new endpoint. That endpoint is a configured seed, so it is not reported as newly
// discovered either.
TEST(MovingLeader, LaggingObserverWithoutADataDirectoryCatchesUpFromTheNewAddress) {
    MovingWorld group(Sort::durable, false, false);
    World& world = group.world();
    const Node leader = 0;
    world.submit(*world.process(world.leader().value()),
                 io::TransferLeadership{0, world.process(leader)->loop->id()});
    group.run_for(1s);
    const std::uint32_t seed_address = world.host(leader);
    world.renumber(leader, 50, false);
    group.run_for(3s);
    ASSERT_EQ(world.leader(), leader);
    world.network().weather.hold_when_cut = false;
    world.network().cut(leader, MovingWorld::observer);
    Process& sender = *world.process(leader);
    world.submit(sender, io::SendOrdered{0, Payload(compose_message('o', sender.life, 1, 20))});
    group.run_for(1ms);
    world.renumber(leader, seed_address, false);
    world.network().mend_all();
    group.run_for(5s);
    group.expect_all_together();
    EXPECT_EQ(world.process(MovingWorld::observer)->applied(), sender.applied());
}

TEST(MovingLeader, ReadmitsAnObserverWithoutDataDirectoryThatDeclaredItDead) {
    MovingWorld group(Sort::durable, false, false);
    World& world = group.world();
    const Node leader = 1;
    const auto elect = [&] {
        world.submit(*world.process(world.leader().value()),
                     io::TransferLeadership{0, world.process(leader)->loop->id()});
        group.run_for(1s);
    };
    elect();
    world.network().weather.hold_when_cut = false;
    world.kill(leader);
    group.run_for(1s);
    for (Node node = 0; node < MovingWorld::observer; ++node) {
        world.network().cut(node, MovingWorld::observer);
        world.network().cut(MovingWorld::observer, node);
    }
    group.run_for(3s);
    world.start(leader, true);
    group.run_for(20s);
    elect();
    group.run_for(60s);
    world.network().mend_all();
    group.run_for(10s);
    ASSERT_EQ(world.leader(), leader);
    group.expect_all_together();
}

TEST(MovingDuringAPowerCut, AMemberWhoseAddressAnotherHasIsNotEvictedBeforeThePeerTimeout) {
    MovingWorld group(Sort::durable, true);
    World& world = group.world();
    for (Node node = 0; node < world.machines(); ++node) world.power_off(node);
    const std::uint32_t former = world.host(2);
    world.renumber(2, 50, false);
    world.renumber(0, former, false);
    for (const Node node : {0U, 1U, MovingWorld::observer}) world.start(node);
    ASSERT_TRUE(world.run_until(5s, [&] { return world.leader().has_value(); }));
    // Node 1 must lead, because node 0 sends no Hello to its own address.
    world.submit(*world.process(*world.leader()),
                 io::TransferLeadership{0, world.process(1)->loop->id()});
    group.run_for(world.profile().spec.timing.peer_timeout * 3 / 4);
    ASSERT_EQ(world.leader(), 1U);
    EXPECT_EQ(group.departures, 0);
    world.start(2);
    group.run_for(10s);
    group.expect_all_together();
}

class MovingDuringACatchUp : public testing::Test, protected SmallWorld {
protected:
    MovingDuringACatchUp() : SmallWorld(with_short_log()) {}

    static Profile with_short_log() {
        Profile profile = group_of(3, true);
        profile.compaction = {.after_entries = 40, .keep_entries = 1, .keep_entries_needed = 1};
        return profile;
    }
};

TEST_F(MovingDuringACatchUp, AnOlderSnapshotDoesNotRestoreTheLeadersFormerAddress) {
    for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
    run_for(5s);
    Process& leader = *world_.process(world_.leader().value());
    const Process& follower = *world_.process((leader.node + 1) % 3);
    const raft::Index applied = follower.applied();
    world_.network().weather.hold_when_cut = false;
    world_.network().cut(leader.node, follower.node);
    world_.submit(leader, io::SetProperty{0, {"mode", "manual"}});
    for (std::uint64_t number = 1; number <= 50; ++number) {
        world_.submit(leader,
                      io::SendOrdered{0, Payload(compose_message('o', leader.life, number, 20))});
        run_for(1ms);
    }
    ASSERT_GT(leader.loop->raft()->log().first_index(), applied + 1);
    world_.renumber(leader.node, 50, false);
    run_for(300ms);
    world_.network().mend_all();

    // The rest of the log, with the leader's Join, follows only if the replies reach the leader.
    ASSERT_TRUE(world_.run_until(1s, [&] { return follower.applied() > applied; }));
    run_for(world_.profile().spec.timing.heartbeat);
    EXPECT_EQ(follower.applied(), leader.applied());
}

class RestartAtANewPort : public testing::Test, protected SmallWorld {
protected:
    RestartAtANewPort() : SmallWorld(group_of(5, true)) {}
};

// Two of five members have no quorum, so no Join can update the roster.
TEST_F(RestartAtANewPort, BroadcastReachesTheMemberBeforeItsJoinIsCommitted) {
    for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
    run_for(5s);
    ASSERT_TRUE(world_.leader());
    for (Node node = 1; node < world_.machines(); ++node) world_.power_off(node);
    world_.start(1, true);
    run_for(5s);

    bool has_arrived = false;
    world_.on_event = [&](Process& process, const Event& event) {
        has_arrived |= process.node == 1 && std::holds_alternative<Message>(event);
    };
    Process& sender = *world_.process(0);
    world_.submit(sender, io::SendToGroup{0, Payload(compose_message('g', sender.life, 1, 0))});
    EXPECT_TRUE(world_.run_until(1s, [&] { return has_arrived; })) << world_.describe();
    world_.on_event = nullptr;
}

}  // namespace
}  // namespace quorate::sim
