// Writes log lines to standard error without ever blocking the thread that logs. This is the
// default sink of LogOptions, and the implementation of quorate/log_to_stderr.h.
#pragma once

#include "quorate/log.h"

namespace quorate::group {

/// Returns a sink that starts the writer thread at its first line, so that a silent group costs no
/// thread. Destroying the last copy waits briefly for the queued lines, so no worker may own it.
LogSink default_log_sink();

}  // namespace quorate::group
