#include "zookeeper/ensemble/address.h"

#include <algorithm>

#include "base/endpoint.h"
#include "registry/path.h"
#include "support/number.h"
#include "support/safe_text.h"

namespace quorate::ensemble {

namespace {

constexpr std::string_view scheme = "zookeeper:";
constexpr std::string_view usual_port = ":2181";

Error unreadable_address(std::string_view where, const std::string& why) {
    return {ErrorCode::bad_argument,
            "invalid ensemble address \"" + support::excerpt(where) + "\": " + why};
}

bool is_port(std::string_view text) {
    return support::parse_number<std::uint16_t>(text) > 0;
}

/// Returns `server` with the default port appended if it has none, or an empty string if it is
/// invalid. Valid forms are "zk1", "zk1:2181", "[::1]" and "[::1]:2181".
std::string with_port(std::string_view server) {
    const std::size_t host_end = server.starts_with('[') ? server.find(']') : server.find(':');
    const std::size_t colon = server.find(':', host_end);
    const std::string_view host = server.substr(0, colon);
    const bool printable = std::all_of(host.begin(), host.end(),
                                       [](unsigned char each) { return each > ' ' && each < 127; });
    if (host.empty() || !printable) return {};
    if (colon == server.npos) return std::string(server) + std::string(usual_port);
    return is_port(server.substr(colon + 1)) ? std::string(server) : std::string();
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
        const std::string server = with_port(servers.substr(0, comma));
        if (server.empty()) {
            return unreadable_address(
                where, "expected a comma-separated list of servers, each HOST or HOST:PORT");
        }
        if (auto padded = base::find_padded_host("the ZooKeeper server", server)) return *padded;
        address.servers += (address.servers.empty() ? "" : ",") + server;
        if (comma == servers.size()) return address;
        servers.remove_prefix(comma + 1);
    }
}

}  // namespace quorate::ensemble
