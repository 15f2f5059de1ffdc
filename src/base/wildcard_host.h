// Recognizes the host of an endpoint that listens on all interfaces.
#pragma once

#include <string_view>

namespace quorate::base {

/// Returns true for *, and for an address that consists of zeros, such as 0.0.0.0 or ::.
inline bool is_wildcard_host(std::string_view host) {
    return host == "*" || host.find_first_not_of("0.:") == std::string_view::npos;
}

}  // namespace quorate::base
