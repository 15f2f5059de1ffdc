// Makes a child of fork() close another library's listening socket and accepted connections. That
// library, the HTTP server civetweb, does not expose its descriptors, so the child finds them by
// their local address.
#pragma once

#include "net/addresses/address.h"

namespace quorate::observe {

/// While this object exists, forked children close the sockets on its port. Thread-safe. The caller
/// must hold an io::ForkDelay from before the port is bound until this object exists, and again
/// from before the object's destruction until the port is closed.
class ForeignPort {
public:
    /// `bound` is the TCP listener's address, possibly a wildcard, with its actual port.
    explicit ForeignPort(const net::SocketAddress& bound);
    ~ForeignPort();
    ForeignPort(const ForeignPort&) = delete;
    ForeignPort& operator=(const ForeignPort&) = delete;

private:
    static void after_fork_in_child();
    static void close_if_registered(int fd);
    bool owns(const net::SocketAddress& local) const;

    static const bool installed_;
    const net::SocketAddress bound_;
    const bool is_wildcard_;
    ForeignPort* next_ = nullptr;
};

}  // namespace quorate::observe
