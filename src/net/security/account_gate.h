// Decides which accounts a member without keys exchanges frames with, and reports each refused
// account once (docs/decisions/security.md). Not thread-safe.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "io/transport.h"
#include "net/security/socket_owners.h"

namespace quorate::net {

enum class Accounts : std::uint8_t {
    all,
    own,       ///< this process's account, and root as a client
    services,  ///< also root and systemd's dynamic users, as members
};

class AccountGate {
public:
    enum class Verdict : std::uint8_t {
        admitted,
        client_only,
        refused,
        retry,  ///< the owner is unknown for now: close the connection without a warning
    };

    explicit AccountGate(Accounts admitted) : admitted_(admitted) {}
    /// Chooses the lookup with the help of the member's listening socket. If the system offers
    /// none, the gate warns and admits all accounts. Returns false if descriptors or memory have
    /// run out.
    bool open(int listener);

    /// Returns the verdict on the other end of `socket`, whose greeting must have arrived.
    Verdict check(int socket, bool dials);
    /// Reports that a peer has refused this process's account.
    void note_refusal_by_peer();
    void take_events(std::vector<io::TransportEvent>& out);

private:
    void warn_once(const std::string& refusal);

    Accounts admitted_;
    OwnerLookup lookup_ = OwnerLookup::none;
    std::set<std::string> reported_;
    std::vector<io::TransportEvent> events_;
};

}  // namespace quorate::net
