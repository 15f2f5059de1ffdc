#include "net/addresses/assigned_addresses.h"

#include <linux/rtnetlink.h>

#include <algorithm>
#include <cstring>
#include <string_view>

#include "net/addresses/interfaces.h"

namespace quorate::net {

namespace {

/// Returns the structure at the start of `bytes`, padded with zeros if `bytes` is too short.
template <class Structure>
Structure netlink_structure(std::string_view bytes) {
    Structure structure{};
    std::memcpy(&structure, bytes.data(), std::min(sizeof structure, bytes.size()));
    return structure;
}

/// Removes the first record from `bytes` and returns its payload. Returns nullopt if `length`,
/// which includes the header, is invalid.
std::optional<std::string_view> take_netlink_record(std::string_view& bytes, std::size_t header,
                                                    std::size_t length) {
    if (length < header || length > bytes.size()) return std::nullopt;
    const std::string_view payload = bytes.substr(header, length - header);
    bytes.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(length), bytes.size()));
    return payload;
}

SocketAddress netlink_address(int family, std::string_view bytes) {
    SocketAddress address;
    address.storage.ss_family = static_cast<sa_family_t>(family);
    if (family == AF_INET) {
        address.length = sizeof(sockaddr_in);
        reinterpret_cast<sockaddr_in&>(address.storage).sin_addr =
            netlink_structure<in_addr>(bytes);
    } else {
        address.length = sizeof(sockaddr_in6);
        reinterpret_cast<sockaddr_in6&>(address.storage).sin6_addr =
            netlink_structure<in6_addr>(bytes);
    }
    return address;
}

/// Parses the payload of an RTM_NEWADDR message (rtnetlink(7)). Returns nullopt if it holds no IP
/// address, or holds a loopback or IPv6 link-local address.
std::optional<AssignedAddress> parse_assigned(std::string_view bytes) {
    const auto head = netlink_structure<ifaddrmsg>(bytes);
    const int family = head.ifa_family;
    if (family != AF_INET && family != AF_INET6) return std::nullopt;
    bytes.remove_prefix(std::min(sizeof head, bytes.size()));
    AssignedAddress found;
    found.interface = head.ifa_index;
    found.prefix_length = head.ifa_prefixlen;
    // In an IPv6 address's flags, the IFA_F_SECONDARY bit means "temporary", not "secondary".
    found.secondary = family == AF_INET && (head.ifa_flags & IFA_F_SECONDARY) != 0;
    found.deprecated = (head.ifa_flags & IFA_F_DEPRECATED) != 0;
    found.dynamic = (head.ifa_flags & IFA_F_PERMANENT) == 0;
    while (true) {
        const auto attribute = netlink_structure<rtattr>(bytes);
        const auto value = take_netlink_record(bytes, sizeof attribute, attribute.rta_len);
        if (!value) break;
        // Prefer IFA_LOCAL, because on a point-to-point link IFA_ADDRESS is the remote end's
        // address.
        if (attribute.rta_type == IFA_LOCAL ||
            (attribute.rta_type == IFA_ADDRESS && found.address.length == 0)) {
            found.address = netlink_address(family, *value);
        } else if (attribute.rta_type == IFA_CACHEINFO) {
            found.created = netlink_structure<ifa_cacheinfo>(*value).cstamp;
        }
    }
    if (found.address.length == 0 || is_link_local(found.address) ||
        is_loopback(found.address.host())) {
        return std::nullopt;
    }
    return found;
}

}  // namespace

bool AssignedAddress::covers(const SocketAddress& other) const {
    if (other.family() != address.family()) return false;
    const auto bytes_of = [](const SocketAddress& each) {
        return each.family() == AF_INET ? reinterpret_cast<const std::uint8_t*>(&each.v4().sin_addr)
                                        : each.v6().sin6_addr.s6_addr;
    };
    const std::uint8_t* const own = bytes_of(address);
    const std::uint8_t* const others = bytes_of(other);
    const unsigned whole = prefix_length / 8;
    const unsigned rest = prefix_length % 8;
    return std::equal(own, own + whole, others) &&
           (rest == 0 || (own[whole] ^ others[whole]) >> (8 - rest) == 0);
}

bool AssignedAddress::is_host_only() const {
    return prefix_length == (address.family() == AF_INET ? 32 : 128);
}

std::optional<std::vector<AssignedAddress>> assigned_addresses() {
    const Fd socket([] { return ::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE); });
    struct {
        nlmsghdr header;
        ifaddrmsg any;
    } request{};
    request.header.nlmsg_len = sizeof request;
    request.header.nlmsg_type = RTM_GETADDR;
    request.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    if (send(socket.get(), &request, sizeof request, 0) < 0) return std::nullopt;

    std::vector<AssignedAddress> all;
    std::vector<char> buffer(32768);  // the kernel's limit for one datagram of a dump
    while (true) {
        const ssize_t size = recv(socket.get(), buffer.data(), buffer.size(), 0);
        if (size < 0 && errno == EINTR) continue;
        if (size <= 0) return std::nullopt;
        for (std::string_view rest(buffer.data(), static_cast<std::size_t>(size)); !rest.empty();) {
            const auto header = netlink_structure<nlmsghdr>(rest);
            const auto payload = take_netlink_record(rest, sizeof header, header.nlmsg_len);
            // Discard a dump that was interrupted by an address change, since it may be incomplete.
            if (!payload || header.nlmsg_type == NLMSG_ERROR ||
                (header.nlmsg_flags & NLM_F_DUMP_INTR) != 0) {
                return std::nullopt;
            }
            if (header.nlmsg_type == NLMSG_DONE) return all;
            if (const auto found = parse_assigned(*payload)) all.push_back(*found);
        }
    }
}

std::optional<SocketAddress> choose_source(std::span<const AssignedAddress> advertised,
                                           const SocketAddress& to) {
    const auto by_default = advertised.empty() ? std::nullopt : own_address_towards(to);
    if (!by_default) return std::nullopt;
    const auto own = std::ranges::find_if(advertised, [&](const AssignedAddress& each) {
        return each.address.family() == to.family() && each.covers(*by_default);
    });
    if (own == advertised.end() || same_host(own->address, *by_default)) return std::nullopt;
    // If the advertised address has been removed from this host, every send from it would fail.
    // Detect that with a trial bind().
    const Fd trial = open_socket(to.family(), SOCK_DGRAM);
    return bind_source(trial.get(), own->address) ? std::optional(own->address) : std::nullopt;
}

bool bind_source(int socket, const SocketAddress& source) {
    // Let connect() choose the port, as it does for an unbound socket.
    set_socket_option(socket, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1);
    return bind(socket, source.get(), source.length) == 0;
}

}  // namespace quorate::net
