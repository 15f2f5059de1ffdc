#include "apps/standby/control.h"

#include "apps/standby/program_status.h"

namespace quorate::apps::standby {

Control decode_control(std::string_view data) {
    const Json json = parse_object(data);
    return {.maintenance = field_or<std::set<std::string>>(json, "maintenance", {}),
            .chosen = field_or<std::string>(json, "chosen", "")};
}

std::string encode(const Control& control) {
    return serialize({{"maintenance", control.maintenance}, {"chosen", control.chosen}});
}

Transaction compare_and_set(const char* path, std::string data,
                            std::optional<std::uint32_t> version) {
    Transaction change;
    version ? change.set(path, std::move(data), *version)
            : change.create(path, std::move(data), {.make_parents = true});
    return change;
}

}  // namespace quorate::apps::standby
