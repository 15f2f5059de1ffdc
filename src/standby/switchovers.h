// The history of a standby group's switch-overs. It is the JSON data of one registry node, which
// each member updates when its program becomes active.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "standby/program_status.h"

namespace quorate::standby {

inline constexpr const char* switchovers_path = "/quorate-run/switchovers";
inline constexpr std::size_t kept_switchovers = 64;
/// The limit of Switchover::time_ms, which thus fits in 64 bits as nanoseconds.
inline constexpr std::int64_t latest_time_ms = 9'000'000'000'000;

/// Why an activation ended.
enum class Cause : std::uint8_t {
    unknown,    ///< the successor was not running at that time
    start,      ///< there was no earlier activation
    crash,      ///< the program, the guard or the member's process died
    hang,       ///< the program missed --alive-within or component_timeout, or a member stalled
    exit,       ///< the program exited with status 0
    unhealthy,  ///< the health check failed, or the component was not ready
    planned,    ///< a switch-over, maintenance or a clean stop
    preempted,  ///< a member of higher priority took over
    partition,  ///< the member lost contact with the others, or its machine halted
};
std::string_view to_string(Cause cause);
/// Returns the cause called `name`, or Cause::unknown.
Cause cause_named(std::string_view name);

/// Why an activation ended, as its member announces it.
struct Ending {
    Cause cause = Cause::unknown;
    std::string detail = {};
    std::string key = {};  ///< as in Switchover
};

struct Switchover {
    std::int64_t time_ms = 0;  ///< when `to` became active, by its wall clock
    std::string from = {};     ///< the previous active member's name; empty for Cause::start
    std::string to = {};
    Cause cause = Cause::unknown;
    std::string detail = {};  ///< such as "exit status 3"; may be empty
    FencingToken token = {};  ///< the token of the new activation
    /// How many switch-overs of a crash loop this entry stands for. The other fields describe the
    /// latest of them.
    std::uint64_t count = 1;
    std::string key = {};  ///< the key file behind the order that caused it; may be empty
    bool operator==(const Switchover&) const = default;
};
/// The history, oldest first.
using Switchovers = std::vector<Switchover>;

/// Decodes the node's data. Returns an empty history if the data is invalid.
Switchovers decode_switchovers(std::string_view data);
std::string encode(const Switchovers& history);

/// Appends `entry`, in such a way that a crash loop cannot displace the other entries. After four
/// failures in quick succession, further ones are merged into the last entry. A full history drops
/// the oldest entry of the most frequent cause.
void append(Switchovers& history, Switchover entry);

}  // namespace quorate::standby
