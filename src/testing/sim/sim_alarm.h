// io::Alarm in simulated time: follows the clock of each action, however that is stepped, and
// sleeps through whatever stops the machine.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "io/alarm.h"
#include "io/mailbox.h"
#include "testing/sim/names.h"
#include "testing/sim/scheduler.h"
#include "testing/sim/sim_clock.h"

namespace quorate::sim {

class SimAlarm final : public io::Alarm {
public:
    /// What its owner does for it.
    struct Hooks {
        std::function<bool()> stopped;  ///< the process does not run now
        /// Must clear ActionWoke::window if it runs an actuator.
        std::function<void(const io::AlarmSetting&, const io::ActionWoke&)> woke;
        std::function<Nanos(const io::AlarmSetting&)> time;  ///< what that clock shows
        std::function<std::optional<Nanos>(const io::AlarmSetting&)> error;
    };

    SimAlarm(Scheduler& scheduler, SimClock& clock, Hooks hooks);

    void set(io::AlarmSetting setting) override;
    bool cancel(PollId poll) override { return settings_->erase(poll) > 0; }
    void cancel_all() { settings_->clear(); }

private:
    using Settings = std::map<PollId, io::AlarmSetting>;
    Nanos when(const io::AlarmSetting& setting) const;
    void look_later(PollId poll, Nanos when);
    void look(PollId poll);

    Scheduler& scheduler_;
    SimClock& clock_;
    Hooks hooks_;
    std::shared_ptr<Settings> settings_ = std::make_shared<Settings>();
};

}  // namespace quorate::sim
