#include "tests/sim/world/seed_run.h"

#include <exception>

#include "base/check.h"
#include "tests/sim/rules/link_order.h"
#include "tests/sim/world/bulk_load.h"
#include "tests/sim/world/bursts.h"
#include "tests/sim/world/busy_components.h"
#include "tests/sim/world/default_settling.h"
#include "tests/sim/world/faults.h"
#include "tests/sim/world/healthy_plant.h"
#include "tests/sim/world/hostile.h"
#include "tests/sim/world/incidents.h"
#include "tests/sim/world/large_state.h"
#include "tests/sim/world/liveness.h"
#include "tests/sim/world/mistakes.h"
#include "tests/sim/world/operator.h"
#include "tests/sim/world/outages.h"
#include "tests/sim/world/outside_clients.h"
#include "tests/sim/world/pair_drills.h"
#include "tests/sim/world/pair_faults.h"
#include "tests/sim/world/put_back.h"
#include "tests/sim/world/readiness.h"
#include "tests/sim/world/renumbering.h"
#include "tests/sim/world/replication.h"
#include "tests/sim/world/settling.h"
#include "tests/sim/world/stop_watch.h"
#include "tests/sim/world/tcp_comparison.h"
#include "tests/sim/world/time_services.h"
#include "tests/sim/world/workload.h"
#include "tests/sim/world/world.h"

namespace quorate::sim {

using namespace std::chrono_literals;

namespace {

/// A broken invariant of the library ends the seed, not the simulator.
void on_check(std::string_view where, std::string_view what) {
    broken("an invariant of the library", std::string(where) + ": " + std::string(what));
}

/// `SettlingRule`: what must come about once all faults have ended.
template <class SettlingRule>
class SeedRun {
public:
    SeedRun(const Profile& profile, std::uint64_t seed, const RunOptions& options,
            Counters& counters)
        : profile_(profile),
          seed_(seed),
          story_(options.trace),
          dice_(seed),
          world_(profile_, dice_.next(), story_, counters),
          workload_(world_, dice_.next()),
          faults_(world_, workload_, dice_.next()),
          hostile_(world_, dice_.next()),
          settling_(world_, workload_),
          operator_(world_, seed),
          clients_(world_, seed),
          renumbering_(world_, seed),
          put_back_(world_, seed),
          outages_(world_, seed),
          replication_(world_, seed) {
        world_.on_start = [this](Process& process) {
            install_any_release(process.node);
            pair_faults_.begin(process);
            readiness_.begin(process);
            busy_.begin(process);
            workload_.begin(process);
            replication_.begin(process);
        };
        world_.on_event = [this](Process& process, const Event& event) {
            if (replication_.take(process, event)) return;
            workload_.react(process, event);
            settling_.watch(process, event);
        };
        world_.on_turned = [this](Process& process) {
            workload_.turned(process);
            outages_.turned(process);
            clients_.turned(process);
            replication_.turned(process);
            pair_faults_.turned(process);
            busy_.turned(process);
            stops_.turned(process);
        };
        world_.on_entry = [this](Process& process) { replication_.applies_entry(process); };
        world_.on_exit = [this](Node node) { faults_.exited(node); };
    }

