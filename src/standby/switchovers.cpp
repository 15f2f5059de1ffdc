#include "standby/switchovers.h"

#include <algorithm>
#include <array>
#include <map>

#include "standby/json.h"

namespace quorate::standby {

namespace {

constexpr std::array<std::string_view, 9> cause_names{
    "unknown", "start", "crash", "hang", "exit", "unhealthy", "planned", "preempted", "partition"};
constexpr std::size_t separate_failures = 4;
constexpr std::int64_t crash_loop_interval_ms = 60'000;

bool is_program_failure(Cause cause) {
    return cause == Cause::crash || cause == Cause::hang || cause == Cause::exit ||
           cause == Cause::unhealthy;
}

bool continues_crash_loop(const Switchovers& history, const Switchover& entry) {
    if (history.size() < separate_failures || !is_program_failure(entry.cause)) return false;
    if (entry.time_ms - history.back().time_ms > crash_loop_interval_ms) return false;
    // A merged entry has the time of its latest failure, so it no longer shows how the loop began.
    if (history.back().count > 1) return true;
    return std::all_of(history.end() - separate_failures, history.end(), [&](const auto& earlier) {
        return is_program_failure(earlier.cause) &&
               entry.time_ms - earlier.time_ms <= crash_loop_interval_ms;
    });
}

}  // namespace

std::string_view to_string(Cause cause) {
    return cause_names.at(static_cast<std::size_t>(cause));
}

Cause cause_named(std::string_view name) {
    const auto* found = std::ranges::find(cause_names, name);
    return found == cause_names.end() ? Cause::unknown
                                      : static_cast<Cause>(found - cause_names.begin());
}

std::string encode(const Switchovers& history) {
    Json entries = Json::array();
    for (const Switchover& entry : history) entries.push_back(describe(entry));
    return serialize({{"switchovers", std::move(entries)}});
}

Switchovers decode_switchovers(std::string_view data) {
    Switchovers history;
    for (const Json& json : field_or(parse_object(data), "switchovers", Json::array())) {
        if (!json.is_object() || history.size() == kept_switchovers) continue;
        history.push_back({.time_ms = std::clamp<std::int64_t>(
                               field_or<std::int64_t>(json, "time_ms", 0), 0, latest_time_ms),
                           .from = field_or<std::string>(json, "from", ""),
                           .to = field_or<std::string>(json, "to", ""),
                           .cause = cause_named(field_or<std::string>(json, "cause", "")),
                           .detail = field_or<std::string>(json, "detail", ""),
                           .token = {field_or<std::uint64_t>(json, "epoch", 0),
                                     field_or<std::uint64_t>(json, "term", 0)},
                           .count = field_or<std::uint64_t>(json, "count", 1),
                           .key = field_or<std::string>(json, "key", "")});
    }
    return history;
}

void append(Switchovers& history, Switchover entry) {
    if (continues_crash_loop(history, entry)) {
        entry.count += history.back().count;
        history.pop_back();
    }
    if (history.size() >= kept_switchovers) {
        std::map<Cause, std::size_t> counts;
        for (const Switchover& each : history) ++counts[each.cause];
        const auto by_count = [](const auto& counted) { return counted.second; };
        const Cause commonest = std::ranges::max_element(counts, {}, by_count)->first;
        history.erase(std::ranges::find(history, commonest, &Switchover::cause));
    }
    history.push_back(std::move(entry));
}

}  // namespace quorate::standby
