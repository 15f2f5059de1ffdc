// A sink for quorate/log.h that writes to standard error. An empty LogOptions::sink does the same.
//
//   options.log = {*quorate::parse_log_levels("raft=debug"), quorate::log_to_stderr()};
//
// One line each, of fields that a program can take apart (logfmt):
//   time=2026-11-21T18:59:01.123456Z level=info module=raft group=feeder.A name=relay-7
//   member=1a2b3c4d msg="leads term 3"        (without the break)
#pragma once

#include "quorate/log.h"
#include "quorate/result.h"

namespace [[gnu::visibility("default")]] quorate {

/// Any number of groups may share the sink. One thread per process writes the lines. A slow reader
/// costs lines, which are counted, but never delays the group.
/// Errors: not_permitted (the machine has no thread to give).
Result<LogSink> open_log_to_stderr();

/// The same for programs that can go on without a log: if the machine has no thread to give,
/// standard error says so once, and the sink drops all lines.
LogSink log_to_stderr();

}  // namespace quorate
