// The part of main() that quorate and quorate-bench share: process setup and the exit status.
#pragma once

#include "apps/common/subcommand.h"

namespace quorate::apps {

/// Calls `run` with the program's arguments, and normally returns the result of `run`. Returns
/// exit_output if `run` succeeded but a write to standard output failed. Returns exit_internal if
/// `run` throws. A violated invariant ends the process at once, also with exit_internal.
int program_main(int argc, char** argv, int (*run)(const Arguments&));

}  // namespace quorate::apps
