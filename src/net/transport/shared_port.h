// One listening port for several groups of a Coordinator (docs/decisions/017-one-port.md).
//
// The workers of all these groups accept connections. A connection serves one group, and its frames
// name it. So whoever has accepted one reads its first frames, and passes it on if it is another
// group's. From then on the groups have nothing to do with each other.
//
//   auto share = ports.share("tcp://*:5600", "plant.A", security);
//   poll: (*share)->listener(), (*share)->bell()
//   if ((*share)->whose(named) == PortShare::Whose::other) (*share)->pass_on(named, connection);
//   for (PassedConnection& each : (*share)->take_passed()) …
//
// No call blocks, but share() where it has to look a name up. The workers take a lock only for a
// connection that has no group yet.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "net/transport/incoming_stream.h"
#include "quorate/result.h"
#include "quorate/security.h"

namespace quorate::net {

class CurveListener;
class SharedPort;

/// A connection that is open, on its way from one worker to another.
struct PassedConnection {
    IncomingStream stream;
    const CurveListener* proof = nullptr;  ///< of the stream; null: in clear
    std::vector<Payload> frames;           ///< read from it, and heard by nobody yet
    bool goes_on = true;                   ///< false: it has ended behind these
};

/// One group's part in a port. One thread at a time. The port closes with its last share.
class PortShare {
public:
    PortShare(std::shared_ptr<SharedPort> port, std::string group, Fd bell);
    ~PortShare();
    PortShare(const PortShare&) = delete;
    PortShare& operator=(const PortShare&) = delete;

    /// To accept from. Another worker may be faster.
    int listener() const;
    /// Readable while connections wait for take_passed().
    int bell() const { return bell_.get(); }

    enum class Whose : std::uint8_t { own, other, nobodys };
    /// Of a connection whose frames name that group. Empty: they name none, and are for the group
    /// that was the first to listen here.
    Whose whose(const std::string& named) const;
    /// It is closed where that group isn't present, or too much waits for it: its sender dials
    /// again.
    void pass_on(const std::string& named, PassedConnection connection);
    std::vector<PassedConnection> take_passed();

private:
    const std::shared_ptr<SharedPort> port_;
    const std::string group_;
    const Fd bell_;
};

/// The ports of one Coordinator. One thread, the component's.
class SharedPorts {
public:
    /// Null for port 0: each group picks its own. Errors: as listen_on(); cannot_bind also where
    /// the port's groups have other keys.
    Result<std::unique_ptr<PortShare>> share(const std::string& listen, const std::string& group,
                                             const Security& security);

private:
    std::map<std::string, std::shared_ptr<SharedPort>> ports_;  ///< by their endpoints in digits
};

}  // namespace quorate::net
