// Tests active and standby controllers: the lease moves when its holder hangs, resigns or leaves,
// and registry data survives. Each test runs with many seeds.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class Controllers : SmallWorld {
public:
    Controllers(std::uint64_t seed, std::uint32_t size, const MemberOptions& member = {})
        : SmallWorld(profile_of(size, member), seed) {
        world_.dismiss_referee();  // the invariant checkers support only Workload's requests
        world_.on_event = [this](Process&, const Event& event) {
            resets += std::holds_alternative<GroupReset>(event) ? 1 : 0;
        };
        world_.on_exit = [](Node) {};
        for (Node node = 0; node < size; ++node) world_.start(node);
        run_for(3s);
    }
    using SmallWorld::run_for;
    World& world() { return world_; }

    void ask(Node node, io::Command command) {
        world_.submit(*world_.process(node), std::move(command));
    }
    void hang(Node node, bool hangs = true) { world_.set_reading(*world_.process(node), !hangs); }
    /// Gives member 0 the highest priority and member 2 the lowest.
    void rank() {
        ask(0, io::SetPriority{0, 2});
        ask(1, io::SetPriority{0, 1});
        run_for(1s);
    }
    void create(Node node, const char* path,
                registry::Lifetime lifetime = registry::Lifetime::persistent) {
        ask(node, io::SendTransaction{0, {registry::Create{.path = path, .lifetime = lifetime}}});
        run_for(100ms);
    }
    bool sees(Node node, const char* path) {
        return world_.process(node)->mailbox.registry().find(path) != nullptr;
    }
    std::optional<Node> acting() {
        for (const Process* each : world_.processes()) {
            if (each->clock.now().elapsed < each->mailbox.lease_until()) return each->node;
        }
        return std::nullopt;
    }

    int resets = 0;

private:
    static Profile profile_of(std::uint32_t size, const MemberOptions& member) {
        Profile profile = group_of(size);
        profile.member = member;
        return profile;
    }
};

void with_many_seeds(const std::function<void(std::uint64_t)>& story) {
    for (std::uint64_t seed = 1; seed <= 40 && !testing::Test::HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        story(seed);
    }
}

TEST(HungComponent, loses_the_lease_until_it_responds_again) {
    with_many_seeds([](std::uint64_t seed) {
        Controllers plant(seed, 3, {.component_timeout = 100ms});
        plant.rank();
        plant.hang(0);
        plant.run_for(90ms);
        EXPECT_EQ(plant.acting(), 0U);
        plant.run_for(30ms);
        EXPECT_EQ(plant.acting(), 1U);
        plant.world().kill(1);
        plant.run_for(200ms);
        EXPECT_EQ(plant.acting(), 2U);
        plant.hang(0, false);
        plant.run_for(100ms);
        EXPECT_EQ(plant.acting(), 0U);
    });
}

TEST(HungComponent, no_data_is_lost_if_the_leader_dies_while_all_other_components_hang) {
    with_many_seeds([](std::uint64_t seed) {
        Controllers plant(seed, 3, {.component_timeout = 100ms});
        plant.rank();
        plant.create(0, "/setpoint");
        for (const Node node : {2, 1}) plant.hang(node);
        plant.run_for(1s);
        plant.world().kill(0);
        plant.run_for(30s);
        EXPECT_EQ(plant.acting(), std::nullopt);
        plant.hang(2, false);
        plant.run_for(100ms);
        EXPECT_EQ(plant.acting(), 2U);
        EXPECT_TRUE(plant.sees(2, "/setpoint"));
    });
}

TEST(ThirdMember, replicates_missed_writes_to_the_standby_and_transfers_leadership_to_it) {
    with_many_seeds([](std::uint64_t seed) {
        Controllers plant(seed, 3);
        plant.rank();
        plant.world().pause(1);
        plant.run_for(2s);
        plant.create(0, "/setpoint");
        plant.world().kill(0);
        plant.run_for(1s);
        plant.world().resume(1);
        plant.run_for(500ms);
        EXPECT_EQ(plant.acting(), 1U);
        EXPECT_TRUE(plant.sees(1, "/setpoint"));
    });
}

