// Helpers for parsing ZooKeeper's textual lists, such as "1, 2" or the server lines of an ensemble.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

#include "base/endpoint.h"
#include "support/trim.h"

namespace quorate::zookeeper {

/// Removes the first item and its separator from `text`, and returns the item without surrounding
/// whitespace. Any character in `separators` ends an item.
inline std::string_view take_item(std::string_view& text, std::string_view separators) {
    const std::string_view item = text.substr(0, text.find_first_of(separators));
    text.remove_prefix(std::min(item.size() + 1, text.size()));
    return support::trimmed(item);
}

/// Parses "HOST[:PORT],...". Returns `invalid` for a malformed list. `subject` names a server in
/// the error for an address with leading zeros.
inline Result<std::vector<base::HostPort>> parse_servers(std::string_view list, const char* subject,
                                                         const Error& invalid) {
    std::vector<base::HostPort> servers;
    for (std::size_t at = 0; at <= list.size();) {
        const std::string one(list.substr(at, list.find(',', at) - at));
        auto server = base::parse_host_port(one);
        if (!server) server = base::parse_host_port(one + ":2181");
        if (!server || server->port == 0) return invalid;
        if (auto padded = base::find_padded_host(subject, server->text())) return *padded;
        servers.push_back(std::move(*server));
        at += one.size() + 1;
    }
    return servers;
}

}  // namespace quorate::zookeeper
