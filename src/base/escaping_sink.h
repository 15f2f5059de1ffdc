// The one place at which log lines are escaped. Code that logs need not escape names or data.
#pragma once

#include <utility>

#include "quorate/log.h"
#include "support/safe_text.h"

namespace quorate::base {

/// Returns a sink that escapes each line and passes it to `sink`, which must not be empty. A line
/// can then neither forge another line nor control a terminal.
inline LogSink escaping_sink(LogSink sink) {
    return [sink = std::move(sink)](LogLine line) {
        line.name = support::escaped(line.name);
        line.text = support::escaped(line.text);
        sink(line);
    };
}

}  // namespace quorate::base
