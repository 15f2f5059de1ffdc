// Where to listen, and why that can't be had. Any thread.
#pragma once

#include <optional>
#include <string>

#include "net/addresses/address.h"
#include "quorate/result.h"

namespace quorate::net {

/// An address as it was given, and by which option: for the sentence.
struct Given {
    std::string address;
    const char* option = "MemberOptions::listen";
};
/// Errors: cannot_bind; not_permitted: no descriptors are left.
Error cannot_bind(const Given& given, const char* why);
Error cannot_bind(const Given& given, int error);

/// The host: digits, a name (which is looked up, and blocks), an interface by its name, or * for
/// all of IPv4. Error: cannot_bind.
Result<SocketAddress> find_own_address(const HostPort& where, const Given& given);

/// Listens on tcp://HOST:PORT, with such a host. Errors: as above, and bad_argument.
Result<Fd> listen_on(const std::string& listen);
Result<Fd> listen_on(const HostPort& where, const Given& given);

}  // namespace quorate::net
