#include "net/security/key_watch.h"

#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <system_error>

#include "io/machine_refusals.h"
#include "io/monotonic_clock.h"

namespace quorate::net {

namespace {
constexpr int read_again_after_ms = 1000;
}  // namespace

void WatchedKeys::refresh() {
    KeyRing::Report found = ring_->refresh(io::read_monotonic());
    if (found.problems.empty() && found.changes.empty()) return;
    const std::lock_guard lock(mutex_);
    for (std::string& line : found.problems)
        events_.emplace_back(io::SecurityNotice{std::move(line)});
    for (std::string& line : found.changes) events_.emplace_back(io::KeyChanged{std::move(line)});
    has_events_ = true;
}

void WatchedKeys::take_events(std::vector<io::TransportEvent>& out) {
    if (!has_events_.load(std::memory_order_relaxed)) return;
    const std::lock_guard lock(mutex_);
    has_events_ = false;
    std::ranges::move(events_, std::back_inserter(out));
    events_.clear();
}

Result<std::shared_ptr<KeyWatch>> KeyWatch::open() {
    Fd stop([] { return eventfd(0, EFD_CLOEXEC); });
    if (!stop) return io::no_descriptors("monitoring the authorized keys");
    try {
        return std::shared_ptr<KeyWatch>(new KeyWatch(std::move(stop)));
    } catch (const std::system_error& error) {
        return io::no_threads("monitoring the authorized keys", error.code().message());
    }
}

KeyWatch::KeyWatch(Fd stop) : stop_(std::move(stop)) {
    thread_ = io::Thread(io::Stack::small, [this] { run(); });
}

KeyWatch::~KeyWatch() {
    eventfd_write(stop_.get(), 1);
    thread_.join();
}

std::shared_ptr<WatchedKeys> KeyWatch::add(std::shared_ptr<KeyRing> ring) {
    auto keys = std::make_shared<WatchedKeys>(std::move(ring));
    const std::lock_guard lock(mutex_);
    std::erase_if(all_, [](const auto& each) { return each.expired(); });
    all_.push_back(keys);
    return keys;
}

void KeyWatch::run() {
    pthread_setname_np(pthread_self(), "q:keys");
    pollfd stop{stop_.get(), POLLIN, 0};
    while (poll(&stop, 1, read_again_after_ms) <= 0) {
        std::vector<std::weak_ptr<WatchedKeys>> all;
        {
            const std::lock_guard lock(mutex_);  // held only to copy: add() never waits for I/O
            all = all_;
        }
        for (const auto& each : all) {
            if (const auto keys = each.lock()) keys->refresh();
        }
    }
}

}  // namespace quorate::net
