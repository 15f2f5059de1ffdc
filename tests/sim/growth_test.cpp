// Tests growing a durable group, also with new members that start while the group is still full.
// Each test runs with several seeds and with the invariant checkers enabled.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class GrowingGroup : SmallWorld {
public:
    GrowingGroup(std::uint64_t seed, std::uint32_t size, std::uint32_t later)
        : SmallWorld(profile_of(size, later), seed) {
        world_.on_exit = [this](Node) { ++ended; };
        for (Node node = 0; node < size; ++node) world_.start(node);
        run_for(3s);
        world_.submit(*world_.process(0), io::SendTransaction{0, {registry::Create{"/kept"}}});
        run_for(1s);
        world_.set_size(later);
        world_.deploy(later);
    }
    using SmallWorld::run_for;
    World& world() { return world_; }

    void resize(Node at, std::uint32_t size) {
        world_.submit(*world_.process(at), io::AskForSize{0, size});
    }
    const GroupStatus& status(Node node) { return world_.process(node)->mailbox.status(); }
    bool has_the_data(Node node) {
        return world_.process(node)->mailbox.registry().find("/kept") != nullptr;
    }

    int ended = 0;

private:
    static Profile profile_of(std::uint32_t size, std::uint32_t later) {
        Profile profile = group_of(size, true);
        profile.machines = profile.resize_to = profile.anchors = later;
        profile.member.waits_for_place = true;
        return profile;
    }
};

TEST(GroupOfOne, grows_to_two_only_after_the_second_member_starts) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        SCOPED_TRACE(seed);
        GrowingGroup group(seed, 1, 2);
        group.resize(0, 2);
        group.run_for(2s);
        ASSERT_EQ(group.status(0).size, 1U);
        ASSERT_TRUE(group.status(0).quorum) << "it goes on alone meanwhile";
        group.world().start(1);
        group.run_for(3s);
        ASSERT_EQ(group.status(1).size, 2U);
        ASSERT_TRUE(group.has_the_data(1));
        group.world().kill(1);
        group.run_for(3s);
        ASSERT_FALSE(group.status(0).quorum) << "from now on it takes both";
    }
}

TEST(GroupOfOne, grows_to_three_despite_a_crash_of_any_member) {
    for (std::uint64_t seed = 1; seed <= 24; ++seed) {
        SCOPED_TRACE(seed);
        GrowingGroup group(seed, 1, 3);
        group.world().start(1);
        group.world().start(2);
        group.run_for(1s);
        group.resize(0, 2);
        group.run_for(seed * 13ms);
        const Node victim = seed % 3;
        group.world().kill(victim, seed % 2 == 0);
        group.world().start(victim);
        for (int asked = 0; asked < 20 && group.status(0).size < 3; ++asked) {
            group.run_for(1s);
            group.resize(0, std::min(group.status(0).size + 1, 3U));
        }
        group.run_for(3s);
        ASSERT_EQ(group.ended, 0);
        for (Node node = 0; node < 3; ++node) {
            ASSERT_EQ(group.status(node).may_fail, 1U) << node;
            ASSERT_TRUE(group.has_the_data(node)) << node;
        }
    }
}

TEST(SurplusMember, waits_to_join_a_full_group_until_an_eviction_or_a_resize) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        SCOPED_TRACE(seed);
        GrowingGroup group(seed, 3, 4);
        group.world().start(3);
        group.run_for(11s);
        ASSERT_FALSE(group.status(3).incarnation);
        group.world().kill(2);
        group.run_for(3s);
        ASSERT_TRUE(group.has_the_data(3));
        group.world().start(2);
        group.run_for(3s);
        group.resize(0, 4);
        group.run_for(3s);
        ASSERT_EQ(group.ended, 0);
        ASSERT_EQ(group.status(2).members.size(), 4U);
        ASSERT_EQ(group.status(2).may_fail, 1U);
    }
}

/// Three members with waits_for_place, each configured with another timing.
class MixedTimings : SmallWorld {
public:
    explicit MixedTimings(std::uint64_t seed) : SmallWorld(profile(), seed) {
        world_.configure = [this](Node node, group::LoopOptions& options) {
            const int factor = 1 + static_cast<int>(node + rotation) % 3;
            options.spec.timing = {50ms, factor * 150ms, factor * 300ms, factor * 1000ms};
        };
        world_.on_exit = [](Node node) { ADD_FAILURE() << "member " << node << " was refused"; };
    }
    using SmallWorld::run_for;
    World& world() { return world_; }
    const GroupStatus& status(Node node) { return world_.process(node)->mailbox.status(); }

    Node rotation = 0;  ///< changes which member has which timing

private:
    static Profile profile() {
        Profile profile = group_of(3, true);
        profile.member.waits_for_place = true;
        return profile;
    }
};

TEST(MembersThatWaitForAPlace, AgreeOnOneTimingAndKeepItAfterRestartsAndAReplacement) {
    for (std::uint64_t seed = 1; seed <= 12; ++seed) {
        SCOPED_TRACE(seed);
        MixedTimings group(seed);
        World& world = group.world();
        const DiskImage blank = world.disk_image(2);
        for (const Node node : {0, 1, 2}) world.start(node);
        group.run_for(15s);
        const std::optional<Timing> agreed = group.status(0).timing;
        const auto expect_agreement = [&] {
            for (const Node node : {0, 1, 2}) {
                EXPECT_EQ(group.status(node).may_fail, 1U);
                EXPECT_EQ(group.status(node).timing, agreed);
            }
        };
        expect_agreement();

        ++group.rotation;
        for (const Node node : {0, 1, 2}) world.power_off(node);
        for (const Node node : {0, 1, 2}) world.start(node);
        group.run_for(10s);
        expect_agreement();

        ++group.rotation;
        world.power_off(2);
        world.replace_disk(2, blank);
        world.start(2);
        group.run_for(15s);
        expect_agreement();
    }
}

}  // namespace
}  // namespace quorate::sim
