// For what goes on telling until nobody reads it.
#pragma once

#include "quorate/spec.h"

namespace quorate::apps {

/// Waits. False: the reader of standard output is gone; the process is ended as if it had written
/// to it, unless SIGPIPE is ignored.
bool wait_for_next_look(Duration interval);

}  // namespace quorate::apps
