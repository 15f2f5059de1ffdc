// Wraps getaddrinfo(3). This is its only call outside the tests.
#pragma once

#include <netdb.h>

#include <memory>
#include <string>
#include <vector>

namespace quorate::support {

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
