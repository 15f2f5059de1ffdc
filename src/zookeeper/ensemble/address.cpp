#include "zookeeper/ensemble/address.h"

#include <algorithm>

#include "registry/path.h"
#include "support/safe_text.h"
#include "zookeeper/server/lists.h"

namespace quorate::ensemble {

namespace {

constexpr std::string_view scheme = "zookeeper:";

Error unreadable_address(std::string_view where, const std::string& why) {
    return {ErrorCode::bad_argument,
            "invalid ensemble address \"" + support::excerpt(where) + "\": " + why};
}

}  // namespace

Result<Address> read_address(std::string_view where) {
    if (!where.starts_with(scheme)) {
        return unreadable_address(where, "expected zookeeper:HOST[:PORT],...[/PATH]");
    }
    const std::string_view rest = where.substr(scheme.size());
    const std::size_t slash = std::min(rest.find('/'), rest.size());
    Address address{{}, std::string(rest.substr(slash))};
    if (address.below == "/") address.below.clear();
    if (!address.below.empty()) {
        if (const auto wrong = registry::find_problem_in_path(address.below)) {
            return unreadable_address(where, wrong->message);
        }
    }
    const auto servers = zookeeper::parse_servers(
        rest.substr(0, slash), "the ZooKeeper server",
        unreadable_address(where,
                           "expected a comma-separated list of servers, each HOST or HOST:PORT"));
    if (!servers) return servers.error();
    for (const base::HostPort& each : *servers)
        address.servers += (address.servers.empty() ? "" : ",") + each.text();
    return address;
}

}  // namespace quorate::ensemble
