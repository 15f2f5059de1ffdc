// Defines the interfaces between a Coordinator and a ZooKeeper-compatible server that runs inside
// dispatch(). The server is implemented in src/zookeeper/serving, so that only programs that serve
// clients link it.
#pragma once

#include <functional>

#include "group/thread/published.h"
#include "io/clients.h"
#include "quorate/group.h"

namespace quorate::group {

class ServerInterface {
public:
    virtual ~ServerInterface() = default;
    /// Does the server's pending work. Each dispatch calls it.
    virtual void turn() = 0;
    /// Returns a descriptor that is readable when the server has work to do, or -1 if no descriptor
    /// could be opened.
    virtual int descriptor() const = 0;
};

/// The server's access to its group.
struct ServingBackend {
    Published& published;
    std::function<void(io::ClientRequests)> ask;  ///< sends client requests to the worker
    std::function<void()> collect;                ///< fetches the worker's pending output
    std::function<Request(Completion)> sync;
};

}  // namespace quorate::group
