// The options of `quorate status`, `members`, `watch`, `elections`, `history`, `page`, `registry`,
// `groups`, `switchover`, `maintenance` and `continue-alone`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "apps/common/subcommand.h"
#include "apps/page/page_options.h"
#include "apps/registry/copy_command.h"
#include "quorate/inspector.h"

namespace quorate::apps {

/// No path of a registry has more parts.
inline constexpr std::uint32_t all_levels = 64;

struct InspectCommandOptions {
    InspectorOptions inspector;
    Duration interval{};  ///< watch: between two looks
    bool json = false;
    page::PageOptions page = {};
    /// With --config: the address of the member that the file configures, if it is known.
    std::string own_endpoint = {};
    Duration wait{};      ///< switchover, maintenance: how long to wait for the order's effect
    std::string to = {};  ///< switchover: the target's name; empty for any ready standby
    bool absent = false;  ///< maintenance: the member need not be in the group
    // registry; `words` also for maintenance
    std::vector<std::string> words = {};  ///< what to do, the path, and the data
    std::int64_t version = any_version;
    bool sequential = false;
    bool make_parents = false;
    bool recursive = false;  ///< rm: with all that is below it
    bool trim = false;       ///< import: removes what the input doesn't have
    bool dry_run = false;    ///< says what it would do, and does nothing
    /// Set for `copy`, which asks no member, and takes none of the fields above.
    std::optional<CopyCommandOptions> copy = {};
    bool ready = false;  ///< status: the exit status reports whether the member is ready
};

/// `name`: the subcommand's.
std::variant<InspectCommandOptions, HelpWanted, BadUsage> parse_inspect_options(
    const std::string& name, const Arguments& arguments);

}  // namespace quorate::apps
