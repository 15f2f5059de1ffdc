// Checks a member's UDP port for `quorate doctor`: whether it can be bound, and whether datagrams
// from other doctor processes arrive there. Running members cannot take part in this test, because
// they never reply to a datagram from an unknown sender.
//
// Not thread-safe. The constructor may block on DNS.
#pragma once

#include <set>
#include <string>

#include "net/diagnostics/tcp_checks.h"

namespace quorate::net {

class UdpCheck {
public:
    /// Binds the UDP port that a member with these options would use. problem() reports any
    /// failure.
    ///
    /// Uses the first of these ports that applies:
    /// - The port in `member.listen`, if there is one.
    /// - The port in `endpoint`, the address that this process announces, unless `member.advertise`
    ///   is set. A port in `member.advertise` need not be a local one (as behind NAT).
    /// - Any free port.
    UdpCheck(const MemberOptions& member, const std::string& endpoint);

    /// Reads incoming datagrams, and periodically sends one to every other doctor process.
    void advance(const TcpChecks& checks, base::Nanos now);

    std::uint16_t port() const { return port_; }
    /// Returns why a member could not use the port, or an empty string if it could.
    const std::string& problem() const { return problem_; }
    bool has_heard(const std::string& endpoint) const { return heard_.contains(endpoint); }

private:
    std::uint16_t port_ = 0;
    std::string problem_;
    Fd socket_;
    base::Nanos send_at_ = base::long_ago;
    std::set<std::string> heard_;
};

}  // namespace quorate::net
