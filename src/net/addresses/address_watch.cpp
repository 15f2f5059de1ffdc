#include "net/addresses/address_watch.h"

#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>

#include <array>
#include <system_error>

#include "io/machine_refusals.h"

namespace quorate::net {

namespace {
/// How long to wait after a notification, so that one refresh covers a burst of changes. An address
/// change is followed by route changes, and on a router the routes change often.
constexpr int changes_settle_ms = 20;
/// The polling interval when change notifications are unavailable, or when refresh() has returned
/// false.
constexpr int address_poll_interval_ms = 1000;
}  // namespace

AddressWatch::AddressWatch(Fd wakeup) : wakeup_(std::move(wakeup)) {
    thread_ = io::Thread(io::Stack::small, [this] { run(); });
}

AddressWatch::~AddressWatch() {
    ends_ = true;
    wake();
    thread_.join();
}

void AddressWatch::add(const std::shared_ptr<OwnEndpoint>& endpoint) {
    const std::lock_guard lock(mutex_);
    std::erase_if(all_, [](const auto& each) { return each.expired(); });
    all_.push_back(endpoint);
    wake();  // the addresses may have changed since the endpoint was chosen
}

void AddressWatch::wake() {
    eventfd_write(wakeup_.get(), 1);
}

void AddressWatch::run() {
    pthread_setname_np(pthread_self(), "q:addresses");
    std::array<pollfd, 2> fds{{{wakeup_.get(), POLLIN, 0}, {changes_.fd(), POLLIN, 0}}};
    bool knows = true;
    while (!ends_) {
        poll(fds.data(), fds.size(), knows && changes_.fd() >= 0 ? -1 : address_poll_interval_ms);
        poll(fds.data(), 1, changes_settle_ms);
        eventfd_t rung = 0;
        eventfd_read(wakeup_.get(), &rung);
        changes_.take();
        if (!ends_) knows = refresh();
    }
}

/// Refreshes all endpoints. Returns false if the refresh must be repeated soon: either the kernel
/// could not be queried, or a floating address is waiting out FloatingAddresses::replacement_delay.
bool AddressWatch::refresh() {
    const std::vector<Interface> present = interfaces();
    if (present.empty()) return false;
    std::vector<std::weak_ptr<OwnEndpoint>> all;
    {
        const std::lock_guard lock(mutex_);
        all = all_;
    }
    bool settled = true;
    for (const auto& each : all) {
        if (const auto endpoint = each.lock()) settled &= endpoint->refresh(present);
    }
    return settled;
}

Result<std::shared_ptr<AddressWatch>> SharedAddressWatch::watch(
    const std::shared_ptr<OwnEndpoint>& endpoint) {
    const std::string user = "monitoring this host's addresses";
    std::shared_ptr<AddressWatch> watch = watch_.lock();
    if (!watch) {
        Fd wakeup([] { return eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC); });
        if (!wakeup) return io::no_descriptors(user);
        try {
            watch_ = watch = std::make_shared<AddressWatch>(std::move(wakeup));
        } catch (const std::system_error& error) {
            return io::no_threads(user, error.code().message());
        }
    }
    watch->add(endpoint);
    return watch;
}

}  // namespace quorate::net
