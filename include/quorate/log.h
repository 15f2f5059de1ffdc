// A group's log: what its worker reports to the operator, line by line. By default, warnings and errors go to standard error.
//
//   auto levels = quorate::parse_log_levels("raft=debug,net=info");
//   if (!levels) return report(levels.error());
//   quorate::CoordinatorOptions options{.component = "relay-7"};
//   options.log = {*levels, [](const quorate::LogLine& line) { syslog(LOG_INFO, "%s", line.text.c_str()); }};
//
// quorate/log_to_stderr.h describes the format on standard error. Lines above a module's level are never composed.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "quorate/result.h"

namespace [[gnu::visibility("default")]] quorate {

/// The part of the group that a line comes from.
enum class LogModule : std::uint8_t {
    group,       ///< incarnations, quorum, joins, leaves, evictions
    raft,        ///< elections and votes
    discovery,   ///< who was met where, foundings, beacons
    net,         ///< links, connections, dropped frames
};
inline constexpr std::size_t log_modules = 4;

/// How much to log: each level includes those before it.
enum class LogLevel : std::uint8_t { off, error, warning, info, debug, trace };

std::string_view to_string(LogModule module);
std::string_view to_string(LogLevel level);

struct LogLine {
    LogModule module = LogModule::group;
    LogLevel level = LogLevel::info;
    std::string group;   ///< TYPE.INSTANCE
    std::string name;    ///< the component's
    std::string member;  ///< the first 8 digits of the member's id
    std::string text;    ///< one line
};

/// Called on the group's worker thread, which waits for it: it must be quick and must not throw.
/// Several threads at once call a sink that several groups share.
using LogSink = std::function<void(const LogLine&)>;
/// By LogModule.
using LogLevels = std::array<LogLevel, log_modules>;

struct LogOptions {
    /// The level of each module. LogLevel::off silences a module.
    LogLevels levels = {LogLevel::warning, LogLevel::warning, LogLevel::warning, LogLevel::warning};
    /// Empty: standard error. If that is blocked or closed, lines are dropped and the member keeps running.
    LogSink sink = {};

    bool wants(LogModule module, LogLevel level) const {
        return level <= levels[static_cast<std::size_t>(module)] && sink;
    }  ///< whether such a line is logged
};

/// "debug": for all modules; "raft=debug,net=info": for these, and the others are off.
/// Error: bad_argument, with a sentence that names the modules and levels.
Result<LogLevels> parse_log_levels(std::string_view text);

}  // namespace quorate
