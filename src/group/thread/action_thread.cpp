#include "group/thread/action_thread.h"

#include <sys/prctl.h>
#include <time.h>

#include <algorithm>
#include <system_error>
#include <tuple>

#include "consensus/state_machine.h"
#include "group/memory/memory_limits.h"
#include "group/thread/scheduling.h"
#include "group/thread/system_clock.h"
#include "io/timespec.h"

namespace quorate::group {

namespace {

using namespace std::chrono_literals;
using base::Nanos;

/// From here on the thread is this action's alone.
constexpr Nanos approach = 2ms;
/// The kernel wakes sleepers late by less than this, mostly.
constexpr Nanos spin = 80us;
/// The clock may be stepped meanwhile: it is looked at as often as this.
constexpr Nanos longest_wait = 100ms;

/// Until `moment`, which is no further than `approach`; returns what the clock shows then. Nothing
/// if it was set back meanwhile: other actions must not wait for that, nor whoever leaves.
std::optional<Nanos> sleep_until(const ActionTime& clock, const io::AlarmSetting& setting) {
    const Nanos moment = setting.at;
    const Nanos began = read_monotonic();
    const Nanos left = moment - clock.read_for(setting);
    if (left > 2 * approach) return std::nullopt;
    const timespec time = io::to_timespec(began + left - spin);
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, nullptr) == EINTR) {
    }
    Nanos actual = clock.read_for(setting);
    while (actual < moment) {
        if (read_monotonic() > began + 2 * approach) return std::nullopt;
        actual = clock.read_for(setting);
    }
    return actual;
}

}  // namespace

void Actuator::set(Act act) {
    auto fresh = std::make_shared<const Act>(std::move(act));
    std::lock_guard lock(mutex_);
    act_.swap(fresh);
}

bool Actuator::is_set() const {
    std::lock_guard lock(mutex_);
    return act_ && *act_;
}

bool Actuator::run(const ActionDue& due) const {
    std::unique_lock lock(mutex_);
    const std::shared_ptr<const Act> act = act_;
    lock.unlock();
    if (!act || !*act) return false;
    (*act)(due);
    return true;
}

ActionThread::ActionThread(const ClockSources& clocks, ThreadOptions scheduling,
                           const Actuator& actuator, WakeFlag& wake)
    : clocks_(clocks), scheduling_(std::move(scheduling)), actuator_(actuator), wake_(wake) {}

ActionThread::~ActionThread() {
    stop();
}

void ActionThread::stop() {
    {
        std::lock_guard lock(mutex_);
        ends_ = true;
    }
    changed_.notify();
    thread_.join();
}

void ActionThread::take(std::vector<io::Command>& into) {
    into.insert(into.end(), unarmed_.begin(), unarmed_.end());
    unarmed_.clear();
    if (!has_reports_.exchange(false)) return;
    Actions finished;
    {
        std::lock_guard lock(mutex_);
        finished.swap(finished_);
    }
    for (const Action& action : finished) {
        if (action.report) into.emplace_back(*action.report);
    }
}

/// False: the machine has no thread to give.
bool ActionThread::start() {
    try {
        thread_ = io::Thread(io::Stack::full, [this] { run(); });
        if (locks_whole_stack(scheduling_)) thread_.lock_stack();
        return true;
    } catch (const std::system_error&) {
        return false;
    }
}

void ActionThread::set(io::AlarmSetting setting) {
    used_ = true;
    if (!thread_.joinable() && !start()) {
        unarmed_.push_back({0, setting.poll, {}, io::ActionWoke::Found::no_thread});
        return;
    }
    cancel(setting.poll);
    Actions added(1);
    added.front().due = {
        setting.poll, std::move(setting.topic), setting.at + setting.origin, {}, setting.tolerance};
    added.front().setting = std::move(setting);
    {
        std::lock_guard lock(mutex_);
        waiting_.splice(waiting_.end(), added);
        added_ = true;
    }
    changed_.notify();
}

bool ActionThread::cancel(PollId poll) {
    const auto is_it = [&](const io::ActionWoke& woke) { return woke.poll == poll; };
    if (std::erase_if(unarmed_, is_it) > 0) return true;
    const auto has_poll = [&](const Action& action) { return action.setting.poll == poll; };
    Actions cancelled;  // freed after the lock is released
    std::lock_guard lock(mutex_);
    if (const auto found = std::ranges::find_if(waiting_, has_poll); found != waiting_.end()) {
        cancelled.splice(cancelled.end(), waiting_, found);
        return true;
    }
    return std::ranges::any_of(imminent_, has_poll) && !claimed_.exchange(true);
}

/// Poll ids break a tie, so that all members run simultaneous actions in the same order.
ActionThread::Actions::iterator ActionThread::find_next() {
    return std::min_element(
        waiting_.begin(), waiting_.end(), [this](const Action& one, const Action& other) {
            const io::AlarmSetting& a = one.setting;
            const io::AlarmSetting& b = other.setting;
            if (a.clock == b.clock &&
                (a.tolerance == b.tolerance ||
                 clock_of(a).proven_error() <= std::min(a.tolerance, b.tolerance)))
                return std::tie(a.at, a.poll) < std::tie(b.at, b.poll);
            return a.at - clock_of(a).read_for(a) < b.at - clock_of(b).read_for(b);
        });
}

void ActionThread::run() {
    name_this_thread("q:actions");
    prctl(PR_SET_TIMERSLACK, 1UL, 0, 0, 0);  // by default the kernel rounds sleeps up by 50 us
    // Tried when the group was joined.
    (void)schedule_this_thread(scheduling_, "action", SeccompProbe::skip);
    std::unique_lock lock(mutex_);
    while (!ends_) {
        changed_.wait(lock, [this] { return ends_ || !waiting_.empty(); });
        if (ends_) break;
        const auto next = find_next();
        const Nanos left = next->setting.at - clock_of(next->setting).read_for(next->setting);
        if (left > approach) {
            const Nanos end = read_monotonic() + std::min(left - approach, longest_wait);
            added_ = false;
            changed_.wait_until(lock, io::to_timespec(end), [this] { return ends_ || added_; });
            continue;
        }
        imminent_.splice(imminent_.end(), waiting_, next);
        claimed_ = false;
        lock.unlock();
        wake_up_for(*next);
        lock.lock();
        if (!claimed_) {  // the clock was set back
            waiting_.splice(waiting_.end(), imminent_);
            continue;
        }
        finished_.splice(finished_.end(), imminent_);
        has_reports_.store(true);
        lock.unlock();
        wake_.raise();
        lock.lock();
    }
}

void ActionThread::wake_up_for(Action& action) {
    const io::AlarmSetting& setting = action.setting;
    // Before the moment, so that it costs none of it.
    std::optional<Nanos> error = clock_of(setting).error_for(setting);
    const std::optional<Nanos> woke_at = sleep_until(clock_of(setting), setting);
    if (!woke_at) return;  // it is still set
    const Nanos actual = *woke_at;
    // The clock may have been stepped during the sleep.
    if (error) error = std::max(*error, clock_of(setting).proven_error());
    if (claimed_.exchange(true)) return;  // cancelled during the sleep
    const auto found = io::ActionWoke::judge(actual - setting.at, error, setting.tolerance);
    action.due.actual = actual + setting.origin;
    action.report = {0, setting.poll, actual, found};
    if (found != io::ActionWoke::Found::in_time || actuator_.run(action.due)) return;
    action.report->window = io::ActionWoke::window_at(clocks_.host.elapsed(), actual - setting.at,
                                                      *error, setting.tolerance);
}

}  // namespace quorate::group
