#include "quorate/recipes/adverts.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "group/component/group_lookups.h"
#include "quorate/registry.h"
#include "support/host_text.h"

namespace quorate {

namespace {
constexpr std::string_view mark = "advert:";

Advert advert_of(const RosterIndex::Entry& property) {
    return {std::string(property.name.substr(mark.size())), std::string(property.value),
            property.member};
}
}  // namespace

Request advertise(Group& group, const std::string& name, std::string address,
                  const AdvertOptions& options) {
    const auto known = options.fail_if_exists ? discover(group, name) : std::nullopt;
    if (known) {
        return Error{ErrorCode::node_exists, name + " is already advertised at " + known->address};
    }
    return group.set_property(std::string(mark) + name, std::move(address));
}

Result<std::string> advertise(Group& group, const std::string& name) {
    auto made_up = group.registry().host_address(support::host_in(group.status().endpoint));
    if (!made_up) return made_up;
    const Request asked = advertise(group, name, *made_up);
    if (!asked) return asked.error();
    return made_up;
}

std::vector<Advert> discover_all(const Group& group) {
    return discover_group(group, "", "");
}

std::vector<Advert> discover_group(const Group& group, const std::string& prefix,
                                   const std::string& separator,
                                   const std::vector<std::string>& exclude) {
    const auto roster = GroupLookups::roster(group);
    std::vector<Advert> found;
    for (const auto& each : roster->properties(std::string(mark) + prefix + separator)) {
        if (std::ranges::find(exclude, each.name.substr(mark.size())) == exclude.end())
            found.push_back(advert_of(each));
    }
    return found;
}

std::optional<Advert> discover(const Group& group, const std::string& name) {
    const auto roster = GroupLookups::roster(group);
    const std::string property = std::string(mark) + name;
    const auto found = roster->properties(property);
    if (found.empty() || found.front().name != property) return std::nullopt;
    return advert_of(found.front());
}

std::optional<Advert> discover(Coordinator& coordinator, const Group& group,
                               const std::string& name, Duration wait) {
    const HostClock clock = coordinator.host_clock();
    const auto deadline = clock.now() + wait;
    while (true) {
        if (auto found = discover(group, name)) return found;
        const Duration left = deadline - clock.now();
        if (left <= Duration::zero()) return std::nullopt;
        coordinator.dispatch(left);
    }
}

}  // namespace quorate
