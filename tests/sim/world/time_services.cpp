#include "tests/sim/world/time_services.h"

#include "testing/sim/time_service.h"

namespace quorate::sim {

using namespace std::chrono_literals;

TimeServices::TimeServices(World& world, std::uint64_t seed)
    : world_(world), random_(seed ^ 0xc10c25ULL) {
    const Profile& profile = world.profile();
    if (!profile.dimensions.clocks) return;
    const bool is_mixed = random_.one_in(4);
    enum class Service : std::uint8_t { chrony, timesyncd, phc2sys } service = {};
    for (Node node = 0; node < world.machines(); ++node) {
        if (node == 0 || is_mixed) service = static_cast<Service>(random_.below(3));
        const Nanos interval = service == Service::phc2sys ? 1s : draw_extreme(random_, 64s, 1024s);
        install_time_service(world.clock(node),
                             {service == Service::chrony, interval, random_.between(0s, interval)});
    }
    discipline();
    if (profile.spec.size - profile.witnesses < 3 || random_.one_in(4)) return;
    const auto faulty = static_cast<Node>(random_.below(world.machines()));
    world.scheduler().after(draw_extreme(random_, 0s, profile.chaos / 2),
                            [this, faulty] { break_clock(faulty); });
}

void TimeServices::discipline() {
    const Nanos truth = SimClock::true_realtime(world_.scheduler().now());
    for (Node node = 0; node < world_.machines(); ++node) {
        SimClock& clock = world_.clock(node);
        clock.step_realtime(truth + (node == faulty_ ? offset_ : 0s) - clock.realtime());
    }
    world_.scheduler().after(100ms, [this] { discipline(); });
}

void TimeServices::break_clock(Node node) {
    faulty_ = node;
    // A time service that follows a wrong source still calls the clock synchronised.
    world_.clock(node).set_time_service(random_.one_in(3));
    const std::string name = "n" + std::to_string(node);
    if (world_.profile().member.clock == ActionClock::tai && random_.one_in(2)) {
        offset_ = -37s;
        return world_.trace(name + " lacks the TAI offset");
    }
    const Nanos step = draw_extreme(random_, 0s, random_.one_in(4) ? 3600s : 1s);
    offset_ = random_.one_in(2) ? step : -step;
    world_.trace(name + " has a clock that is off by " + std::to_string(offset_ / 1ms) + " ms");
}

void TimeServices::end_faults() {
    if (faulty_) world_.clock(*faulty_).set_time_service(true);
    faulty_.reset();
}

}  // namespace quorate::sim
