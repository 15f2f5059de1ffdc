// Tells when this host's interfaces, addresses or routes have changed, and costs nothing while they
// don't (rtnetlink(7)). It doesn't tell what has changed: interfaces.h says how things are.
//
//   NetworkChanges changes;
//   … when changes.fd() is readable:  if (changes.take()) look_again();
//
// One thread; no call blocks.
#pragma once

#include "net/addresses/address.h"

namespace quorate::net {

class NetworkChanges {
public:
    NetworkChanges();

    /// -1: the machine refuses such a socket, and nothing is ever told.
    int fd() const { return socket_.get(); }
    /// Whether anything has changed since the last call.
    bool take();

private:
    Fd socket_;
};

}  // namespace quorate::net
