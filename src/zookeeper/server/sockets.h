// Clients of a Server over TCP: in the caller's thread, which calls turn() when descriptor() can be
// read.
//
//   Sockets sockets(server, 60);
//   if (const auto port = sockets.listen("", 2181); !port) return report(port.error());
//   pollfd ready{sockets.descriptor(), POLLIN, 0};
//   while (poll(&ready, 1, -1) >= 0) sockets.turn(now());
//
// Whoever has other news for the server, from its store, calls turn() too. Only listen() blocks,
// and only to look a name up.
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
    /// `most_per_address`: connections of one host; 0: any number.
    Sockets(Server& server, std::size_t most_per_address);
    ~Sockets();
    Sockets(const Sockets&) = delete;
    Sockets& operator=(const Sockets&) = delete;

    /// `host` "": all addresses; port 0: one that the system chooses. `tls`: for who comes there;
    /// null: they speak in clear. Its port. Errors: cannot_bind.
    Result<std::uint16_t> listen(const std::string& host, std::uint16_t port,
                                 std::shared_ptr<const TlsContext> tls = nullptr);
    /// Can be read when turn() has something to do.
    int descriptor() const { return epoll_.get(); }
    /// Reads, lets the server have its turn, and writes.
    void turn(base::Nanos now);
    std::size_t connections() const { return connections_.size(); }

private:
    struct Listener {
        io::Descriptor socket;
        std::shared_ptr<const TlsContext> tls;
    };
    struct Connection {
        io::Descriptor socket;
        std::unique_ptr<TlsStream> tls;  ///< null: it speaks in clear
        std::string address;
        std::uint32_t wanted = 0;   ///< of epoll
        bool says_no_more = false;  ///< the client has closed its side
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
    base::Nanos wakes_at_ = base::never;  ///< as the timer is set
    base::Nanos accepts_at_{};            ///< again, when the system had no more descriptors
    bool accepts_ = true;
    std::unordered_map<ConnectionId, Connection> connections_;
    std::unordered_map<std::string, std::size_t> by_address_;
    std::vector<char> scratch_;
    std::string plain_;  ///< what somebody has said by TLS
};

}  // namespace quorate::zookeeper
