// What goes wrong in a seed, and when: drawn from its profile, each for a while, many at a time.
#pragma once

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "tests/sim/world/workload.h"
#include "tests/sim/world/world.h"

namespace quorate::sim {

class Faults {
public:
    Faults(World& world, Workload& workload, std::uint64_t seed)
        : world_(world), workload_(workload), random_(seed) {}

    void begin();
    /// Injects no further faults. Partitions, stopped machines, stalled readers and faulty disks
    /// last until end().
    void freeze();
    /// Ends the faults of one machine, but not those of its links.
    void revive(Node node);
    /// Isolates a machine for a while, mostly the leader. Does nothing after freeze().
    void isolate_now() {
        if (!over_) isolate();
    }
    /// Everything is mended, nobody stopped, and everybody runs.
    void end();
    /// A process ended by itself: it comes back.
    void exited(Node node);

private:
    using Ways = std::vector<std::pair<Node, Node>>;

    void strike_later();
    void watch_for_candidates();
    void strike();
    Fault draw();
    Node any() { return static_cast<Node>(random_.below(world_.machines())); }
    Node leader_or_any();
    Nanos length();
    void tell(const std::string& what) const;

    void cut(Ways ways, const std::string& what, std::optional<Nanos> duration = {});
    void cut_pair(bool both);
    void isolate();
    void mute(Node node);
    void split(bool both);
    void pause(Node node);
    void pause(Node node, Nanos time);
    void strand(int tries = 5000);
    void interrupt_state(int tries = 5000);
    void lose_all_states();
    void shuttle();
    void shuttle_back(std::pair<Node, Node> way, Node other, int tries = 2000);
    void mend_later(std::pair<Node, Node> way, Nanos when);
    void hand_over(Node from, Node to);
    void speak(Node node);
    void suspend(Node node);
    void crash(Node node, Nanos down, bool silently = false);
    void crash_many();
    void break_connections();
    void storm();
    void leave(Node node);
    void deafen(Node node);
    void step_wall_clock(Node node);
    void refuse(Node node);
    void slew_clock(Node node);
    void fill_disk(Node node);
    void fail_sync(Node node);
    void slow_disks_down();

    // ---- faults_dimensions.cpp ----
    std::vector<Node> draw_domain();
    Nanos long_time();
    void change_shift();
    void cut_domain_power();
    void partition_domain();
    void hang_disk(Node node);
    void keep_disk_hung(Life life, Nanos until);
    void wear_disks();
    void flood(Node reader);

    World& world_;
    Workload& workload_;
    std::set<Node> asking_;  ///< candidates, as last looked at
    base::Random random_;
    bool over_ = false;
    bool frozen_ = false;
    std::set<Life> hung_disks_;
    std::map<Node, Nanos> shift_starts_;  ///< a machine that has left stays off until this time
};

}  // namespace quorate::sim
