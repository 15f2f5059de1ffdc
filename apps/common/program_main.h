// The part of main() that quorate and quorate-bench share: process setup and the exit status.
#pragma once

#include "apps/common/subcommand.h"

namespace quorate::apps {

/// Calls `run` with the program's arguments, and returns its exit status. An exception or a
/// violated invariant gives exit_internal, and a failed write to standard output gives exit_output.
int program_main(int argc, char** argv, int (*run)(const Arguments&));

}  // namespace quorate::apps
