// The hosts of a durable group boot one after another, so their first SYNs are lost.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class StaggeredBoot : SmallWorld {
public:
    using SmallWorld::group_of;

    /// Leaves three hosts switched off. Only `intact` has stored the write "/late" and the last
    /// start of `restored`, whose disk is an older image. The third member was off for both.
    StaggeredBoot(const Profile& profile, std::uint64_t seed, Node intact, Node restored)
        : SmallWorld(profile, seed), intact_(intact), restored_(restored) {
        world_.dismiss_referee();  // Its invariants assume that disks keep their contents.
        for (const Node node : {0, 1, 2}) world_.start(node);
        run_for(10s);
        world_.power_off(outdated());
        world_.power_off(restored);
        const DiskImage image = world_.disk_image(restored);
        world_.start(restored);
        run_for(10s);
        io::SendTransaction change;
        change.parts.emplace_back(registry::Create{.path = "/late"});
        world_.submit(*world_.process(intact), std::move(change));
        run_for(2s);
        // A simulated disk may stall for 3 s.
        EXPECT_TRUE(world_.run_until(5s, [&] { return has_write(*world_.process(intact)); }));
        world_.power_off(intact);
        world_.power_off(restored);
        world_.replace_disk(restored, image);
        run_for(10s);
    }

    /// Boots the intact host `delay` after the others. Returns whether the write survives.
    bool keeps_write(Nanos delay) {
        world_.start(restored_);
        world_.start(outdated());
        run_for(delay);
        world_.start(intact_);
        run_for(20s);
        return std::ranges::any_of(world_.processes(), [](const Process* each) {
            return each->holds_lease() && has_write(*each);
        });
    }

private:
    static bool has_write(const Process& process) {
        return process.mailbox.registry().find("/late") != nullptr;
    }
    Node outdated() const { return 3 - intact_ - restored_; }

    Node intact_;
    Node restored_;
};

/// Tries each assignment of the hosts, with and without the beacon, and with one to three seeds.
void expect_write_to_survive(const Timing& timing, Nanos round_trip, Nanos boot_delay) {
    for (std::uint32_t variant = 0; variant < 36; ++variant) {
        Profile profile = StaggeredBoot::group_of(3, true);
        profile.spec.timing = timing;
        profile.lans = 1;
        profile.weather.delay_min = profile.weather.delay_max = round_trip / 2;
        profile.beacon = variant / 6 % 2 == 0;
        profile.anchors = 1 + variant / 12;
        const Node intact = variant % 3;
        const Node restored = (intact + 1 + variant / 3 % 2) % 3;
        EXPECT_TRUE(StaggeredBoot(profile, variant, intact, restored).keeps_write(boot_delay))
            << "variant " << variant << ", election_min " << timing.election_min / 1ms << " ms";
    }
}

TEST(BootOrder, AMemberThatStartsBeforeTheFirstElectionStopsAnOldImage) {
    for (const Timing& timing : {Timing::lan(), Timing::wan()})
        expect_write_to_survive(timing, timing.election_min / 50, timing.election_min / 2);
}

TEST(BootOrder, AnOldImageAwaitsAnObjectionOverALongLink) {
    for (const Timing& timing : {Timing::lan(), Timing::wan()})
        expect_write_to_survive(timing, timing.election_min / 5, timing.election_min / 10);
}

}  // namespace
}  // namespace quorate::sim
