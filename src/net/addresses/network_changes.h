// Detects changes to this host's interfaces, addresses and routes without polling (rtnetlink(7)).
// It does not report what has changed; use interfaces.h to read the current state.
//
//   NetworkChanges changes;
//   … when changes.fd() is readable:  if (changes.take()) refresh();
//
// Not thread-safe. No call blocks.
#pragma once

#include "net/addresses/address.h"

namespace quorate::net {

class NetworkChanges {
public:
    NetworkChanges();

    /// Returns the descriptor to poll, or -1 if the netlink socket could not be opened. In that
    /// case no change is ever reported.
    int fd() const { return socket_.get(); }
    /// Consumes pending notifications. Returns true if anything has changed since the last call.
    bool take();

private:
    Fd socket_;
};

}  // namespace quorate::net
