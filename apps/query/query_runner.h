// The start-up that all subcommands which query a running member share.
#pragma once

#include <iostream>
#include <string>
#include <variant>

#include "apps/common/manual.h"
#include "apps/common/subcommand.h"
#include "apps/query/query_options.h"

namespace quorate::apps {

inline int end_with(const std::string& name, const Result<>& done) {
    if (done) return exit_ok;
    complain(name, done.error().message);
    return exit_code_of(done.error());
}

/// Reads the options, and leaves the rest to `run`.
template <class Run>
int with_inspect_options(const std::string& name, Manual (*manual)(), const Arguments& arguments,
                         Run&& run) {
    const auto parsed = parse_inspect_options(name, arguments);
    if (const auto* bad = std::get_if<BadUsage>(&parsed)) {
        complain(name, bad->sentence);
        return exit_usage;
    }
    const auto* options = std::get_if<InspectCommandOptions>(&parsed);
    if (options == nullptr) {
        std::cout << help_text(manual());
        return exit_ok;
    }
    return run(*options);
}

/// The same, with an open inspector.
template <class Run>
int inspect(const std::string& name, Manual (*manual)(), const Arguments& arguments, Run&& run) {
    return with_inspect_options(name, manual, arguments, [&](const InspectCommandOptions& options) {
        if (options.copy) return run_copy(*options.copy);
        auto opened = Inspector::open(options.inspector);
        return end_with(name, opened ? run(**opened, options) : Result<>(opened.error()));
    });
}

}  // namespace quorate::apps
