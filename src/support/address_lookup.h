// Wraps getaddrinfo(3). This is its only call outside the tests.
#pragma once

#include <netdb.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::support {

/// Returns an error message if `host` is an IPv4 address that the system would misread. The system
/// parses a number with a leading zero as octal, so 192.168.1.010 means 192.168.1.8. Returns
/// nullopt for any other host, including 192.168.001.007, which is the same address in octal and in
/// decimal.
inline std::optional<std::string> find_octal_problem(std::string_view host) {
    host.remove_prefix(host.rfind(':') + 1);  // an IPv6 address may end in an IPv4 address
    if (host.find('.') == host.npos || host.find_first_not_of("0123456789.") != host.npos)
        return std::nullopt;
    std::string decimal;
    bool is_misread = false;
    for (std::size_t at = 0; at < host.size();) {
        const std::size_t end = std::min(host.find('.', at), host.size());
        std::string_view number = host.substr(at, end - at);
        while (number.size() > 1 && number.front() == '0') number.remove_prefix(1);
        is_misread |= number.size() < end - at && (number.size() > 1 || number.front() > '7');
        decimal.append(at == 0 ? "" : ".").append(number);
        at = end + 1;
    }
    if (!is_misread) return std::nullopt;
    return "the leading zeros in " + std::string(host) + " would be read as octal: write " +
           decimal;
}

/// The TCP addresses of a host and port, in the resolver's order. Without AI_NUMERICHOST the
/// constructor may block for as long as the name servers take to respond.
class AddressLookup {
public:
    /// Either `host` or `port` may be null, but not both. `flags` and `family` are the hints of
    /// getaddrinfo(3).
    AddressLookup(const char* host, const char* port, int flags = 0, int family = AF_UNSPEC) {
        addrinfo hints{};
        hints.ai_flags = flags;
        hints.ai_family = family;
        hints.ai_socktype = SOCK_STREAM;
        addrinfo* found = nullptr;
        status_ = getaddrinfo(host, port, &hints, &found);
        if (status_ == 0) first_.reset(found);
    }

    /// Returns true if the lookup found at least one address.
    explicit operator bool() const { return first_ != nullptr; }
    /// Returns the reason for a failed lookup.
    const char* error() const { return gai_strerror(status_); }
    /// Returns the first address. Requires a successful lookup.
    const addrinfo& first() const { return *first_; }
    /// Returns every address. The pointers are valid while this object exists.
    std::vector<const addrinfo*> all() const {
        std::vector<const addrinfo*> list;
        for (const addrinfo* each = first_.get(); each != nullptr; each = each->ai_next) {
            list.push_back(each);
        }
        return list;
    }

private:
    std::unique_ptr<addrinfo, void (*)(addrinfo*)> first_{nullptr, freeaddrinfo};
    int status_ = 0;
};

/// Returns true if `host` is an IPv4 or IPv6 address and not a name. Never blocks.
inline bool is_numeric_host(const std::string& host) {
    return static_cast<bool>(AddressLookup(host.c_str(), nullptr, AI_NUMERICHOST));
}

}  // namespace quorate::support
