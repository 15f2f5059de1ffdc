#include "standby/control.h"

#include "standby/json.h"

namespace quorate::standby {

std::string Control::key_behind(const std::string& name) const {
    const auto found = keys.find(name);
    return found == keys.end() ? std::string() : found->second;
}

Control decode_control(std::string_view data) {
    const Json json = parse_object(data);
    return {.maintenance = field_or<std::set<std::string>>(json, "maintenance", {}),
            .chosen = field_or<std::string>(json, "chosen", ""),
            .keys = field_or<std::map<std::string, std::string>>(json, "keys", {})};
}

std::string encode(const Control& control) {
    Json json{{"maintenance", control.maintenance}, {"chosen", control.chosen}};
    for (const auto& [name, key] : control.keys) {
        if (!key.empty() && (name == control.chosen || control.maintenance.contains(name)))
            json["keys"][name] = key;
    }
    return serialize(json);
}

}  // namespace quorate::standby
