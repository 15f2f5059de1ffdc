// Opens listening TCP sockets and builds the error messages for failures. Thread-safe.
#pragma once

#include <optional>
#include <string>

#include "net/addresses/address.h"
#include "quorate/result.h"

namespace quorate::net {

/// An address as the user wrote it, and the option that set it. Used in error messages.
struct ConfiguredAddress {
    std::string address;
    const char* option = "MemberOptions::listen";
};
/// Returns a cannot_bind error for `given`, with a reason or an errno value. If errno shows that
/// file descriptors have run out, the code is not_permitted instead.
Error cannot_bind(const ConfiguredAddress& given, const char* why);
Error cannot_bind(const ConfiguredAddress& given, int error);

/// Resolves `where` to an address to bind. The host may be a numeric address, a host name (the
/// lookup blocks), an interface name, or * for all IPv4 addresses. Fails with cannot_bind.
Result<SocketAddress> find_own_address(const HostPort& where, const ConfiguredAddress& given);

/// Returns a non-blocking socket that listens on tcp://HOST:PORT, with HOST as in
/// find_own_address(). Fails with bad_argument if `listen` is malformed, with not_permitted if file
/// descriptors have run out, and with cannot_bind for any other error.
///
/// The socket is marked with `dscp` before it starts listening, so that even the first connection
/// inherits the mark.
Result<Fd> listen_on(const std::string& listen, std::uint8_t dscp = 0);
Result<Fd> listen_on(const HostPort& where, const ConfiguredAddress& given, std::uint8_t dscp = 0);

}  // namespace quorate::net
