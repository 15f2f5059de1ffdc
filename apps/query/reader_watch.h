// The pause between polls of `quorate watch` and `quorate registry watch`. Both run until their
// standard output is closed.
#pragma once

#include "quorate/spec.h"

namespace quorate::apps {

/// Sleeps for `interval` and returns true if standard output is still usable. If its reader has
/// gone, raises SIGPIPE as a write would, and returns false if that signal is ignored.
bool wait_for_next_poll(Duration interval);

}  // namespace quorate::apps
