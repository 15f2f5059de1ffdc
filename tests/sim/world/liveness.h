// Checks liveness under lasting conditions. Invariant: while the faults are frozen, a connected
// majority with working disks forms a group, elects a leader and commits within a bound.
//
// Such a majority is called the core. If the frozen faults leave none, random machines are repaired
// until there is one, and the others keep their faults.
#pragma once

#include "tests/sim/world/faults.h"

namespace quorate::sim {

/// Returns the time within which a core must commit. It follows from the timeouts and the drawn
/// delays.
Nanos liveness_bound(const Profile& profile, bool is_cold_start);

class Liveness {
public:
    Liveness(World& world, Workload& workload, Faults& faults, std::uint64_t seed)
        : world_(world), workload_(workload), faults_(faults), random_(seed ^ 0x11fe2e55ULL) {}

    /// Expects a commit, then fails the leader and some other machines, and expects another. Throws
    /// RuleBroken.
    void run();

private:
    using Nodes = std::vector<Node>;

    bool is_healthy(Node node) const;
    bool are_connected(Node one, Node other) const;
    bool is_core(const Nodes& nodes) const;
    bool has_witness_ahead_of_voters(const Nodes& nodes, const raft::Configuration& seats) const;
    void connect(Node node, const Nodes& others);
    bool connect_survivors(const Nodes& core);
    /// Returns a core without the machines in `lost_`, or no nodes if repairs cannot produce one.
    Nodes make_core();
    void expect_commit(const std::string& rule, bool is_cold_start, bool may_retry = true);
    void lose_minority(Node leader);

    World& world_;
    Workload& workload_;
    Faults& faults_;
    base::Random random_;
    std::set<Node> lost_;  ///< the machines that lose_minority() has failed
};

}  // namespace quorate::sim
