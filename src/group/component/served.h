// What a component serves to others while it dispatches, as its Coordinator sees it, and what that
// has of its group. Who serves stands in src/zookeeper/serving: so only a program that serves is linked with
// it.
#pragma once

#include <functional>

#include "group/thread/published.h"
#include "io/clients.h"
#include "quorate/group.h"

namespace quorate::group {

class Served {
public:
    virtual ~Served() = default;
    /// In each dispatch.
    virtual void turn() = 0;
    /// Can be read when there is something to do; -1: the machine had none to give.
    virtual int descriptor() const = 0;
};

/// What it has of its group.
struct ServingBackend {
    Published& published;
    std::function<void(io::ClientRequests)> ask;  ///< the worker
    std::function<void()> collect;                ///< what it has told
    std::function<Request(Completion)> sync;
};

}  // namespace quorate::group
