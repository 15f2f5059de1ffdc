// A simulated group without a workload: its members handle only the test's requests.
//
//   class Crowd : SmallWorld {
//   public:
//       Crowd() : SmallWorld(group_of(50)) { ... }    // has world_ and run_for()
#pragma once

#include "tests/sim/world/world.h"

namespace quorate::sim {

class SmallWorld {
protected:
    explicit SmallWorld(const Profile& profile, std::uint64_t seed = 1)
        : profile_(profile), seed_(seed) {}

    /// Returns a profile with one machine per member.
    static Profile group_of(std::uint32_t members, bool durable = false) {
        Profile profile;
        profile.spec.size = profile.machines = members;
        profile.spec.durable = durable;
        return profile;
    }
    void run_for(Nanos time) { world_.run_for(time); }

private:
    const Profile profile_;
    const std::uint64_t seed_;
    const Story story_{false};
    Counters counters_;

protected:
    World world_{profile_, seed_, story_, counters_};
};

/// A world without a referee, whose machines have all started and run for `warm_up`.
class StartedWorld : protected SmallWorld {
public:
    StartedWorld(const Profile& profile, std::uint64_t seed, Nanos warm_up)
        : SmallWorld(profile, seed) {
        world_.dismiss_referee();
        for (Node node = 0; node < world_.machines(); ++node) world_.start(node);
        run_for(warm_up);
    }
    World& world() { return world_; }
};

}  // namespace quorate::sim
