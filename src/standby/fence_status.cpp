#include "standby/fence_status.h"

#include <algorithm>

#include "standby/json.h"
#include "support/reserved_properties.h"

namespace quorate::standby {

std::string encode(const FenceStatus& fence) {
    return serialize({{"attempts", fence.attempts},
                      {"failures", fence.failures},
                      {"problem", fence.problem.substr(0, 150)}});
}

FenceStatus published_fence(const MemberInfo& member) {
    const auto property =
        std::ranges::find(member.properties, support::fence_property, &Property::name);
    if (property == member.properties.end()) return {};
    const Json json = parse_object(property->value);
    return {field_or<std::uint64_t>(json, "attempts", 0),
            field_or<std::uint64_t>(json, "failures", 0),
            field_or<std::string>(json, "problem", "")};
}

std::string describe(const FenceStatus& fence) {
    if (fence.attempts == 0) return fence.problem;
    return std::to_string(fence.attempts) + (fence.attempts == 1 ? " attempt, " : " attempts, ") +
           std::to_string(fence.failures) + (fence.failures == 1 ? " failure" : " failures") +
           (fence.problem.empty() ? "" : " (" + fence.problem + ')');
}

}  // namespace quorate::standby
