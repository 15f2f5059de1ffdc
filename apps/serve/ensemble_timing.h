// Computes the timing with which `quorate serve` founds a new ensemble. An existing ensemble keeps
// its own (docs/decisions/registry.md).
#pragma once

#include <boost/program_options.hpp>
#include <cstdint>
#include <string>

#include "apps/common/option_values.h"
#include "quorate/spec.h"

namespace quorate::apps {

/// Returns the timing for zoo.cfg's tickTime and syncLimit: elections after half a tick to one
/// tick, and eviction after `sync_limit` ticks. The result is valid for any arguments.
Timing timing_of_ticks(Duration tick, std::uint32_t sync_limit);

/// Adds the options that override that timing.
void add_timing_options(boost::program_options::options_description& described);
/// Returns whether any of those options is given. Throws Unusable if `timing`, to which they have
/// been applied, is invalid for an ensemble.
bool check_timing_options(const Values& values, const Timing& timing);

/// Returns `timing` as the arguments of the command `retime`.
std::string retime_arguments(const Timing& timing);

}  // namespace quorate::apps
