#include "apps/standby/control.h"

#include "apps/standby/program_status.h"

namespace quorate::apps::standby {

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

Transaction compare_and_set(const char* path, std::string data,
                            std::optional<std::uint32_t> version) {
    Transaction change;
    version ? change.set(path, std::move(data), *version)
            : change.create(path, std::move(data), {.make_parents = true});
    return change;
}

}  // namespace quorate::apps::standby
