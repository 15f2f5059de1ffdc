#include "net/addresses/interfaces.h"

#include <ifaddrs.h>
#include <net/if.h>

#include <algorithm>
#include <fstream>
#include <memory>
#include <sstream>

#include "io/standard_descriptors.h"

namespace quorate::net {

namespace {

/// IFF_RUNNING follows the carrier up to a second late.
bool is_up(unsigned flags) {
    // IFF_LOWER_UP and IFF_DORMANT of netdevice(7), which <net/if.h> lacks.
    constexpr unsigned carrier = 1U << 16;
    constexpr unsigned dormant = 1U << 17;
    return (flags & IFF_UP) != 0 &&
           ((flags & IFF_RUNNING) != 0 || (flags & (carrier | dormant)) == carrier);
}

}  // namespace

bool Interface::is(const std::string& host) const {
    if (host.empty()) return false;
    if (host == name) return true;
    const auto percent = host.find('%');
    if (address != host.substr(0, percent)) return false;
    if (percent == std::string::npos) return true;
    const std::string scope = host.substr(percent + 1);
    return scope == name || scope == std::to_string(index);
}

std::string default_interface() {
    // route(8) shows the same: the name, the network, its gate, flags, three counts (the last is
    // the metric), the mask.
    std::ifstream routes("/proc/net/route");
    std::string line;
    std::getline(routes, line);  // the headings
    std::string best;
    unsigned long best_metric = 0;
    while (std::getline(routes, line)) {
        std::istringstream fields(line);
        std::string name, network, gate, flags, references, use, mask;
        unsigned long metric = 0;
        if (!(fields >> name >> network >> gate >> flags >> references >> use >> metric >> mask) ||
            network != "00000000" || mask != "00000000") {
            continue;
        }
        if (!best.empty() && metric >= best_metric) continue;
        best = name;
        best_metric = metric;
    }
    return best;
}

std::optional<SocketAddress> own_address_towards(const SocketAddress& there) {
    const Fd fd = open_socket(there.family(), SOCK_DGRAM);
    set_socket_option(fd.get(), SOL_SOCKET, SO_BROADCAST, 1);
    if (connect(fd.get(), there.get(), there.length) != 0) return std::nullopt;
    return local_address(fd.get());
}

std::string without_scope(const std::string& host) {
    return host.substr(0, host.find('%'));
}

std::vector<Interface> interfaces() {
    ifaddrs* first = nullptr;
    io::hold_standard_descriptors();
    if (getifaddrs(&first) != 0) return {};
    const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owner(first, &freeifaddrs);
    std::vector<Interface> all;
    for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
        Interface found;
        found.name = each->ifa_name;
        found.index = if_nametoindex(each->ifa_name);
        found.up = is_up(each->ifa_flags);
        found.multicast = (each->ifa_flags & IFF_MULTICAST) != 0;
        found.loopback = (each->ifa_flags & IFF_LOOPBACK) != 0;
        const int family = each->ifa_addr == nullptr ? AF_UNSPEC : each->ifa_addr->sa_family;
        if (family == AF_INET || family == AF_INET6)
            found.address = without_scope(SocketAddress::of(each->ifa_addr).host());
        all.push_back(std::move(found));
    }
    return all;
}

bool is_of_this_host(const std::string& host) {
    return is_loopback(host) ||
           std::ranges::any_of(interfaces(), [&](const Interface& each) { return each.is(host); });
}

bool is_wildcard(const std::string& host) {
    if (host == "*") return true;  // getaddrinfo() takes it for the loopback
    const auto address = numeric_address({host, 0});
    if (!address) return false;
    if (address->family() == AF_INET) return address->v4().sin_addr.s_addr == htonl(INADDR_ANY);
    return IN6_IS_ADDR_UNSPECIFIED(&address->v6().sin6_addr) != 0;
}

}  // namespace quorate::net
