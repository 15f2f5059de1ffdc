#include "group/thread/wake_up.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <mutex>
#include <utility>

#include "group/thread/system_clock.h"
#include "io/timespec.h"

namespace quorate::group {

namespace {
int open_inheritable_epoll() {
    return Descriptor([] { return epoll_create1(EPOLL_CLOEXEC); }).release();
}

Descriptor open_wake_event() {
    return Descriptor([] { return eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK); });
}

Woken wait_until_readable(int fd, base::Nanos deadline) {
    pollfd readable{fd, POLLIN, 0};
    return wait_until({&readable, 1}, deadline);
}
}  // namespace

Sleeper::Sleeper() {
    sem_init(&semaphore_, 0, 0);
}

Sleeper::~Sleeper() {
    sem_destroy(&semaphore_);
}

// Only the sleeping thread clears asleep_. If wake() cleared it and were preempted before
// sem_post(), other callers would find it false and skip their own sem_post(), so the wake-up would
// be delayed.
void Sleeper::wake() {
    if (asleep_) sem_post(&semaphore_);
}

// The wait always has a timeout, because SA_RESTART would restart an untimed wait, and a signal
// must end it. The limit of a day keeps the deadline within a 32-bit time_t.
Woken Sleeper::sleep(base::Nanos deadline) {
    const base::Nanos end = std::min(deadline, read_monotonic() + std::chrono::hours(24));
    const timespec until = io::to_timespec(std::max(end, base::Nanos::zero()));
    if (sem_clockwait(&semaphore_, CLOCK_MONOTONIC, &until) == 0) return Woken::ready;
    if (errno != ETIMEDOUT) return Woken::interrupted;
    return end == deadline ? Woken::timeout : Woken::ready;
}

WakeFlag::WakeFlag(Descriptors descriptors)
    : event_(descriptors == Descriptors::real ? open_wake_event() : Descriptor()) {}

// Every change of state_ is a read-modify-write. So the thread that lowers the flag either sees the
// data stored before raise(), or finds the flag raised again. The descriptor must become readable
// once both `raised` and `polled` are set, so raise() or get(), whichever comes second, writes to
// it.
void WakeFlag::raise() {
    const unsigned before = state_.fetch_or(raised);
    if ((before & raised) != 0) return;
    if (before == polled) eventfd_write(event_.get(), 1);
    sleeper_.wake();
    if (before == closed) set_->proxy_.raise();
    if (set_ != nullptr) set_->sleeper_.wake();
}

void WakeFlag::start_polling() const {
    if ((state_ & (polled | closed)) != 0) return;
    if (state_.fetch_or(polled) == raised) eventfd_write(event_.get(), 1);
}

int WakeFlag::get() const {
    if (set_ != nullptr && !exposed_) {
        const std::lock_guard lock(set_->mutex_);
        if (!set_->open_descriptor_of(*this)) return -1;
        exposed_ = true;
    }
    start_polling();
    return event_.get();
}

int WakeFlag::duplicate() const {
    if (set_ == nullptr) return -1;
    const std::lock_guard lock(set_->mutex_);
    start_polling();
    return ready() ? fcntl(event_.get(), F_DUPFD_CLOEXEC, STDERR_FILENO + 1) : -1;
}

void WakeFlag::release_descriptor() {
    if (set_ == nullptr) return;
    const std::lock_guard lock(set_->mutex_);
    close_pending_ = ready();
    set_->close_descriptor_of(*this);
}

bool WakeFlag::retain_descriptor() {
    if (set_ == nullptr) return true;
    const std::lock_guard lock(set_->mutex_);
    close_pending_ = false;
    return set_->open_descriptor_of(*this);
}

void WakeFlag::lower() {
    unsigned state = state_.load(std::memory_order_acquire);
    if ((state & raised) == 0) return;
    while ((state & polled) == 0 && !state_.compare_exchange_weak(state, state & ~raised)) {
    }
    eventfd_t count = 0;
    // The read fails if raise() or get() has set its bit but not yet written to the descriptor. The
    // flag then stays raised, so that a later lower() consumes that write.
    if ((state & polled) != 0 && (!drains_ || eventfd_read(event_.get(), &count) == 0))
        state_.fetch_and(~raised);
    if (set_ != nullptr && this != &set_->proxy_) set_->refresh();
    if (!close_pending_) return;
    const std::lock_guard lock(set_->mutex_);
    set_->close_descriptor_of(*this);
}

