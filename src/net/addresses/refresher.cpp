#include "net/addresses/refresher.h"

#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>

#include <array>
#include <atomic>
#include <mutex>
#include <system_error>
#include <vector>

#include "io/machine_refusals.h"
#include "io/mutex.h"
#include "io/thread.h"
#include "net/addresses/network_changes.h"

namespace quorate::net {

class Refresher::Thread {
public:
    /// `wakeup` must be an eventfd. Throws std::system_error if the thread cannot be started.
    Thread(Subject subject, Fd wakeup) : wakeup_(std::move(wakeup)) {
        if (subject == Subject::addresses) changes_.emplace();
        thread_ = io::Thread(io::Stack::small, [this] { run(); });
    }
    ~Thread() {
        ends_ = true;
        eventfd_write(wakeup_.get(), 1);
        thread_.join();
    }

    void add(const std::shared_ptr<Refreshed>& item) {
        const std::lock_guard lock(mutex_);
        std::erase_if(items_, [](const auto& each) { return each.expired(); });
        items_.push_back(item);
        // The addresses may have changed since the caller read them.
        if (changes_) eventfd_write(wakeup_.get(), 1);
    }

private:
    static constexpr int poll_interval_ms = 1000;
    /// How long to wait after a notification, so that one refresh covers a burst of changes. An
    /// address change is followed by route changes, and on a router the routes change often.
    static constexpr int changes_settle_ms = 20;

    void run() {
        pthread_setname_np(pthread_self(), changes_ ? "q:addresses" : "q:keys");
        const int notifications = changes_ ? changes_->fd() : -1;
        std::array<pollfd, 2> fds{{{wakeup_.get(), POLLIN, 0}, {notifications, POLLIN, 0}}};
        for (bool is_settled = true; !ends_;) {
            poll(fds.data(), fds.size(), is_settled && notifications >= 0 ? -1 : poll_interval_ms);
            if (changes_) {
                poll(fds.data(), 1, changes_settle_ms);
                eventfd_t count = 0;
                eventfd_read(wakeup_.get(), &count);
                changes_->take();
            }
            if (!ends_) is_settled = refresh_all();
        }
    }

    bool refresh_all() {
        std::unique_lock lock(mutex_);
        const auto items = items_;
        lock.unlock();  // add() must never wait for I/O
        bool is_settled = true;
        for (const auto& each : items) {
            if (const auto item = each.lock()) is_settled &= item->refresh();
        }
        return is_settled;
    }

    const Fd wakeup_;
    std::atomic<bool> ends_{false};
    std::optional<NetworkChanges> changes_;
    io::Mutex mutex_;  ///< guards items_
    std::vector<std::weak_ptr<Refreshed>> items_;
    io::Thread thread_;
};

Result<std::shared_ptr<Refresher::Thread>> Refresher::add(const std::shared_ptr<Refreshed>& item) {
    const std::string user = subject_ == Subject::keys ? "monitoring the authorized keys"
                                                       : "monitoring this host's addresses";
    std::shared_ptr<Thread> thread = thread_.lock();
    if (!thread) {
        Fd wakeup([] { return eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC); });
        if (!wakeup) return io::no_descriptors(user);
        try {
            thread_ = thread = std::make_shared<Thread>(subject_, std::move(wakeup));
        } catch (const std::system_error& error) {
            return io::no_threads(user, error.code().message());
        }
    }
    thread->add(item);
    return thread;
}

}  // namespace quorate::net
