// Shared start-up code for subcommands that query a running member.
#pragma once

#include <string>

#include "apps/common/manual.h"
#include "apps/common/subcommand.h"
#include "apps/query/query_options.h"

namespace quorate::apps {

/// Parses the options and returns the exit status of `run(options)`. Handles --help and usage
/// errors itself.
template <class Run>
int with_inspect_options(const std::string& name, Manual (*manual)(), const Arguments& arguments,
                         Run&& run) {
    return run_parsed(name, manual, parse_inspect_options(name, arguments), run);
}

/// Returns options that name the member of the --config file if it responds promptly, and otherwise
/// the options for finding any member. With --ready, no other member may stand in for it.
inline InspectorOptions own_member_if_running(const InspectCommandOptions& options) {
    if (options.own_endpoint.empty()) return options.inspector;
    InspectorOptions own = options.inspector;
    own.endpoint = options.own_endpoint;
    own.seeds.clear();
    if (options.ready) return own;
    InspectorOptions probe = own;
    probe.timeout = std::min<Duration>(own.timeout, std::chrono::milliseconds(500));
    const auto opened = Inspector::open(probe);
    return opened && (*opened)->status() ? own : options.inspector;
}

/// Like with_inspect_options(), but opens an Inspector and calls `run(inspector, options)`. For
/// `registry copy`, which contacts no member, calls run_copy() instead.
template <class Run>
int inspect(const std::string& name, Manual (*manual)(), const Arguments& arguments, Run&& run) {
    // The other commands read the registry, which the file's member lacks if it is a witness.
    const bool prefers_own_member = name != "registry" && name != "history";
    return with_inspect_options(name, manual, arguments, [&](const InspectCommandOptions& options) {
        if (options.copy) return run_copy(*options.copy);
        auto opened = Inspector::open(prefers_own_member ? own_member_if_running(options)
                                                         : options.inspector);
        return end_with(name, opened ? run(**opened, options) : Result<>(opened.error()));
    });
}

}  // namespace quorate::apps
