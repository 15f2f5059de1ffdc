// Declares the options that `quorate run` has in addition to those of `quorate member`. Other
// commands need them too, because they accept a standby's configuration file.
#pragma once

#include "apps/common/manual.h"

namespace quorate::apps {

void add_run_options(OptionGroups& all);

}  // namespace quorate::apps
