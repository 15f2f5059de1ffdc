// Rereads the host's addresses or the authorized keys on a background thread, so that no worker
// waits for the kernel or a file system. All transports of a Coordinator share one thread for each
// of the two subjects.
//
//   auto thread = shared.add(own_endpoint);   // refreshed while the caller holds both pointers
#pragma once

#include <memory>

#include "quorate/result.h"

namespace quorate::net {

class Refreshed {
public:
    virtual ~Refreshed() = default;
    /// Runs on the background thread. Returns false if the next call is due in a second, even if
    /// the network does not change.
    virtual bool refresh() = 0;
};

/// Only the component's thread may use it.
class Refresher {
public:
    class Thread;
    enum class Subject : bool {
        keys,       ///< refreshed once a second
        addresses,  ///< refreshed when added, and whenever an interface, address or route changes
    };
    explicit Refresher(Subject subject) : subject_(subject) {}

    /// Adds `item`, and starts the thread if necessary. The thread runs until the last returned
    /// pointer is released. Fails with not_permitted if descriptors or threads run out.
    Result<std::shared_ptr<Thread>> add(const std::shared_ptr<Refreshed>& item);

private:
    Subject subject_;
    std::weak_ptr<Thread> thread_;
};

}  // namespace quorate::net
