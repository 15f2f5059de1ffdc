// The start-up that `quorate member` and `quorate run` share.
#pragma once

#include <signal.h>

#include <string>

#include "apps/common/allowed_descriptors.h"
#include "apps/common/descriptor.h"
#include "apps/common/ending_signals.h"
#include "apps/common/subcommand.h"
#include "quorate/quorate.h"

namespace quorate::apps {

/// The descriptor limit to request. Each peer needs two descriptors, and the usual limit is only
/// 1024.
inline constexpr unsigned long wanted_descriptors = 16'384;

/// Sets up signals and the descriptor limit, creates a session with `make(coordinator, signals)`,
/// joins the session's groups, and runs the session. Returns the exit status.
template <class Make>
int run_session(const std::string& subcommand, const std::string& name, const Make& make) {
    const Descriptor signals(subcommand == "run"
                                 ? take_over_signals({SIGINT, SIGTERM, SIGHUP, SIGUSR1, SIGUSR2})
                                 : take_over_signals({SIGINT, SIGTERM, SIGHUP, SIGUSR1}));
    if (const auto problem = allow_descriptors(wanted_descriptors)) {
        complain(subcommand, *problem);
        return exit_internal;
    }
    Coordinator coordinator{CoordinatorOptions{.component = name}};
    auto session = make(coordinator, signals.get());
    if (const auto problem = session.join()) return end_with(subcommand, *problem);
    return session.run();
}

}  // namespace quorate::apps
