#include "net/security/key_watch.h"

#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <iterator>
#include <system_error>

#include "io/machine_refusals.h"

namespace quorate::net {

namespace {
constexpr int read_again_after_ms = 1000;
}  // namespace

void WatchedKeys::refresh() {
    std::vector<std::string> found = ring_->refresh();
    if (found.empty()) return;
    const std::lock_guard lock(mutex_);
    problems_.insert(problems_.end(), std::make_move_iterator(found.begin()),
                     std::make_move_iterator(found.end()));
    has_problems_ = true;
}

std::vector<std::string> WatchedKeys::take_problems() {
    if (!has_problems_.load(std::memory_order_relaxed)) return {};
    const std::lock_guard lock(mutex_);
    has_problems_ = false;
    return std::exchange(problems_, {});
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
    const std::uint64_t one = 1;
    (void)!write(stop_.get(), &one, sizeof one);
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
