#include "testing/virtual_time.h"

#include <map>
#include <mutex>

#include "group/component/coordinator_impl.h"

namespace quorate::kit {

namespace {

/// The clocks of all clusters in this process. A HostClock is a plain value, so it refers to its
/// clock by an id that is never reused.
struct LiveClocks {
    std::mutex mutex;
    std::map<std::uint64_t, ComponentClock*> by_id;
    std::uint64_t last_id = 0;
};

LiveClocks& live_clocks() {
    static auto* const clocks = new LiveClocks;  // never destroyed, because a Cluster may be static
    return *clocks;
}

}  // namespace

bool VirtualTime::is_own_thread() {
    if (std::this_thread::get_id() == thread_) return true;
    misused_ = true;
    return false;
}

void VirtualTime::count_poll() {
    constexpr std::uint32_t most_polls = 10'000'000;
    if (std::exchange(polled_at_, scheduler.now()) != scheduler.now()) polls_ = 0;
    if (++polls_ < most_polls) return;
    polls_ = 0;
    fail_(
        "a loop is busy-waiting, but virtual time advances only while the thread waits: use "
        "cluster.run_until(), dispatch() with a timeout, or after() with a delay above 0");
}

ComponentClock::ComponentClock(VirtualTime& time, sim::SimClock& clock)
    : time_(time), clock_(clock) {
    LiveClocks& clocks = live_clocks();
    const std::lock_guard lock(clocks.mutex);
    id_ = ++clocks.last_id;
    clocks.by_id[id_] = this;
}

ComponentClock::~ComponentClock() {
    LiveClocks& clocks = live_clocks();
    const std::lock_guard lock(clocks.mutex);
    clocks.by_id.erase(id_);
}

HostClock ComponentClock::handle() const {
    return CoordinatorInternals::simulated_clock(read_by_id, id_);
}

/// A simulated host is never suspended or slewed, so its monotonic time equals its uptime.
Duration ComponentClock::read_by_id(std::uint64_t id) {
    LiveClocks& clocks = live_clocks();
    const std::lock_guard lock(clocks.mutex);
    const auto found = clocks.by_id.find(id);
    return found != clocks.by_id.end() ? found->second->elapsed() : base::never;
}

base::Moment ComponentClock::now() {
    return may_read() ? clock_.now() : base::Moment{.elapsed = base::never};
}

bool ComponentClock::may_read() {
    if (!time_.is_own_thread()) return false;
    time_.count_poll();
    return true;
}

}  // namespace quorate::kit
