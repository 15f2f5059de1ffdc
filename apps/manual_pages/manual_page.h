// Generates the troff source of the manual pages from the same tables as --help. Performs no I/O.
#pragma once

#include <string>

#include "apps/subcommands.h"

namespace quorate::apps {

/// Returns the page quorate(1), which lists the subcommands and the exit statuses.
std::string overview_page();
/// Returns the page quorate-NAME(1) for `subcommand`.
std::string manual_page(const Subcommand& subcommand);

}  // namespace quorate::apps
