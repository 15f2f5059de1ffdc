#include "zookeeper/ensemble/address.h"

#include <algorithm>

#include "base/endpoint.h"
#include "registry/path.h"
#include "support/safe_text.h"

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
    std::string_view servers = rest.substr(0, slash);
    while (true) {
        const std::size_t comma = std::min(servers.find(','), servers.size());
        const std::string one(servers.substr(0, comma));
        auto parsed = base::parse_host_port(one);
        if (!parsed) parsed = base::parse_host_port(one + ":2181");
        if (!parsed || parsed->port == 0) {
            return unreadable_address(
                where, "expected a comma-separated list of servers, each HOST or HOST:PORT");
        }
        const std::string server = parsed->text();
        if (auto padded = base::find_padded_host("the ZooKeeper server", server)) return *padded;
        address.servers += (address.servers.empty() ? "" : ",") + server;
        if (comma == servers.size()) return address;
        servers.remove_prefix(comma + 1);
    }
}

}  // namespace quorate::ensemble
