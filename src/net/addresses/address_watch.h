// Runs a background thread that reads the host's addresses and routes whenever they change, so that
// members listening on a wildcard address can update their advertised endpoints. The thread
// normally sleeps between changes, and no worker waits for it. All transports of a Coordinator
// share the thread.
//
//   auto watch = shared.watch(own_endpoint);   // monitored while the caller holds both pointers
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

#include "io/mutex.h"
#include "io/thread.h"
#include "net/addresses/network_changes.h"
#include "net/addresses/own_endpoint.h"
#include "quorate/result.h"

namespace quorate::net {

class AddressWatch {
public:
    /// `wakeup` must be an eventfd. Throws std::system_error if the thread cannot be started.
    explicit AddressWatch(Fd wakeup);
    ~AddressWatch();
    AddressWatch(const AddressWatch&) = delete;
    AddressWatch& operator=(const AddressWatch&) = delete;

    /// Starts monitoring `endpoint`. Thread-safe.
    void add(const std::shared_ptr<OwnEndpoint>& endpoint);

private:
    void wake();
    void run();
    bool refresh();

    Fd wakeup_;  ///< wakes the thread when an endpoint is added or the thread must exit
    std::atomic<bool> ends_{false};
    NetworkChanges changes_;
    io::Mutex mutex_;
    std::vector<std::weak_ptr<OwnEndpoint>> all_;
    io::Thread thread_;
};

/// Shares one AddressWatch among all groups of a Coordinator that listen on a wildcard address.
/// Only the component's thread may use it.
class SharedAddressWatch {
public:
    /// Adds `endpoint` to the shared watch, starting the watch if necessary. The watch runs until
    /// the last returned pointer is released. Fails with not_permitted if descriptors or threads
    /// run out.
    Result<std::shared_ptr<AddressWatch>> watch(const std::shared_ptr<OwnEndpoint>& endpoint);

private:
    std::weak_ptr<AddressWatch> watch_;
};

}  // namespace quorate::net
