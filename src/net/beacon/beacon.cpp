#include "net/beacon/beacon.h"

#include <arpa/inet.h>
#include <net/if.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "net/addresses/interfaces.h"
#include "net/addresses/resolver.h"

namespace quorate::net {

namespace {

/// Linux lets a socket join 20 groups (net.ipv4.igmp_max_memberships).
constexpr std::size_t most_ways = 16;

/// 255.255.255.255, which unlike a network's own broadcast address doesn't say where it leads.
bool is_to_all(const SocketAddress& address) {
    return address.family() == AF_INET && address.v4().sin_addr.s_addr == INADDR_BROADCAST;
}

}  // namespace

BeaconPlace beacon_place(const MemberOptions& member) {
    BeaconPlace place;
    place.address = member.beacon;
    place.interface = member.beacon_interface;
    place.hops = member.beacon_hops;
    // A named interface decides alone: groups that listen elsewhere share its beacon too.
    if (!place.interface.empty()) return place;
    place.listen_host = listening_host(member.listen);
    if (member.also_advertise.empty()) return place;
    place.advertised_hosts.push_back(listening_host(member.advertise));
    for (const std::string& endpoint : member.also_advertise)
        place.advertised_hosts.push_back(listening_host(endpoint));
    return place;
}

Beacon::Beacon(const BeaconPlace& place) : place_(place) {
    if (place.address.empty()) return;
    const auto where = base::parse_host_port(place.address);
    const auto digits = where ? numeric_address(*where) : std::nullopt;
    if (!digits || where->port == 0) {
        problem_ = "invalid beacon address \"" + place.address +
                   "\": expected HOST:PORT with a numeric IP address and a port other than 0; "
                   "discovery uses seeds only";
        return;
    }
    address_ = *digits;
    if (!open()) socket_ = Fd();
}

bool Beacon::open() {
    socket_ = open_socket(address_.family(), SOCK_DGRAM);
    if (!socket_) {
        fail("open a socket", errno);
        return false;
    }
    // With SO_REUSEADDR on every socket of the port, Linux hands broadcast and multicast datagrams
    // to all of them. SO_REUSEPORT would keep members of different users from sharing it.
    if (!set(SOL_SOCKET, SO_REUSEADDR, 1) || !set(SOL_SOCKET, SO_BROADCAST, 1)) return false;
    if (place_.interface.empty()) {
        choose_ways();
        add_advertised_ways();
    } else if (!take_named_way()) {
        return false;
    }
    // Bound to the address itself, so that nothing else that uses the port is heard. But an IPv6
    // group of one link would bind the socket to that link.
    const bool v6 = address_.family() == AF_INET6;
    SocketAddress own = address_;
    if (v6 && ways_.size() > 1) {
        own = *numeric_address({"::", address_.port()});
        if (!set(IPPROTO_IPV6, IPV6_V6ONLY, 1)) return false;
    } else if (v6 && ways_.front().index != 0) {
        own.set_scope(ways_.front().index);
    }
    if (bind(socket_.get(), own.get(), own.length) != 0) {
        fail(errno == EADDRNOTAVAIL ? "bind, because no interface is on that network" : "bind",
             errno);
        return false;
    }
    if (lacks_network_) {
        tell("reaches only this host: no suitable network interface is up and has an IP address");
    }
    if (!is_multicast(address_)) return true;
    int error = 0;
    std::erase_if(ways_, [&](const Way& way) {
        if (join(way)) return false;
        error = errno;
        return true;
    });
    if (ways_.empty()) {
        if (!lacks_network_) fail("join the multicast group", error);
        return false;
    }
    // Without MULTICAST_ALL off, what other programs of this host joined elsewhere would be heard.
    const int hops = static_cast<int>(place_.hops);
    if (v6) {
        return set(IPPROTO_IPV6, IPV6_MULTICAST_ALL, 0) &&
               set(IPPROTO_IPV6, IPV6_MULTICAST_LOOP, 1) &&
               set(IPPROTO_IPV6, IPV6_MULTICAST_HOPS, hops);
    }
    return set(IPPROTO_IP, IP_MULTICAST_ALL, 0) && set(IPPROTO_IP, IP_MULTICAST_LOOP, 1) &&
           set(IPPROTO_IP, IP_MULTICAST_TTL, hops);
}

bool Beacon::set(int level, int option, int value) {
    if (set_socket_option(socket_.get(), level, option, value)) return true;
    fail("set socket options", errno);
    return false;
}

/// Interfaces are named by their index, never by an address, which may change.
void Beacon::choose_ways() {
    ways_ = {Way{}};
    const bool multicast = is_multicast(address_);
    if (!multicast && !is_to_all(address_)) return;  // the address says which network is meant
    const bool v6 = address_.family() == AF_INET6;
    if (v6 && address_.v6().sin6_scope_id != 0) {
        ways_.front().index = address_.v6().sin6_scope_id;
        return;
    }
    const Way loopback{"lo", if_nametoindex("lo")};
    // Every address of 127.0.0.0/8 is the loopback's, though it lists one.
    if (multicast && !v6 && is_loopback(place_.listen_host)) {
        ways_ = {loopback};
        return;
    }
    const auto all = interfaces();
    const auto routed = own_address_towards(address_);
    const auto carries = [&](const Interface& each) {
        return each.up && !each.loopback && (each.multicast || !multicast);
    };
    for (const Interface& each : all) {
        const bool fits = v6 ? carries(each) : multicast || !each.loopback;
        if (!fits || !each.is(place_.listen_host)) continue;
        ways_ = {{each.name, each.index}};
        // A broadcast is heard on every interface, and is said where the routes lead, too.
        if (!multicast && routed && !each.is(routed->host())) ways_.emplace_back();
        return;
    }
    std::vector<Way> usable;
    for (const Interface& each : all) {
        if (!carries(each) || each.address.empty() || HostPort{each.address, 0}.ipv6() != v6) {
            continue;
        }
        if (routed && each.is(routed->host())) return;
        const auto same = [&](const Way& way) { return way.index == each.index; };
        if (usable.size() < most_ways && std::none_of(usable.begin(), usable.end(), same)) {
            usable.push_back({each.name, each.index});
        }
    }
    // A route may lead by the loopback, or by a tunnel that doesn't say that it has multicast.
    const auto is_unplugged = [&](const Interface& each) {
        return !each.up && each.is(routed->host());
    };
    if (routed && (usable.empty() || std::none_of(all.begin(), all.end(), is_unplugged))) return;
    lacks_network_ = usable.empty();
    spans_networks_ = usable.size() > 1 && !v6;
    ways_ = lacks_network_ ? std::vector{loopback} : usable;
}

bool Beacon::can_use_several_networks() const {
    const bool has_scope = address_.family() == AF_INET6 && address_.v6().sin6_scope_id != 0;
    return place_.interface.empty() && !has_scope &&
           (is_multicast(address_) || is_to_all(address_));
}

/// Uses the interface of each advertised address. The result of choose_ways() remains too if no
/// interface has one of the addresses, as behind NAT or when `advertise` is left to the member.
void Beacon::add_advertised_ways() {
    if (place_.advertised_hosts.empty() || !can_use_several_networks()) return;
    std::vector<Way> ways;
    const auto add = [&ways](const Way& way) {
        if (std::ranges::count(ways, way.index, &Way::index) == 0) ways.push_back(way);
    };
    const auto all = interfaces();
    bool found_all = true;
    for (const std::string& host : place_.advertised_hosts) {
        const auto found =
            std::ranges::find_if(all, [&](const Interface& each) { return each.is(host); });
        if (found == all.end()) {
            found_all = false;
        } else if (found->up && !found->loopback) {
            add({found->name, found->index});
        }
    }
    if (ways.empty()) return;
    if (!found_all) std::ranges::for_each(ways_, add);
    ways_ = std::move(ways);
    // Hearing peers on a further network must not make that address the member's first endpoint.
    spans_networks_ = false;
}

/// A broadcast has no option that says where it is heard, so its whole socket is bound to the
/// interface (which Linux permits everybody since 5.7).
bool Beacon::take_named_way() {
    const std::string& name = place_.interface;
    const unsigned index = if_nametoindex(name.c_str());
    if (index == 0) {
        fail("find the interface " + name, errno);
        return false;
    }
    ways_ = {{name, index}};
    const bool broadcast = address_.family() == AF_INET && !is_multicast(address_);
    if (!broadcast || setsockopt(socket_.get(), SOL_SOCKET, SO_BINDTODEVICE, name.c_str(),
                                 static_cast<socklen_t>(name.size())) == 0) {
        return true;
    }
    fail("use the interface " + name, errno);
    return false;
}

/// False: errno says why.
bool Beacon::join(const Way& way) {
    if (address_.family() == AF_INET6) {
        const ipv6_mreq group{address_.v6().sin6_addr, way.index};
        return setsockopt(socket_.get(), IPPROTO_IPV6, IPV6_JOIN_GROUP, &group, sizeof group) == 0;
    }
    const ip_mreqn group{address_.v4().sin_addr, {}, static_cast<int>(way.index)};
    return setsockopt(socket_.get(), IPPROTO_IP, IP_ADD_MEMBERSHIP, &group, sizeof group) == 0;
}

/// With an interface named, a datagram needs no route. False: errno says why.
bool Beacon::send(const Way& way, std::string_view datagram) {
    const int fd = socket_.get();
    SocketAddress to = address_;
    if (to.family() == AF_INET6) {
        to.set_scope(way.index);
        setsockopt(fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, &way.index, sizeof way.index);
    } else if (is_multicast(to)) {
        const ip_mreqn via{{}, {}, static_cast<int>(way.index)};
        setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &via, sizeof via);
    } else if (is_to_all(to) && place_.interface.empty()) {
        const std::uint32_t via = htonl(way.index);
        setsockopt(fd, IPPROTO_IP, IP_UNICAST_IF, &via, sizeof via);
    }
    return sendto(fd, datagram.data(), datagram.size(), MSG_NOSIGNAL, to.get(), to.length) >= 0;
}