    void run() {
        if (story_.on()) story_.tell(now(), "*", profile_.describe());
        if (profile_.dimensions.links && profile_.lans > 0) {
            compare_with_tcp();
            links_.emplace(world_.network(), profile_.links, seed_);
        }
        for (Node node = 0; node < world_.machines(); ++node) {
            install_any_release(node);
            const Nanos delay =
                dice_.one_in(2) ? Nanos(0) : dice_.between(0s, std::min<Nanos>(2s, profile_.chaos));
            world_.scheduler().after(delay, [this, node] { world_.start(node); });
        }
        faults_.begin();
        pair_faults_.begin();
        busy_.begin();
        bursts_.begin();
        hostile_.begin();
        operator_.begin();
        clients_.begin();
        renumbering_.begin();
        put_back_.begin();
        outages_.begin();
        outages_.disturb_lans();
        world_.scheduler().run_until(profile_.chaos);
        workload_.calm_down();
        replication_.calm_down();
        pair_faults_.calm_down();
        readiness_.calm_down();
        busy_.calm_down();
        hostile_.stop();
        // During a resize, the size of a majority depends on the operator's progress.
        if (profile_.dimensions.any() && profile_.spec.kind == Kind::coordinated &&
            profile_.resize_to == 0) {
            Liveness(world_, workload_, faults_, seed_).run();
        }
        links_.reset();
        time_services_.end_faults();
        faults_.end();
        if (profile_.links.mtu_hole) world_.run_for(10s);  // TCP has backed off
        settling_.run();
        const auto readiness_changes = world_.counters().readiness_changes;
        readiness_.make_all_ready();
        // The leader refuses a transfer to a member until it has heard that the member is ready.
        if (world_.counters().readiness_changes != readiness_changes)
            world_.run_for(profile_.slowest_timing().election_max);
        const auto settle = [this] { settling_.run(); };
        PairDrills drills(world_, seed_, settle);
        const bool has_drills = profile_.spec.pair && !profile_.outages;
        if (has_drills) drills.run();
        replication_.converge();
        if (busy_.run_drill()) settle();
        // A durable group is left out, because its disks stall for longer than the vote's timeout.
        const bool votes_beside_bulk = profile_.dimensions.components && !profile_.spec.durable;
        // A member that has just become ready may take over, and a transfer fails a vote's request.
        if (votes_beside_bulk && profile_.dimensions.readiness) busy_.await_priorities();
        // The following phases replace the hooks through which the components dispatch.
        busy_.stop_reading();
        if (profile_.lease_needs_data) replication_.close_all();
        put_back_.run();
        if (votes_beside_bulk) vote_beside_bulk(world_, workload_, seed_);
        if (profile_.has_incidents()) Incidents(world_, seed_).run();
        if (has_drills && !world_.referee().is_dismissed()) drills.make_false_statement();
    }

    Nanos now() { return world_.scheduler().now(); }
    World& world() { return world_; }
    const std::optional<std::string>& tcp_shortfall() const { return tcp_shortfall_; }

private:
    /// In one seed of four, half of the processes adopt level 8 only on demand, as release 0.5.0
    /// does. Restarts are then updates and rollbacks.
    void install_any_release(Node node) {
        if (seed_ % 4 != 2) return;
        world_.install(node, consensus::newest_level,
                       releases_.one_in(2) ? consensus::level_of_pairs : consensus::base_level);
    }

    /// The comparison needs two further runs, so only half of the seeds with drawn links make it.
    void compare_with_tcp() {
        if (seed_ % 2 == 0 || profile_.spec.size < 2) return;
        const LinkPerformance tcp = measure_links(profile_, seed_, false, story_);
        const LinkPerformance udp = measure_links(profile_, seed_, true, story_);
        ++world_.counters().tcp_comparisons;
        tcp_shortfall_ = find_shortfall(udp, tcp, profile_.links.bits_per_second > 0);
        if (tcp_shortfall_) ++world_.counters().tcp_misses;
    }