Woken WakeFlag::wait(base::Nanos deadline) {
    if (is_polled()) return wait_until_readable(event_.get(), deadline);
    return sleeper_.wait(deadline, [this] { return is_raised(); });
}

WakeSet::WakeSet(Descriptors descriptors)
    : descriptors_(descriptors),
      epoll_(descriptors == Descriptors::real ? open_inheritable_epoll() : -1) {}

WakeSet::~WakeSet() {
    if (!used_ && epoll_ >= 0) close(epoll_);
}

bool WakeSet::watch(int fd) {
    if (epoll_ < 0) epoll_ = open_inheritable_epoll();
    if (epoll_ < 0) return false;
    if (!std::exchange(used_, true)) owner_ = Descriptor(epoll_.load());
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.fd = fd;
    return epoll_ctl(owner_.get(), EPOLL_CTL_ADD, fd, &event) == 0;
}

bool WakeSet::insert(WakeFlag& flag) {
    if (descriptors_ == Descriptors::real && !watch(flag.event_.get())) return false;
    flag.set_ = this;
    flags_.push_back(&flag);
    if (polled_) flag.start_polling();
    return true;
}

void WakeSet::close_descriptor_of(WakeFlag& flag) {
    if (!flag.close_pending_.exchange(false) || flag.exposed_) return;
    if (proxy_.set_ == nullptr) {
        proxy_.event_ = open_wake_event();
        if (!insert(proxy_)) return;
    }
    // Close the descriptor only while the flag is lowered, because no thread uses the descriptor in
    // that state. If the flag is raised, the compare-and-swap below fails and `close_pending_`
    // stays set, so that WakeFlag::lower() retries the close.
    flag.close_pending_ = true;
    unsigned lowered = flag.state_ & WakeFlag::polled;
    if (!flag.state_.compare_exchange_strong(lowered, WakeFlag::closed)) return;
    flag.close_pending_ = false;
    epoll_ctl(owner_.get(), EPOLL_CTL_DEL, flag.event_.get(), nullptr);
    flag.event_ = {};
}

bool WakeSet::open_descriptor_of(const WakeFlag& flag) {
    if ((flag.state_ & WakeFlag::closed) == 0) return true;
    Descriptor event = open_wake_event();
    if (!watch(event.get())) return false;
    flag.event_ = std::move(event);
    flag.state_ &= ~WakeFlag::closed;
    if (polled_) flag.start_polling();
    return true;
}

void WakeSet::refresh() {
    if (!proxy_.is_raised()) return;
    const std::lock_guard lock(mutex_);
    proxy_.lower();
    for (const WakeFlag* flag : flags_) {
        if (flag->state_ == (WakeFlag::closed | WakeFlag::raised)) proxy_.raise();
    }
}

bool WakeSet::add(WakeFlag& flag) {
    const std::lock_guard lock(mutex_);
    return insert(flag);
}

bool WakeSet::add(int fd) {
    const std::lock_guard lock(mutex_);
    if (!watch(fd)) return false;
    has_descriptors_ = true;
    return true;
}

int WakeSet::get() const {
    if (!polled_) {
        const std::lock_guard lock(mutex_);
        for (const WakeFlag* flag : flags_) flag->start_polling();
        polled_ = true;
    }
    return epoll_;
}

bool WakeSet::any_raised() const {
    return std::ranges::any_of(flags_, &WakeFlag::is_raised);
}

Woken WakeSet::wait(base::Nanos deadline) {
    if (has_descriptors_ || std::ranges::any_of(flags_, &WakeFlag::is_polled)) {
        return wait_until_readable(get(), deadline);
    }
    return sleeper_.wait(deadline, [this] { return any_raised(); });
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
