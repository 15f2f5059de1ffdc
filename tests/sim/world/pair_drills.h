// Checks that a settled pair stays available: one member continues after the other's clean stop or
// power cut, and one continuation survives a false statement. Each drill throws RuleBroken.
#pragma once

#include <functional>

#include "tests/sim/world/world.h"

namespace quorate::sim {

class PairDrills {
public:
    /// `settle` must restart the missing members, and run until all have rejoined.
    PairDrills(World& world, std::uint64_t seed, std::function<void()> settle)
        : world_(world), random_(seed ^ 0xd2111ULL), settle_(std::move(settle)) {}

    /// Runs the drills that leave a settled pair behind.
    void run();
    /// Lets both members continue alone, and reconnects them. Dismisses the referee, so the run
    /// must end afterwards.
    void make_false_statement();

private:
    void refuse_beside_running_member(Node node);
    void stop_cleanly(Node node);
    void cut_power(Node node);

    void expect(const std::string& rule, const std::function<bool()>& condition);
    void await_two_voters();
    void drain_links();
    /// Returns the request's error, or nullopt if it has succeeded.
    std::optional<Error> request(Node node, io::Command command);
    void continue_alone(Node node);
    void expect_lease_and_write(const std::string& rule, Node node);
    /// Returns whether a disk may stall for longer than a stopping member waits.
    bool has_stalls() const {
        return world_.profile().spec.durable && world_.profile().disks_stall;
    }
    Node any_member() { return static_cast<Node>(random_.below(2)); }

    World& world_;
    base::Random random_;
    std::function<void()> settle_;
    std::uint64_t written_ = 0;
};

}  // namespace quorate::sim