TEST(LeavingLeader, transfers_leadership_to_the_member_with_the_highest_priority) {
    with_many_seeds([](std::uint64_t seed) {
        Controllers plant(seed, 3);
        plant.rank();
        const GroupStatus& status = plant.world().process(1)->mailbox.status();
        const std::uint64_t term = status.term;
        plant.ask(0, io::LeaveGroup{});
        plant.run_for(30ms);
        EXPECT_EQ(plant.acting(), 1U);
        EXPECT_EQ(status.term, term + 1) << "nobody has led in between";
    });
}

TEST(KeptLease, blocks_the_successor_until_it_expires_or_its_holder_resigns) {
    with_many_seeds([](std::uint64_t seed) {
        Controllers plant(seed, 3, {.keeps_lease = true});
        plant.rank();
        plant.ask(0, io::SetPriority{0, 0});
        plant.run_for(60ms);
        EXPECT_EQ(plant.acting(), std::nullopt);
        const bool resigns = seed % 2 == 0;
        if (resigns) plant.ask(0, io::Resign{});
        plant.run_for(resigns ? 20ms : 110ms);
        EXPECT_EQ(plant.acting(), 1U);
    });
}

TEST(KeptLease, IsRenewedUntilItsHolderResignsIfWaitsForResignIsSet) {
    with_many_seeds([](std::uint64_t seed) {
        Controllers plant(seed, 3, {.keeps_lease = true, .waits_for_resign = true});
        const Node holder = plant.acting().value();
        const Node preferred = (holder + 1) % 3;
        const auto status = [&](Node node) {
            return plant.world().process(node)->mailbox.status();
        };
        EXPECT_FALSE(status(holder).successor);
        plant.ask(preferred, io::SetPriority{0, 2});
        for (int step = 0; step < 300; ++step) {
            plant.run_for(10ms);
            ASSERT_EQ(plant.acting(), holder);
        }
        EXPECT_EQ(status(holder).successor, status(preferred).id);
        if (seed % 2 == 0) {
            plant.ask(holder, io::Resign{});
            plant.run_for(20ms);
            EXPECT_EQ(plant.acting(), preferred);
        } else {
            plant.world().kill(preferred);
            plant.run_for(500ms);
            EXPECT_FALSE(status(holder).successor);
            EXPECT_EQ(plant.acting(), holder);
        }
    });
}

TEST(CleanLeaves, lose_no_data_while_one_member_remains) {
    with_many_seeds([](std::uint64_t seed) {
        const auto size = static_cast<Node>(2 + seed % 4);
        const Node stay = seed % 3 == 0 ? size / 2 : 1;
        Controllers plant(seed, size);
        plant.create(size - 1, "/setpoint");
        plant.create(0, "/present", registry::Lifetime::ephemeral);
        for (Node node = stay; node < size; ++node) {
            plant.ask(node, io::LeaveGroup{});
            if (seed % 5 != 0) plant.run_for(500ms);
        }
        plant.run_for(30s);
        EXPECT_EQ(plant.resets, 0);
        EXPECT_EQ(plant.acting(), std::nullopt) << "it has no quorum";
        EXPECT_TRUE(plant.sees(0, "/setpoint"));
        for (Node node = stay; node < size; ++node) plant.world().start(node);
        plant.run_for(3s);
        EXPECT_TRUE(plant.acting());
        for (Node node = 0; node < size; ++node) {
            EXPECT_TRUE(plant.sees(node, "/setpoint"));
            EXPECT_FALSE(plant.sees(node, "/present"));
        }
    });
}

TEST(CleanLeaves, preserve_data_in_a_rolling_restart_of_a_two_member_group) {
    with_many_seeds([](std::uint64_t seed) {
        Controllers plant(seed, 2);
        plant.create(0, "/setpoint");
        for (const Node node : {0, 1, 1, 0}) {
            plant.ask(node, io::LeaveGroup{});
            while (plant.world().process(node) != nullptr) plant.run_for(1ms);
            plant.world().start(node, seed % 2 == 0);
            plant.run_for(2s);
            EXPECT_TRUE(plant.sees(node, "/setpoint"));
        }
    });
}

}  // namespace
}  // namespace quorate::sim
