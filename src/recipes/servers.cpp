#include "quorate/recipes/servers.h"

#include <mutex>
#include <nlohmann/json.hpp>
#include <utility>

#include "recipes/path_to_create.h"

namespace quorate {

namespace {

/// The on_registration() hook. It needs a mutex because several threads may register servers.
struct Subscriber {
    std::mutex mutex;
    std::function<void(Registration&)> add;
};
Subscriber& subscriber() {
    static Subscriber only;
    return only;
}

/// Completes ":PORT" with this machine's address, because other machines cannot use an empty host.
/// Returns `given` unchanged in all other cases, or on failure.
std::string with_host(const Registry& registry, const std::string& given) {
    if (!given.starts_with(':')) return given;
    const auto whole = registry.host_address(given);
    return whole ? *whole : given;
}

}  // namespace

void on_registration(std::function<void(Registration&)> add) {
    const std::scoped_lock lock(subscriber().mutex);
    subscriber().add = std::move(add);
}

Presence register_server(Registry& registry, const std::string& path, const std::string& address,
                         std::map<std::string, std::string> properties,
                         std::function<void(const PartDone&)> told) {
    std::string parent = recipes::path_to_create(registry, path);
    if (parent != "/") parent += '/';
    Registration server{parent + with_host(registry, address), std::move(properties)};
    std::unique_lock lock(subscriber().mutex);
    const auto add = subscriber().add;  // copied, because it may be replaced while it runs
    lock.unlock();
    if (add) add(server);
    nlohmann::json data(std::move(server.properties));
    data["pid"] = registry.process_id();
    constexpr auto replace = nlohmann::json::error_handler_t::replace;
    const Access others{.who = "world:anyone", .read = true};
    const Access own{.who = "session:own", .write = true};
    return registry.announce(server.path, data.dump(-1, ' ', false, replace),
                             {.access = {others, own}}, std::move(told));
}

std::map<std::string, std::string> properties_of(const Node& server) {
    const auto data = nlohmann::json::parse(server.data(), nullptr, false);
    std::map<std::string, std::string> properties;
    if (!data.is_object()) return properties;
    for (const auto& [name, value] : data.items()) {
        properties[name] = value.is_string() ? value.get<std::string>() : value.dump();
    }
    return properties;
}

}  // namespace quorate
