// Looks anew at what wildcards stand for when the host's addresses or routes change, on a thread
// that nobody waits for and that sleeps otherwise. The transports of a coordinator share it.
//
//   auto watch = shared.watch(own_endpoint);   // it is looked after while both are held
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "io/mutex.h"
#include "net/addresses/network_changes.h"
#include "net/addresses/own_endpoint.h"
#include "quorate/result.h"

namespace quorate::net {

class AddressWatch {
public:
    /// `bell`: an eventfd. Throws std::system_error where there is no thread to be had.
    explicit AddressWatch(Fd bell);
    ~AddressWatch();
    AddressWatch(const AddressWatch&) = delete;
    AddressWatch& operator=(const AddressWatch&) = delete;

    /// Any thread.
    void add(const std::shared_ptr<OwnEndpoint>& endpoint);

private:
    void ring();
    void run();
    bool look();

    Fd bell_;  ///< readable when there is one more to look after, or the thread is to end
    std::atomic<bool> ends_{false};
    NetworkChanges changes_;
    io::Mutex mutex_;
    std::vector<std::weak_ptr<OwnEndpoint>> all_;
    std::thread thread_;
};

/// One watch for all groups of a coordinator that listen on a wildcard. One thread, the
/// component's.
class SharedAddressWatch {
public:
    /// It lasts as long as somebody holds it. Errors: not_permitted: no descriptors or threads.
    Result<std::shared_ptr<AddressWatch>> watch(const std::shared_ptr<OwnEndpoint>& endpoint);

private:
    std::weak_ptr<AddressWatch> watch_;
};

}  // namespace quorate::net