    const Profile profile_;
    const std::uint64_t seed_;
    const Story story_;
    base::Random dice_;
    base::Random releases_{seed_ ^ 0x040050ULL};
    World world_;
    LinkOrder link_order_{world_.network()};
    Workload workload_;
    Faults faults_;
    Hostile hostile_;
    SettlingRule settling_;
    Operator operator_;
    OutsideClients clients_;
    Renumbering renumbering_;
    PutBack put_back_;
    Outages outages_;
    Replication replication_;
    PairFaults pair_faults_{world_, seed_};
    Readiness readiness_{world_, seed_};
    BusyComponents busy_{world_, seed_};
    Bursts bursts_{world_, workload_, replication_, faults_, seed_};
    TimeServices time_services_{world_, seed_};
    std::optional<LinkModel> links_;
    StopWatch stops_;
    std::optional<std::string> tcp_shortfall_;
};

}  // namespace

std::string Verdict::describe() const {
    if (ok() && tcp_shortfall) {
        return "seed " + std::to_string(seed) +
               " misses the comparison with TCP: " + *tcp_shortfall + "\n  profile: " + profile;
    }
    if (ok()) return "seed " + std::to_string(seed) + " passes";
    return "seed " + std::to_string(seed) + " breaks the rule \"" + broken->rule + "\" at " +
           seconds(at) + " s: " + broken->details + "\n  profile: " + profile;
}

namespace {

/// Runs `phases`, and records a broken rule in `verdict`.
template <class Phases>
void judge_phases(Phases& phases, Verdict& verdict) {
    const CheckHandler before = set_check_handler(on_check);
    try {
        phases.run();
    } catch (const RuleBroken& broken) {
        verdict.broken = broken;
    } catch (const std::exception& error) {
        verdict.broken = RuleBroken{"no exception leaves the library", error.what()};
    }
    set_check_handler(before);
}

/// Runs `phases`, and records their outcome and cost in `verdict`.
template <class Phases>
void play_phases(Phases& phases, Verdict& verdict) {
    judge_phases(phases, verdict);
    verdict.at = phases.world().scheduler().now();
    verdict.counters.simulated_ms += static_cast<std::uint64_t>(verdict.at / 1ms);
    verdict.counters.frames += phases.world().network().frames();
}

template <class SettlingRule>
Verdict run_world(Profile profile, std::uint64_t seed, const RunOptions& options) {
    if (options.plain_messages) profile.drains = profile.member.drop_stale_leader_messages = false;
    draw_dimensions(profile, seed, options.dimensions);
    const bool makes_mistake = has_mistake(seed, options.dimensions);
    const bool has_faults = !options.only_dimensions || profile.dimensions.any();
    const bool transfers =
        has_large_state(seed, options.dimensions) && profile.spec.kind == Kind::coordinated;
    profile.snapshots_in_background = options.dimensions.state;
    profile.lease_needs_data = options.dimensions.busy;
    const bool has_plant =
        has_healthy_plant(seed, options.dimensions) && profile.spec.kind == Kind::coordinated;
    if (!makes_mistake && !transfers && !has_plant && !has_faults) return {};
    Verdict verdict;
    verdict.seed = seed;
    verdict.profile = profile.describe();
    if (makes_mistake) {
        const Story story(options.trace);
        Mistakes mistakes(profile, seed, story, verdict.counters);
        play_phases(mistakes, verdict);
    }
    if (transfers && verdict.ok()) {
        const Story story(options.trace);
        LargeState state(LargeState::draw_plan(seed, profile.spec.durable), seed, story,
                         verdict.counters);
        play_phases(state, verdict);
    }
    if (has_plant && verdict.ok()) {
        const Story story(options.trace);
        HealthyPlant plant(profile, seed, story);
        judge_phases(plant, verdict);
        verdict.at = plant.now();
        verdict.counters.healthy_plants = 1;
        if (!verdict.ok()) verdict.profile = plant.describe();
    }
    if (has_faults && verdict.ok()) {
        if (profile.spec.kind == Kind::coordinated) {
            verdict.counters.exempt_surplus = profile.has_surplus_machine() ? 1 : 0;
            verdict.counters.exempt_max_voters = profile.limits_voters() ? 1 : 0;
        }
        // The phases above have no bursts, and their deadlines assume the usual limits.
        draw_run_limits(profile, seed);
        verdict.profile = profile.describe();
        SeedRun<SettlingRule> run(profile, seed, options, verdict.counters);
        play_phases(run, verdict);
        verdict.tcp_shortfall = run.tcp_shortfall();
    }
    verdict.counters.seeds = 1;
    verdict.counters.failed = verdict.ok() ? 0 : 1;
    return verdict;
}

}  // namespace

Verdict run_seed(std::uint64_t seed, const RunOptions& options) {
    return run_world<Settling>(has_outages(seed) ? draw_outage_profile(seed) : draw_profile(seed),
                               seed, options);
}

Verdict run_durable_seed(std::uint64_t seed, const RunOptions& options) {
    return run_world<Settling>(draw_durable_profile(seed), seed, options);
}

Verdict run_default_seed(std::uint64_t seed, const RunOptions& options) {
    return run_world<DefaultSettling>(draw_default_profile(seed), seed, options);
}

Verdict run_packet_seed(std::uint64_t seed, const RunOptions& options) {
    const Profile profile = draw_packet_profile(seed);
    return profile.spec.kind == Kind::membership
               ? run_world<DefaultSettling>(profile, seed, options)
               : run_world<Settling>(profile, seed, options);
}

}  // namespace quorate::sim
