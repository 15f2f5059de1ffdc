// What kind of world a seed is: drawn from the seed, so that seeds differ in more than their dice.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "base/drift.h"
#include "group/loop/group_loop.h"
#include "quorate/spec.h"
#include "testing/sim/network.h"
#include "tests/sim/world/dimensions.h"
#include "tests/sim/world/link_model.h"

namespace quorate::sim {

enum class Fault : std::uint8_t {
    cut_pair,
    cut_one_way,
    isolate,
    split_in_two,
    split_one_way,
    pause,
    pause_leader,
    strand,           ///< stopped with answers under way, until the others have founded anew
    interrupt_state,  ///< a member outside is being given the state, and all who have it are killed
    shuttle,          ///< leadership goes and comes back while what one follower said is on its way
    crash,
    crash_leader,
    crash_and_return,  ///< within 3 ms, at the same endpoint
    crash_many,
    power_off,  ///< nobody is told, nothing answers
    break_connections,
    suspend,
    storm,  ///< loss, duplication and delay for a while
    leave,
    deaf_component,  ///< doesn't read its events for a while
    step_wall_clock,
    refuse,  ///< a host's firewall resets every connection of a process that lives
    refuse_leader,
    slew_clock,   ///< a time service makes CLOCK_MONOTONIC run faster or slower for a while
    full_disk,    ///< there is no room on one for a while; here begin those of durable worlds alone
    failed_sync,  ///< a disk fails for good: its member ends, and comes back
    slow_disks,   ///< a majority's hold up whatever is synced
    // Only dimensions enable the following kinds (faults_dimensions.cpp).
    shift_change,
    domain_power_loss,
    domain_partition,
    reboot,
    hung_disk,
    worn_disks,
    flood,
    count
};
inline constexpr std::size_t fault_kinds = static_cast<std::size_t>(Fault::count);
inline constexpr std::size_t first_disk_fault = static_cast<std::size_t>(Fault::full_disk);

struct Profile {
    GroupSpec spec{.size = 3};
    MemberOptions member;  ///< seeds, listen and beacon are filled in for each process
    group::CompactionLimits compaction = {.unconfirmed_commands_for = std::chrono::seconds(2),
                                          .lost_observers_for = std::chrono::seconds(2)};
    std::size_t crowd = group::LoopOptions{}.crowd;
    std::size_t busy_rate = group::LoopOptions{}.busy_rate;
    std::size_t append_bytes = group::LoopOptions{}.append_bytes;
    std::size_t applied_a_turn = group::LoopOptions{}.applied_a_turn;
    std::size_t sent_a_turn = group::LoopOptions{}.sent_a_turn;
    std::size_t copied_a_turn = group::LoopOptions{}.copied_a_turn;
    std::uint32_t machines = 0;      ///< spec.size, or one too many, and the observers
    std::uint32_t resize_to = 0;     ///< an operator makes it this size meanwhile; 0: never
    std::uint32_t witnesses = 0;     ///< nodes 1 to this one
    std::uint32_t tie_breakers = 0;  ///< the nodes after the witnesses
    std::uint32_t observers = 0;     ///< the last nodes
    bool beacon = true;
    bool resigns = false;      ///< components resign now and then, and change their priorities
    bool drains = true;        ///< a leaving member waits until its messages are read
    bool preferences = false;  ///< members differ in their wish to lead
    /// The number of user state machines. If it is not 0, there is a mirror too (replication.h).
    std::uint32_t user_machines = 0;
    std::uint32_t anchors =
        1;  ///< machines that never change their endpoint and are everybody's seeds
    bool renumbers = false;     ///< machines get other addresses (renumbering.h)
    bool usual_clocks = false;  ///< they differ as those of real machines do, not as is stated
    Weather weather;
    std::size_t lans = 0;  ///< if not 0, this many networks carry packets instead of frames
    Nanos wall_clock_spread{};
    Nanos chaos{};         ///< how long faults go on
    Nanos fault_gap{};     ///< between faults, on average
    Nanos fault_length{};  ///< the longest of the usual ones
    std::array<std::uint32_t, fault_kinds> weights{};
    bool mutes_candidates = false;  ///< some: what they send after their requests goes nowhere
    Nanos request_gap{};            ///< between one component's requests, on average
    std::uint64_t silent_voter_one_in = 0;
    Nanos forged_gap{};              ///< between garbage or replayed frames; 0: none
    bool replays = false;            ///< old frames, to anyone
    bool keeps_nodes = false;        ///< components keep nodes by the library's own hand (keeper.h)
    bool writes_under_lock = false;  ///< … and write what their lock guards
    std::uint32_t outside_clients = 0;  ///< that members serve (outside_clients.h)
    bool puts_back = false;             ///< directories, from copies, when all is over (put_back.h)
    bool observers_keep_data = true;    ///< in a durable group, where they need not
    bool lists_access = false;  ///< of nodes some have access lists, and some go after a time
    bool sets_min_yes = false;  ///< true if some polls have a minimum of yes votes
    bool names_voters = false;  ///< true if some polls have `voters`, which raises the level to 9
    bool outages = false;       ///< true if only the network fails, also for long (outages.h)
    /// The group is retimed, to this one and back. Members start with that of `spec` all the same.
    std::optional<Timing> other_timing = {};

