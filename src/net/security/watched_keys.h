// Rereads one transport's authorized keys on a Refresher's thread, and passes the warnings and
// changes to the transport's worker.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

#include "io/monotonic_clock.h"
#include "io/mutex.h"
#include "io/transport.h"
#include "net/addresses/refresher.h"
#include "net/security/key_ring.h"

namespace quorate::net {

class WatchedKeys final : public Refreshed {
public:
    explicit WatchedKeys(std::shared_ptr<KeyRing> ring) : ring_(std::move(ring)) {}

    bool refresh() override {
        const KeyRing::Report found = ring_->refresh(io::read_monotonic());
        const std::lock_guard lock(mutex_);
        for (const std::string& line : found.problems)
            events_.emplace_back(io::SecurityNotice{line});
        for (const std::string& line : found.changes) events_.emplace_back(io::KeyChanged{line});
        has_events_ = !events_.empty();
        return true;
    }

    /// Moves the pending warnings and key changes to `out`. Takes no lock if there are none.
    void take_events(std::vector<io::TransportEvent>& out) {
        if (!has_events_.load(std::memory_order_relaxed)) return;
        const std::lock_guard lock(mutex_);
        has_events_ = false;
        for (io::TransportEvent& event : events_) out.push_back(std::move(event));
        events_.clear();
    }

private:
    const std::shared_ptr<KeyRing> ring_;
    io::Mutex mutex_;
    std::vector<io::TransportEvent> events_;
    std::atomic<bool> has_events_{false};
};

}  // namespace quorate::net
