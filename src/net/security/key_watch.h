// Rereads the directories of authorized keys once a second on a background thread, so that no
// worker waits for file I/O. All transports of a Coordinator share the thread.
//
//   auto watch = KeyWatch::open();
//   std::shared_ptr<WatchedKeys> keys = (*watch)->add(ring);
//   keys->take_events(events);
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "io/mutex.h"
#include "io/thread.h"
#include "io/transport.h"
#include "net/addresses/address.h"
#include "net/security/key_ring.h"
#include "quorate/result.h"

namespace quorate::net {

/// The authorized keys of one transport. Thread-safe, but only the KeyWatch thread may call
/// refresh().
class WatchedKeys {
public:
    explicit WatchedKeys(std::shared_ptr<KeyRing> ring) : ring_(std::move(ring)) {}

    /// Rereads the directory of authorized keys, and queues its report for take_events().
    void refresh();
    /// Moves the pending warnings and key changes to `out`. Takes no lock if there are none.
    void take_events(std::vector<io::TransportEvent>& out);

private:
    const std::shared_ptr<KeyRing> ring_;
    io::Mutex mutex_;
    std::vector<io::TransportEvent> events_;
    std::atomic<bool> has_events_{false};
};

class KeyWatch {
public:
    /// Starts the thread. Fails with not_permitted if descriptors or threads have run out.
    static Result<std::shared_ptr<KeyWatch>> open();
    ~KeyWatch();
    KeyWatch(const KeyWatch&) = delete;
    KeyWatch& operator=(const KeyWatch&) = delete;

    /// Watches `ring` for as long as the caller holds the returned pointer. Thread-safe.
    std::shared_ptr<WatchedKeys> add(std::shared_ptr<KeyRing> ring);

private:
    explicit KeyWatch(Fd stop);
    void run();

    Fd stop_;  ///< an eventfd that becomes readable when the thread must exit
    io::Mutex mutex_;
    std::vector<std::weak_ptr<WatchedKeys>> all_;
    io::Thread thread_;
};

}  // namespace quorate::net