    Dimensions dimensions;  ///< those that this seed enables
    LinkConditions links;
    Nanos sync_time{};        ///< the duration of every sync on a worn disk
    bool disks_stall = true;  ///< SimDiskSettings::stalls
    bool mixes_versions =
        false;  ///< true if the replicas of a state machine differ in their version

    /// If true, some replicas take their snapshots in the background, and are slow at it.
    bool snapshots_in_background = false;
    bool submits_as_leader = false;  ///< If true, replicas also call submit_as_leader().
    /// If true, replicas and mirrors have the default `required_for_lease`. Pinned seeds lack that.
    bool lease_needs_data = false;
    bool has_write_bursts = false;  ///< If true, the dimension `runs` covers registry writes too.

    /// Returns whether the run ends with the phase of incidents.h.
    bool has_incidents() const { return spec.durable && (dimensions.fleet || dimensions.disks); }
    bool has_surplus_machine() const { return deployed() > std::max(spec.size, resize_to); }
    /// Returns whether members may lack a seat, because of an explicit max_voters.
    bool limits_voters() const { return std::max(spec.size, resize_to) > spec.max_voters; }
    /// Returns whether incarnations must exclude each other (tests/sim/README.md, Exemptions).
    bool across_incarnations() const { return !has_surplus_machine() && !limits_voters(); }
    /// By which whatever has to happen in time is judged.
    const Timing& slowest_timing() const {
        const bool slower = other_timing && other_timing->election_min > spec.timing.election_min;
        return slower ? *other_timing : spec.timing;
    }
    std::uint32_t deployed() const { return machines - observers; }
    /// How much faster or slower than simulated time a machine's clocks run at most: 0.01 is 1%.
    double rate_error() const {
        return usual_clocks ? 1e-6 * base::own_drift_ppm : member.clock_drift / 2;
    }
    Role role_of(Node node) const {
        if (node >= deployed()) return Role::observer;
        return node >= 1 && node <= witnesses ? Role::witness : Role::member;
    }
    bool is_tie_breaker(Node node) const {
        return node > witnesses && node <= witnesses + tie_breakers && node < deployed();
    }
    /// Whether a member there has a data directory.
    bool is_durable(Node node) const {
        return spec.durable && (observers_keep_data || role_of(node) != Role::observer);
    }
    std::string describe() const;
};

/// Returns whether the seed runs user state machines and a mirror, as about one seed in six does.
bool has_user_machines(std::uint64_t seed);
Profile draw_profile(std::uint64_t seed);
/// Returns whether the seed has only network faults in the world `groups`, as one seed in nine
/// does.
bool has_outages(std::uint64_t seed);
/// Returns draw_profile(seed) without the faults that end a process or fake its death.
Profile draw_outage_profile(std::uint64_t seed);
/// The same for a durable one. Who is one too many comes once there is a group (operator.h).
Profile draw_durable_profile(std::uint64_t seed);
/// The same for a default group: without witnesses, and without what goes wrong about leaders
/// alone.
Profile draw_default_profile(std::uint64_t seed);
/// Returns the profile of a volatile, durable or leaderless group on one or two packet networks.
Profile draw_packet_profile(std::uint64_t seed);

}  // namespace quorate::sim
