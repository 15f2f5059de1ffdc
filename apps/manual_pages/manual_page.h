// Manual pages for man(1), made of what --help says. Pure.
#pragma once

#include <string>

#include "apps/subcommands.h"

namespace quorate::apps {

/// quorate(1): the subcommands, and how they end.
std::string overview_page();
/// quorate-NAME(1).
std::string manual_page(const Subcommand& subcommand);

}  // namespace quorate::apps
