// Defines the dimensions: families of deployment conditions that a seed may add to its world
// (tests/sim/README.md, Dimensions). A seed that enables none runs exactly as it does without them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "testing/sim/names.h"

namespace quorate::sim {

struct Profile;

struct Dimensions {
    bool size = false;
    bool fleet = false;
    bool links = false;
    bool disks = false;
    bool clocks = false;
    bool components = false;
    bool mistakes = false;  ///< the dimension `operator`
    bool state = false;
    bool pair = false;
    bool tie_breaker = false;
    bool readiness = false;
    bool busy = false;
    bool budget = false;
    bool once = false;  ///< replicas also call propose() and submit_once()
    bool runs = false;

    bool operator==(const Dimensions&) const = default;
    bool any() const { return *this != Dimensions{}; }
    /// Returns the text that parse_dimensions() reads.
    std::string describe() const;
};

/// The dimensions that fresh seeds may enable unless --dimensions is given. The product must pass
/// them.
inline constexpr Dimensions default_dimensions{.size = true,
                                               .fleet = true,
                                               .links = true,
                                               .disks = true,
                                               .clocks = true,
                                               .components = true,
                                               .mistakes = true,
                                               .state = true,
                                               .pair = true,
                                               .tie_breaker = true,
                                               .readiness = true,
                                               .busy = true,
                                               .budget = true,
                                               .once = true,
                                               .runs = true};

/// Parses "all", "none" or names separated by commas. Returns nullopt for an unknown name.
std::optional<Dimensions> parse_dimensions(std::string_view text);

/// Enables a random subset of `allowed` in `profile`, and draws their parameters. Never enables
/// `operator` or `state`, which have profiles of their own (mistakes.h, large_state.h).
void draw_dimensions(Profile& profile, std::uint64_t seed, Dimensions allowed);
/// Lowers some of the limits that split runs, and decides whether registry writes come in bursts,
/// if `profile` has the dimension `runs`.
void draw_run_limits(Profile& profile, std::uint64_t seed);
/// Returns whether the seed enables the dimension `operator`.
bool has_mistake(std::uint64_t seed, Dimensions allowed);
/// Returns whether the seed enables the dimension `state`.
bool has_large_state(std::uint64_t seed, Dimensions allowed);

/// Returns whether the seed runs a HealthyPlant, which belongs to the dimension `busy`.
bool has_healthy_plant(std::uint64_t seed, Dimensions allowed);

/// Returns `low` or `high` in half of the calls, and otherwise a time between them.
Nanos draw_extreme(base::Random& random, Nanos low, Nanos high);

/// Returns the nodes below `count` in a random order, which is the same on every platform.
std::vector<Node> shuffled_nodes(base::Random& random, Node count);

}  // namespace quorate::sim
