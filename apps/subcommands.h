// The table of all subcommands. main() dispatches through it, and the manual pages and the bash
// completion script are generated from it.
#pragma once

#include <span>
#include <string_view>

#include "apps/common/manual.h"
#include "apps/common/subcommand.h"

namespace quorate::apps {

struct Subcommand {
    /// The heading under which --help lists the subcommand. Entries that share it are adjacent.
    std::string_view heading;
    std::string_view name;
    std::string_view summary;
    int (*run)(const Arguments&);
    Manual (*manual)();
};
std::span<const Subcommand> subcommands();

}  // namespace quorate::apps
