// Implements the dimension `state`: one transfer of a state machine or registry that takes several
// seconds on the group's links, beside a light load. It checks the transfer's time and bytes, and
// that the other members keep working.
//
// The group has a world of its own, so the dimension does not change the seed's other phases.
#pragma once

#include <map>
#include <memory>

#include "tests/sim/world/world.h"

namespace quorate::sim {

class LargeState {
public:
    enum class Transfer : std::uint8_t {
        replacement,  ///< a blank member replaces a follower
        comeback,     ///< a durable follower returns after more commands than the state's size
        carry_over,   ///< the survivor of a volatile group founds the next incarnation
        repair,       ///< a checkpoint uploads a snapshot for a replica that has diverged
        none,         ///< periodic checkpoints find nothing to upload
    };
    struct Plan {
        Transfer transfer = Transfer::replacement;
        Profile profile;
        bool is_registry = false;
        std::size_t state_bytes = 0;
        bool breaks_connection = false;  ///< once, during the transfer
        bool in_background = false;      ///< the machine has snapshot_in_background()

        std::string describe() const;
    };
    static Plan draw_plan(std::uint64_t seed, bool durable);

    LargeState(Plan plan, std::uint64_t seed, const Story& story, Counters& counters);
    ~LargeState();
    /// Throws RuleBroken, whose details describe the plan.
    void run();
    World& world() { return world_; }

private:
    struct Replica;

    void play();
    void fill();
    void write(Process& process, std::size_t bytes, std::size_t node);
    void keep_writing();
    bool has_state(Node node);
    bool all_have_state();
    Node leader();
    Node follower() { return (leader() + 1) % world_.machines(); }
    /// Starts the transfer, and returns the number of members that must receive the state.
    std::size_t begin_transfer();
    void expect_transfer(std::size_t receivers, double load_bytes_per_second);

    const Plan plan_;
    base::Random random_;
    World world_;
    std::map<Life, std::unique_ptr<Replica>> replicas_;
    std::optional<Node> away_;         ///< the member that is exempt from the load
    bool expects_success_ = false;     ///< true while requests must succeed and the lease must stay
    std::size_t outstanding_ = 0;      ///< the requests of write() without an outcome
    std::uint64_t ordered_bytes_ = 0;  ///< of all frames that may not overtake others
};

}  // namespace quorate::sim
