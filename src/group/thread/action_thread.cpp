#include "group/thread/action_thread.h"

#include <sys/prctl.h>
#include <time.h>

#include <algorithm>
#include <system_error>

#include "consensus/state_machine.h"
#include "group/thread/scheduling.h"
#include "group/thread/system_clock.h"
#include "io/blocked_signals.h"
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
std::optional<Nanos> sleep_until(const ActionTime& clock, Nanos moment) {
    const Nanos began = read_monotonic();
    const Nanos left = moment - clock.read();
    const timespec time = io::to_timespec(began + left - spin);
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, nullptr) == EINTR) {
    }
    Nanos actual = clock.read();
    while (actual < moment) {
        if (read_monotonic() > began + 2 * approach) return std::nullopt;
        actual = clock.read();
    }
    return actual;
}

}  // namespace

void Actuator::set(Act act) {
    auto fresh = std::make_shared<const Act>(std::move(act));
    std::lock_guard lock(mutex_);
    act_.swap(fresh);
}

void Actuator::run(const ActionDue& due) const {
    std::shared_ptr<const Act> act;
    {
        std::lock_guard lock(mutex_);
        act = act_;
    }
    if (act && *act) (*act)(due);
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
    changed_.notify_one();
    if (thread_.joinable()) thread_.join();
}

void ActionThread::take(std::vector<io::Command>& into) {
    into.insert(into.end(), unarmed_.begin(), unarmed_.end());
    unarmed_.clear();
    if (!has_reports_.exchange(false)) return;
    std::lock_guard lock(mutex_);
    into.insert(into.end(), reports_.begin(), reports_.end());
    reports_.clear();
}

/// False: the machine has no thread to give.
bool ActionThread::start() {
    try {
        const io::BlockedSignals while_starting;
        thread_ = std::thread([this] { run(); });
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
    {
        std::lock_guard lock(mutex_);
        const PollId poll = setting.poll;
        settings_.insert_or_assign(poll, std::move(setting));
    }
    changed_.notify_one();
}

bool ActionThread::cancel(PollId poll) {
    const auto is_it = [&](const io::ActionWoke& woke) { return woke.poll == poll; };
    if (std::erase_if(unarmed_, is_it) > 0) return true;
    std::lock_guard lock(mutex_);
    return settings_.erase(poll) > 0;
}

const io::AlarmSetting* ActionThread::find_next() const {
    const io::AlarmSetting* next = nullptr;
    Nanos soonest = base::never;
    for (const auto& [poll, setting] : settings_) {
        const Nanos left = setting.at - clock_of(setting).read();
        if (next != nullptr && left >= soonest) continue;
        next = &setting;
        soonest = left;
    }
    return next;
}

void ActionThread::run() {
    name_this_thread("q:actions");
    prctl(PR_SET_TIMERSLACK, 1UL, 0, 0, 0);  // by default the kernel rounds sleeps up by 50 us
    // Tried when the group was joined.
    (void)schedule_this_thread(scheduling_, "action", SeccompProbe::skip);
    std::unique_lock lock(mutex_);
    while (!ends_) {
        const io::AlarmSetting* next = find_next();
        if (next == nullptr) {
            changed_.wait(lock);
            continue;
        }
        const Nanos left = next->at - clock_of(*next).read();
        if (left > approach) {
            changed_.wait_for(lock, std::min(left - approach, longest_wait));
            continue;
        }
        const io::AlarmSetting setting = *next;
        lock.unlock();
        wake_up_for(setting);
        lock.lock();
    }
}

void ActionThread::wake_up_for(const io::AlarmSetting& setting) {
    // Before the moment, so that it costs none of it.
    const std::optional<Nanos> error = clock_of(setting).error(setting.strayed);
    const std::optional<Nanos> woke_at = sleep_until(clock_of(setting), setting.at);
    if (!woke_at) return;  // it is still set
    const Nanos actual = *woke_at;
    {
        std::lock_guard lock(mutex_);
        if (settings_.erase(setting.poll) == 0) return;  // called off meanwhile
    }
    const auto found = io::ActionWoke::judge(actual - setting.at, error, setting.tolerance);
    if (found == io::ActionWoke::Found::in_time) {
        actuator_.run({setting.poll, setting.topic, setting.at, actual});
    }
    {
        std::lock_guard lock(mutex_);
        reports_.push_back({0, setting.poll, actual, found});
    }
    has_reports_.store(true);
    wake_.raise();
}

}  // namespace quorate::group
