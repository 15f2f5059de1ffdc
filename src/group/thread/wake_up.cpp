#include "group/thread/wake_up.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "group/thread/system_clock.h"
#include "io/timespec.h"

namespace quorate::group {

namespace {
int open_inheritable_epoll() {
    return Descriptor([] { return epoll_create1(EPOLL_CLOEXEC); }).release();
}
}  // namespace

DescriptorSet::DescriptorSet() : epoll_(open_inheritable_epoll()) {}

DescriptorSet::~DescriptorSet() {
    if (!used_ && epoll_ >= 0) close(epoll_);
}

bool DescriptorSet::add(int fd) {
    if (epoll_ < 0) epoll_ = open_inheritable_epoll();
    if (epoll_ < 0) return false;
    if (!std::exchange(used_, true)) owner_ = Descriptor(epoll_);
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.fd = fd;
    return epoll_ctl(owner_.get(), EPOLL_CTL_ADD, fd, &event) == 0;
}

WakeFlag::WakeFlag() : event_([] { return eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK); }) {}

// Each step reads and writes raised_ at once: so whoever lowers the flag sees what was there before
// it was raised, or finds it raised again.
void WakeFlag::raise() {
    if (!raised_.exchange(true, std::memory_order_acq_rel)) eventfd_write(event_.get(), 1);
}

void WakeFlag::lower() {
    if (!raised_.load(std::memory_order_relaxed)) return;
    eventfd_t count = 0;
    // Raised, and not yet to be seen: whoever raises it is about to write.
    if (eventfd_read(event_.get(), &count) != 0) return;
    raised_.exchange(false, std::memory_order_acq_rel);
}

Woken wait_until(std::span<pollfd> fds, base::Nanos deadline) {
    const timespec* timeout = nullptr;
    timespec left{};
    if (deadline < base::never) {
        left = io::to_timespec(std::max(deadline - read_monotonic(), base::Nanos::zero()));
        timeout = &left;
    }
    const int ready = ppoll(fds.data(), fds.size(), timeout, nullptr);
    if (ready > 0) return Woken::ready;
    if (ready == 0) return Woken::timeout;
    return Woken::interrupted;  // by a signal, or the kernel is out of memory
}

}  // namespace quorate::group
