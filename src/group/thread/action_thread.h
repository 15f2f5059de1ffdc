// The thread that wakes up for agreed actions: it sleeps until shortly before the moment, by the
// action's own clock, and spins for the rest. Started with the first action; where the machine has
// no thread to give then, that action is told as one that could not be armed, and the next tries
// again.
//
// Everything belongs to the group's worker; the component's actuator runs on the thread itself.
// The worker allocates and frees each action, and the thread only moves it between lists. Between
// waking and calling the actuator the thread makes no heap call, and takes only the actuator's
// lock.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "group/thread/action_time.h"
#include "group/thread/wake_up.h"
#include "io/alarm.h"
#include "io/mailbox.h"
#include "io/mutex.h"
#include "io/thread.h"
#include "quorate/real_time.h"

namespace quorate::group {

/// What the component does at the moment. Any thread.
class Actuator {
public:
    using Act = std::function<void(const ActionDue&)>;
    void set(Act act);
    bool is_set() const;
    /// Calls the current function, if any, without holding the lock. Returns false if there is
    /// none.
    bool run(const ActionDue& due) const;

private:
    mutable io::Mutex mutex_;
    std::shared_ptr<const Act> act_;
};

class ActionThread final : public io::Alarm {
public:
    /// `wake`: what the worker sleeps on. `actuator` and `wake` outlive this.
    ActionThread(const ClockSources& clocks, ThreadOptions scheduling, const Actuator& actuator,
                 WakeFlag& wake);
    ~ActionThread() override;
    ActionThread(const ActionThread&) = delete;
    ActionThread& operator=(const ActionThread&) = delete;

    void set(io::AlarmSetting setting) override;
    bool cancel(PollId poll) override;
    /// Nothing is done any more; waits for an actuator that runs. Its report can be taken after
    /// that.
    void stop();

    /// Whether there was an action yet: a group that never acts need not look for reports.
    bool used() const { return used_; }
    /// To be called before the worker sleeps; false if there is something to take.
    bool may_sleep() const { return unarmed_.empty() && !has_reports_.load(); }
    /// An io::ActionWoke for every one that was not cancelled.
    void take(std::vector<io::Command>& into);

private:
    struct Action {
        io::AlarmSetting setting;  ///< its topic has moved to `due`
        ActionDue due;
        std::optional<io::ActionWoke> report;  ///< empty until it is done, or if it was cancelled
    };
    using Actions = std::list<Action>;

    ActionTime clock_of(const io::AlarmSetting& setting) const { return {setting.clock, clocks_}; }
    bool start();
    void run();
    Actions::iterator find_next();
    /// Looks at the clock's error just before the moment: with too great a one nothing is done.
    void wake_up_for(Action& action);

    const ClockSources clocks_;
    const ThreadOptions scheduling_;
    const Actuator& actuator_;
    bool used_ = false;
    WakeFlag& wake_;
    std::atomic<bool> has_reports_{false};
    /// Those for which there was no thread; the worker's alone.
    std::vector<io::ActionWoke> unarmed_;

    io::Mutex mutex_;
    io::Signal changed_;
    Actions waiting_;
    Actions imminent_;  ///< at most one: the thread is sleeping for it, or running it
    Actions finished_;
    /// Set by the thread at the imminent action's moment, or by cancel(). The first one wins.
    std::atomic<bool> claimed_{false};
    bool added_ = false;  ///< to waiting_, while the thread waits for another action
    bool ends_ = false;
    io::Thread thread_;
};

}  // namespace quorate::group
