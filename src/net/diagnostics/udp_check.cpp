#include "net/diagnostics/udp_check.h"

#include <array>
#include <cerrno>
#include <system_error>

namespace quorate::net {

namespace {
constexpr base::Nanos udp_check_interval = std::chrono::milliseconds(50);
}  // namespace

UdpCheck::UdpCheck(const MemberOptions& member, const std::string& endpoint) {
    port_ = base::parse_endpoint(member.listen).value_or(HostPort{}).port;
    if (port_ == 0 && member.advertise.empty())
        port_ = base::parse_endpoint(endpoint).value_or(HostPort{}).port;
    const auto beacon = base::parse_host_port(member.beacon);
    if (beacon && beacon->port == port_) {
        problem_ = "the beacon uses it";
        return;
    }
    const std::string host = listening_host(member.listen);
    auto address = host == "*" ? std::nullopt : numeric_address({host, port_});
    if (!address) address = numeric_address({"0.0.0.0", port_});
    socket_ = open_socket(address->family(), SOCK_DGRAM);
    if (!socket_ || bind(socket_.get(), address->get(), address->length) != 0)
        problem_ = std::generic_category().message(errno);
}

/// A test datagram's whole payload is its sender's advertised endpoint. The receiver matches it
/// against the endpoints in `checks`, and records the sender in `heard_`.
void UdpCheck::advance(const TcpChecks& checks, base::Nanos now) {
    if (!problem_.empty()) return;
    std::array<char, 512> buffer;
    for (std::size_t i = 0; i < TcpChecks::max_endpoints; ++i) {
        const auto size = recv(socket_.get(), buffer.data(), buffer.size(), 0);
        if (size < 0) break;
        const std::string_view sender(buffer.data(), static_cast<std::size_t>(size));
        for (const EndpointCheck& check : checks.all()) {
            if (check.peer.endpoint == sender) heard_.insert(check.peer.endpoint);
        }
    }
    if (now < send_at_) return;
    send_at_ = now + udp_check_interval;
    const std::string& own = checks.endpoint();
    for (const EndpointCheck& check : checks.all()) {
        // Send only to doctor processes that have answered over TCP. Otherwise a forged beacon
        // announcement could make this process send datagrams to an unrelated host.
        if (!check.is_connected_doctor()) continue;
        for (const SocketAddress& to : check.addresses)
            (void)!sendto(socket_.get(), own.data(), own.size(), MSG_NOSIGNAL, to.get(), to.length);
    }
}

}  // namespace quorate::net
