// Tests a pair whose members have both continued alone during a partition.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

enum class Discovery : std::uint8_t { beacon, seed_at_observer };

/// Machines 0 and 1 are a pair with a cut link, and machine 2 is an observer.
class SplitPair : SmallWorld {
public:
    SplitPair(bool durable, Discovery discovery) : SmallWorld(profile_of(durable, discovery)) {
        world_.dismiss_referee();
        world_.configure = [this, discovery](Node node, group::LoopOptions& options) {
            if (discovery == Discovery::seed_at_observer && node != 2)
                options.member.seeds.push_back(world_.endpoint_of(2));
        };
        for (Node node = 0; node < 3; ++node) world_.start(node);
        run_for(30s);  // A settled pair sends no Hellos, so its Hello targets expire.
        cut(0, 1);
    }
    World& world() { return world_; }
    void cut(Node one, Node other) {
        world_.network().cut(one, other);
        world_.network().cut(other, one);
    }
    bool continue_alone(Node node) {
        world_.submit(*world_.process(node), io::ContinueAlone{});
        return world_.run_until(
            5s, [&] { return world_.process(node)->is_sole_voter() && holds_lease(node); });
    }
    /// Ends the partition, and returns whether only one member holds a lease within `limit`.
    bool heal(Nanos limit) {
        world_.network().mend_all();
        return world_.run_until(limit, [&] { return holds_lease(0) != holds_lease(1); });
    }
    bool holds_lease(Node node) { return world_.runs(node) && world_.process(node)->holds_lease(); }

private:
    static Profile profile_of(bool durable, Discovery discovery) {
        Profile profile = group_of(2, durable);
        profile.spec.pair = true;
        profile.beacon = discovery == Discovery::beacon;
        profile.anchors = 0;
        profile.observers = 1;
        profile.observers_keep_data = durable;
        profile.machines = 3;
        return profile;
    }
};

TEST(SplitPair, OneLeaseEndsSoonAfterAPartitionOfAnyLength) {
    for (const Discovery discovery : {Discovery::beacon, Discovery::seed_at_observer}) {
        for (const bool durable : {false, true}) {
            for (const Nanos length : {0s, 2s, 5s, 9s, 30s}) {
                SplitPair pair(durable, discovery);
                ASSERT_TRUE(pair.continue_alone(0) && pair.continue_alone(1));
                pair.world().run_for(length);
                EXPECT_TRUE(pair.heal(3s)) << length / 1s << " s:" << pair.world().describe();
            }
        }
    }
}

TEST(SplitPair, BeaconsEndOneLeaseAfterBothAddressesHaveChanged) {
    SplitPair pair(false, Discovery::beacon);
    ASSERT_TRUE(pair.continue_alone(0) && pair.continue_alone(1));
    for (const Node node : {0U, 1U}) pair.world().renumber(node, 50 + node, false);
    pair.world().run_for(15s);
    EXPECT_TRUE(pair.heal(3s));
}

TEST(SplitPair, OneLeaseEndsAfterBothMembersHaveRestarted) {
    for (const std::size_t cut_from_observer : {0U, 1U, 2U}) {
        for (const Nanos length : {0s, 5s, 120s}) {
            SplitPair pair(true, Discovery::seed_at_observer);
            World& world = pair.world();
            for (Node node = 0; node < cut_from_observer; ++node) pair.cut(node, 2);
            ASSERT_TRUE(pair.continue_alone(0) && pair.continue_alone(1));
            world.run_for(5s);
            for (const Node node : {0U, 1U}) {
                world.kill(node);
                world.start(node);
                ASSERT_TRUE(world.run_until(5s, [&] { return pair.holds_lease(node); }));
            }
            world.run_for(length);
            EXPECT_TRUE(pair.heal(3s)) << cut_from_observer << ", " << length / 1s << " s";
        }
    }
}

// The senior side wins. It has the lower term in one of the two rounds.
TEST(SplitPair, AnObserverThatStoredTheLosersEntriesStopsAndKeepsThem) {
    for (const Node senior : {0U, 1U}) {
        SplitPair pair(true, Discovery::beacon);
        World& world = pair.world();
        pair.cut(senior, 2);
        std::string refusal;
        world.on_event = [&](Process& process, const Event& event) {
            const auto* refused = std::get_if<Refused>(&event);
            if (refused != nullptr && process.node == 2) refusal = refused->reason;
        };
        ASSERT_TRUE(pair.continue_alone(senior));
        world.run_for(2s);
        ASSERT_TRUE(pair.continue_alone(1 - senior));
        ASSERT_TRUE(world.run_until(1s, [&] {
            return world.process(2)->applied() == world.process(1 - senior)->applied();
        }));
        ASSERT_TRUE(pair.heal(5s));
        world.run_for(10s);
        EXPECT_TRUE(pair.holds_lease(senior));
        EXPECT_NE(refusal.find("conflict with the group's log"), std::string::npos)
            << senior << ": " << refusal << world.describe();
        EXPECT_NE(refusal.find("`quorate recover` on the directory of a full member"),
                  std::string::npos)
            << refusal;
    }
}

}  // namespace
}  // namespace quorate::sim
