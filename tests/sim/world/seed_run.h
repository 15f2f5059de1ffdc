// One seed, from its first process to the verdict.
//
//   const Verdict verdict = run_seed(17, {.trace = false});
//   if (!verdict.ok()) std::puts(verdict.describe().c_str());
//
// Deterministic: a seed that fails, fails again in the same way. Single-threaded; never sleeps.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "testing/sim/names.h"
#include "tests/sim/rules/rule_broken.h"
#include "tests/sim/world/counters.h"
#include "tests/sim/world/dimensions.h"

namespace quorate::sim {

struct RunOptions {
    bool trace = false;  ///< tell the story on standard output
    /// Members leave without waiting for their messages, and deliver those of replaced leaders.
    /// Either feature changes a seed's schedule, and most pinned seeds need the one without them.
    bool plain_messages = false;
    Dimensions dimensions = {};    ///< those that the seed may enable
    bool only_dimensions = false;  ///< skips the seed's random faults if no dimension affects them
};

struct Verdict {
    std::uint64_t seed = 0;
    std::optional<RuleBroken> broken;
    Nanos at{};  ///< simulated time of the end
    Counters counters;
    std::string profile;  ///< Profile::describe()
    /// How the seed has missed the comparison with TCP, if it has. Only a batch can fail for that.
    std::optional<std::string> tcp_shortfall;

    bool ok() const { return !broken.has_value(); }
    /// "seed 17 breaks the rule: … at 12.345678: …"
    std::string describe() const;
};

/// A coordinated group.
Verdict run_seed(std::uint64_t seed, const RunOptions& options);
/// A default group.
Verdict run_default_seed(std::uint64_t seed, const RunOptions& options);

/// A coordinated group whose members are durable.
Verdict run_durable_seed(std::uint64_t seed, const RunOptions& options);
/// Any of those groups, on a network that carries packets.
Verdict run_packet_seed(std::uint64_t seed, const RunOptions& options);

}  // namespace quorate::sim