std::string Beacon::interface() const {
    if (!place_.interface.empty()) return place_.interface;
    std::string names;
    for (const Way& way : ways_) {
        if (!way.name.empty()) names += (names.empty() ? "" : ", ") + way.name;
    }
    return names;
}

void Beacon::fail(const std::string& doing, int error) {
    tell("cannot " + doing + ": " + std::generic_category().message(error) +
         "; discovery uses seeds only");
}

void Beacon::tell(const std::string& trouble) {
    const std::string names = lacks_network_ ? "" : interface();
    problem_ =
        "the beacon " + place_.address + (names.empty() ? "" : " on " + names) + " " + trouble;
}

void Beacon::announce(std::string_view datagram) {
    if (!socket_) return;
    if (datagram.size() > max_datagram) {
        fail("send a datagram of " + std::to_string(datagram.size()) + " bytes", EMSGSIZE);
        return;
    }
    bool sent = false;
    int error = 0;
    for (const Way& way : ways_) {
        if (send(way, datagram)) {
            sent = true;
        } else if (errno != EAGAIN && errno != EINTR) {
            error = errno;
        }
    }
    if (lacks_network_) return;
    if (sent) {
        problem_.clear();
    } else if (error != 0) {
        fail("send", error);
    }
}

std::vector<Beacon::Datagram> Beacon::receive(std::size_t max) {
    std::vector<Datagram> datagrams;
    char buffer[max_datagram];
    for (std::size_t count = 0; socket_ && count < max; ++count) {
        SocketAddress from;
        from.length = sizeof from.storage;
        const auto size = recvfrom(socket_.get(), buffer, sizeof buffer, MSG_TRUNC,
                                   reinterpret_cast<sockaddr*>(&from.storage), &from.length);
        if (size < 0) {
            // Errors of earlier sendings come up here too; they are read away.
            if (errno == EAGAIN) break;
            continue;
        }
        const auto length = static_cast<std::size_t>(size);
        if (length == 0 || length > sizeof buffer) continue;
        const auto own = spans_networks_ ? own_address_towards(from) : std::nullopt;
        const bool from_elsewhere = own && own->host() != from.host() && !is_loopback(own->host());
        datagrams.push_back(
            {Payload(std::string(buffer, length)), from_elsewhere ? own->host() : ""});
    }
    return datagrams;
}

}  // namespace quorate::net
