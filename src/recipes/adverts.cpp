#include "quorate/recipes/adverts.h"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include "quorate/registry.h"

namespace quorate {

namespace {
constexpr std::string_view mark = "advert:";

/// Returns the HOST of tcp://HOST:PORT, or an empty string if the member has no endpoint yet.
std::string host_in(const std::string& endpoint) {
    constexpr std::string_view scheme = "tcp://";
    if (!endpoint.starts_with(scheme)) return {};
    return endpoint.substr(scheme.size(), endpoint.rfind(':') - scheme.size());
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
    auto made_up = group.registry().host_address(host_in(group.status().endpoint));
    if (!made_up) return made_up;
    const Request asked = advertise(group, name, *made_up);
    if (!asked) return asked.error();
    return made_up;
}

std::vector<Advert> discover_all(const Group& group) {
    std::vector<Advert> all;
    for (const MemberInfo& member : group.members()) {
        for (const Property& property : member.properties) {
            if (!property.name.starts_with(mark)) continue;
            all.push_back({property.name.substr(mark.size()), property.value, member.id});
        }
    }
    std::sort(all.begin(), all.end(),
              [](const Advert& a, const Advert& b) { return a.name < b.name; });
    return all;
}

std::vector<Advert> discover_group(const Group& group, const std::string& prefix,
                                   const std::string& separator,
                                   const std::vector<std::string>& exclude) {
    std::vector<Advert> all = discover_all(group);
    std::erase_if(all, [&](const Advert& advert) {
        return !advert.name.starts_with(prefix + separator) ||
               std::find(exclude.begin(), exclude.end(), advert.name) != exclude.end();
    });
    return all;
}

std::optional<Advert> discover(const Group& group, const std::string& name) {
    for (Advert& advert : discover_all(group)) {
        if (advert.name == name) return std::move(advert);
    }
    return std::nullopt;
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
