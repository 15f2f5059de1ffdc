// Decides whether the client ports of a ZooKeeper-compatible server require a credential.
#pragma once

#include <algorithm>

#include "quorate/zookeeper.h"

namespace quorate::support {

/// Returns whether every client needs a password or a certificate. The scheme `ip` needs neither.
inline bool clients_must_authenticate(const ServeOptions& serve) {
    const bool needs_login =
        !serve.needed_schemes.empty() && std::ranges::count(serve.needed_schemes, "ip") == 0;
    return needs_login || (serve.tls.port != 0 && serve.tls.alone &&
                           serve.tls.certificates == ServeTls::Certificates::needed);
}

}  // namespace quorate::support
