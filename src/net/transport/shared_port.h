// Lets several groups of a Coordinator share one listening port (docs/decisions/network.md).
//
// The workers of all these groups accept connections. Each connection serves one group, whose name
// is in its frames. The worker that accepts a connection reads the first frames and, if they are
// for another group, passes the connection to that group's worker. From then on, only that worker
// handles the connection.
//
//   auto share = ports.share("tcp://*:5600", "plant.A", security, dscp);
//   poll: (*share)->listener(), (*share)->wakeup()
//   if ((*share)->owner(named) == PortShare::Owner::other)
//       (*share)->pass_on(named, std::move(connection));
//   for (PassedConnection& each : (*share)->take_passed()) …
//
// No call blocks, except share() when it resolves a host name. Once a connection is assigned to a
// group, reading it takes no lock.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "net/datagram/datagram_socket.h"
#include "net/transport/incoming_stream.h"
#include "quorate/result.h"
#include "quorate/security.h"

namespace quorate::net {

class CurveListener;
class SharedPort;

/// A connection that has completed its handshake and is being passed to another group's worker.
struct PassedConnection {
    IncomingStream stream;
    const CurveListener* proof = nullptr;    ///< the stream's CURVE mechanism; null for plaintext
    std::vector<io::FrameArrived> frames;    ///< frames already read but not yet delivered
    bool goes_on = true;                     ///< false if the connection ended after `frames`
    std::optional<SocketAddress> from = {};  ///< the dialler's address
};

/// One group's handle on a shared port. Not thread-safe. The port closes when its last handle is
/// destroyed.
class PortShare {
public:
    PortShare(std::shared_ptr<SharedPort> port, std::string group, Fd wakeup);
    ~PortShare();
    PortShare(const PortShare&) = delete;
    PortShare& operator=(const PortShare&) = delete;

    /// Returns the shared listening socket. Another worker may accept a pending connection first.
    int listener() const;
    /// Returns a descriptor that is readable while connections are queued for take_passed().
    int wakeup() const { return wakeup_.get(); }

    /// Returns the UDP socket on which this group receives its datagrams. The socket has the same
    /// port number as the shared TCP listener. See DatagramPort::take_slot().
    Result<DatagramPort::Slot> take_datagram_slot();

    enum class Owner : std::uint8_t { own, other, none };
    /// Returns whether a connection whose frames name the group `named` belongs to this group, to
    /// another group, or to none on this port. An empty name means the first group that listened
    /// here. If that first group has left, an empty name yields `other`, and pass_on() closes the
    /// connection.
    Owner owner(const std::string& named) const;
    /// Queues the connection for the group `named`. Closes it instead if that group is absent or
    /// its queue is full; the sender then redials.
    void pass_on(const std::string& named, PassedConnection connection);
    std::vector<PassedConnection> take_passed();

private:
    const std::shared_ptr<SharedPort> port_;
    const std::string group_;
    const Fd wakeup_;
};

/// The shared ports of one Coordinator. Only the component's thread may use it.
class SharedPorts {
public:
    /// Returns `group`'s handle on the port `listen`, opening the port if necessary. A nonzero
    /// `dscp` replaces the DSCP of the shared listening socket.
    ///
    /// Returns null if there is no port to share: `listen` is malformed, or has port 0 (any free
    /// port). Fails if the port cannot be opened, or if the groups on it differ in their keys or,
    /// without keys, in their trust.
    Result<std::unique_ptr<PortShare>> share(const std::string& listen, const std::string& group,
                                             const Security& security, std::uint8_t dscp);

private:
    std::map<std::string, std::shared_ptr<SharedPort>> ports_;  ///< keyed by numeric endpoint
};

}  // namespace quorate::net
