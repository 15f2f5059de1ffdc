#include "testing/sim/sim_alarm.h"

#include <algorithm>

namespace quorate::sim {

using namespace std::chrono_literals;

SimAlarm::SimAlarm(Scheduler& scheduler, SimClock& clock, Hooks hooks)
    : scheduler_(scheduler), clock_(clock), hooks_(std::move(hooks)) {}

void SimAlarm::set(io::AlarmSetting setting) {
    const PollId poll = setting.poll;
    const Nanos first_look = when(setting);
    settings_->insert_or_assign(poll, std::move(setting));
    look_later(poll, first_look);
}

/// Not later than its moment comes; the group's time may run faster than simulated time.
Nanos SimAlarm::when(const io::AlarmSetting& setting) const {
    const Nanos left = setting.at - hooks_.time(setting);
    if (setting.clock != ActionClock::group) return clock_.when_realtime(clock_.realtime() + left);
    return scheduler_.now() + left / 4 * 3;
}

void SimAlarm::look_later(PollId poll, Nanos when) {
    const Nanos now = scheduler_.now();
    const Nanos next = std::clamp(when, now + 1us, now + 100ms);
    // The process may be gone by then, and this with it.
    scheduler_.at(next, [this, poll, alive = std::weak_ptr<Settings>(settings_)] {
        if (const auto settings = alive.lock(); settings && settings->contains(poll)) look(poll);
    });
}

void SimAlarm::look(PollId poll) {
    const io::AlarmSetting setting = settings_->at(poll);
    const Nanos actual = hooks_.time(setting);
    if (hooks_.stopped()) return look_later(poll, scheduler_.now() + 1ms);
    if (actual < setting.at) return look_later(poll, when(setting));
    settings_->erase(poll);
    const Nanos late = actual - setting.at;
    const std::optional<Nanos> error = hooks_.error(setting);
    io::ActionWoke woke{0, poll, actual, io::ActionWoke::judge(late, error, setting.tolerance)};
    if (woke.found == io::ActionWoke::Found::in_time)
        woke.window = io::ActionWoke::window_at(clock_.elapsed(), late, *error, setting.tolerance);
    hooks_.woke(setting, woke);
}

}  // namespace quorate::sim
