// Connects a Server to its clients over TCP. All work runs on the caller's thread, which must call
// turn() whenever descriptor() is readable.
//
//   Sockets sockets(server, 60);
//   if (const auto port = sockets.listen("", 2181); !port) return report(port.error());
//   pollfd ready{sockets.descriptor(), POLLIN, 0};
//   while (poll(&ready, 1, -1) >= 0) sockets.turn(now());
//
// The caller must also call turn() when the server's store has updates. Only listen() can block,
// and only to resolve a host name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/time.h"
#include "io/descriptor.h"
#include "quorate/result.h"
#include "zookeeper/server/server.h"
#include "zookeeper/server/tls.h"

namespace quorate::zookeeper {

class Sockets {
public:
    /// `most_per_address` limits the connections from one IP address; 0 means unlimited.
    Sockets(Server& server, std::size_t most_per_address);
    ~Sockets();
    Sockets(const Sockets&) = delete;
    Sockets& operator=(const Sockets&) = delete;

    /// Opens a listening socket and returns its port. An empty `host` means all addresses, and port
    /// 0 lets the system choose. Clients of this socket use TLS, or plaintext if `tls` is null.
    /// Errors: cannot_bind.
    Result<std::uint16_t> listen(const std::string& host, std::uint16_t port,
                                 std::shared_ptr<const TlsContext> tls = nullptr);
    /// Uses `tls` for new connections on the TLS sockets. Open connections are unaffected.
    void replace_tls(const std::shared_ptr<const TlsContext>& tls);
    /// Returns a descriptor that is readable when a socket or a timer needs turn(). It does not
    /// signal the store's updates.
    int descriptor() const { return epoll_.get(); }
    /// Reads from the sockets, calls Server::turn(), and writes the resulting output.
    void turn(base::Nanos now);

private:
    struct Listener {
        io::Descriptor socket;
        std::shared_ptr<const TlsContext> tls;
    };
    struct Connection {
        io::Descriptor socket;
        std::unique_ptr<TlsStream> tls;  ///< Null for a plaintext connection.
        std::string address;
        std::uint32_t wanted = 0;     ///< The events currently registered with epoll.
        bool is_half_closed = false;  ///< True once the client has shut down its sending side.
    };

    void accept(const Listener& listener, base::Nanos now);
    void pause_accepting(bool pauses);
    void receive_sealed(ConnectionId id, Connection& connection, std::string_view bytes,
                        base::Nanos now);
    void read(ConnectionId id, Connection& connection, base::Nanos now);
    void write(ConnectionId id, base::Nanos now);
    void close(ConnectionId id);
    void watch(int fd, std::uint64_t id, std::uint32_t events, bool is_new);
    void set_timer(base::Nanos now);

    Server& server_;
    std::size_t most_per_address_;
    io::Descriptor epoll_;
    io::Descriptor timer_;
    std::vector<Listener> listeners_;
    base::Nanos wakes_at_ = base::never;  ///< The time at which `timer_` expires.
    /// The time at which to resume accepting after descriptors or memory ran out.
    base::Nanos accepts_at_{};
    bool accepts_ = true;
    std::unordered_map<ConnectionId, Connection> connections_;
    std::unordered_map<std::string, std::size_t> by_address_;
    std::vector<char> scratch_;
    std::string plain_;  ///< A reusable buffer for decrypted TLS input.
};

}  // namespace quorate::zookeeper
