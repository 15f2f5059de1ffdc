// The default state directory of `quorate run` and `quorate page`: $XDG_STATE_HOME/quorate/NAME.
#pragma once

#include "apps/member/member_options.h"

namespace quorate::apps {

/// Returns the directory for `name`, or an empty string if it is unusable. No other thread may run.
std::string default_state_directory(const std::string& name, bool creates);

/// Creates the default state directory, and names it in this process's STATE_DIRECTORY, from which
/// the library reads it. Returns false and changes no variable if systemd has set one, if the
/// member's name contains its process id, or if the directory is unusable. With a data directory,
/// it only names an existing directory, whose orders must carry over. No other thread may run.
bool use_default_state_directory(const MemberCommandOptions& options);

}  // namespace quorate::apps
