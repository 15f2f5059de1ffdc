#include "standby/control.h"

#include <algorithm>
#include <array>
#include <utility>

#include "standby/json.h"

namespace quorate::standby {

std::string Control::key_behind(const std::string& name) const {
    const auto found = keys.find(name);
    return found == keys.end() ? std::string() : found->second;
}

std::int64_t Control::stamp_of(const std::string& name) const {
    const auto found = stamps.find(name);
    return found == stamps.end() ? 0 : found->second;
}

std::int64_t Control::latest_stamp() const {
    std::int64_t latest = 0;
    for (const auto& [name, stamp] : stamps) latest = std::max(latest, stamp);
    return latest;
}

void Control::set_maintenance(const std::string& name, bool on, std::int64_t stamp,
                              const std::string& key) {
    on ? void(maintenance.insert(name)) : void(maintenance.erase(name));
    if (on && !key.empty()) keys[name] = key;
    if (on && key.empty()) keys.erase(name);
    stamps[name] = std::clamp<std::int64_t>(stamp, 1, latest_time_ms);
    const auto ended_first = [this](const auto& each) {
        return std::pair(maintenance.contains(each.first), each.second);
    };
    while (stamps.size() > maintenance.size() + kept_ended_orders)
        stamps.erase(std::ranges::min_element(stamps, {}, ended_first));
}

Control decode_control(std::string_view data) {
    const Json json = parse_object(data);
    auto stamps = field_or<std::map<std::string, std::int64_t>>(json, "stamps", {});
    for (auto& [name, stamp] : stamps) stamp = std::clamp<std::int64_t>(stamp, 1, latest_time_ms);
    const auto id = field_or<std::array<std::uint64_t, 2>>(json, "chosen_id", {});
    return {.maintenance = field_or<std::set<std::string>>(json, "maintenance", {}),
            .chosen = field_or<std::string>(json, "chosen", ""),
            .keys = field_or<std::map<std::string, std::string>>(json, "keys", {}),
            .stamps = std::move(stamps),
            .chosen_id = {id[0], id[1]}};
}

std::string encode(const Control& control) {
    Json json{{"maintenance", control.maintenance},
              {"chosen", control.chosen},
              {"stamps", control.stamps}};
    if (!control.chosen.empty() && control.chosen_id)
        json["chosen_id"] = std::array{control.chosen_id.high, control.chosen_id.low};
    for (const auto& [name, key] : control.keys) {
        if (!key.empty() && (name == control.chosen || control.maintenance.contains(name)))
            json["keys"][name] = key;
    }
    return serialize(json);
}

}  // namespace quorate::standby
