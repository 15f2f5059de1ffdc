// Reads directories of keys again, once a second, on a thread that nobody waits for. The transports
// of a coordinator share it.
//
//   auto watch = KeyWatch::open();
//   std::shared_ptr<WatchedKeys> keys = (*watch)->add(ring);
//   for (const std::string& problem : keys->take_problems()) …
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "io/mutex.h"
#include "net/addresses/address.h"
#include "net/security/key_ring.h"
#include "quorate/result.h"

namespace quorate::net {

/// Those of one transport. Any thread, but for refresh(): the watch's.
class WatchedKeys {
public:
    explicit WatchedKeys(std::shared_ptr<KeyRing> ring) : ring_(std::move(ring)) {}

    /// Reads the directory.
    void refresh();
    /// What whoever runs the member should know: which files hold no key. Nearly free while there
    /// is nothing.
    std::vector<std::string> take_problems();

private:
    const std::shared_ptr<KeyRing> ring_;
    io::Mutex mutex_;
    std::vector<std::string> problems_;
    std::atomic<bool> has_problems_{false};
};

class KeyWatch {
public:
    /// Error: not_permitted: no descriptors are left.
    static Result<std::shared_ptr<KeyWatch>> open();
    ~KeyWatch();
    KeyWatch(const KeyWatch&) = delete;
    KeyWatch& operator=(const KeyWatch&) = delete;

    /// Any thread. Watched for as long as whoever asked for it holds it.
    std::shared_ptr<WatchedKeys> add(std::shared_ptr<KeyRing> ring);

private:
    explicit KeyWatch(Fd stop);
    void run();

    Fd stop_;  ///< an eventfd: readable when the thread is to end
    io::Mutex mutex_;
    std::vector<std::weak_ptr<WatchedKeys>> all_;
    std::thread thread_;
};

}  // namespace quorate::net
