// Worker runs one GroupLoop on the simulated network, clock and disk. It takes the place of
// GroupThread, and talks to the component through the same mailbox.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "group/loop/group_loop.h"
#include "testing/host.h"
#include "testing/sim/network.h"
#include "testing/sim/sim_alarm.h"
#include "testing/sim/sim_disk.h"
#include "testing/timeline.h"

namespace quorate::kit {

class Worker final : public group::GroupRunner {
public:
    Worker(Process& process, const group::LoopOptions& options,
           const group::ComponentSide& component);
    ~Worker() override;
    Worker(const Worker&) = delete;
    Worker& operator=(const Worker&) = delete;

    /// Fails with unusable_data if the data directory belongs to another group or is damaged.
    Result<> start(group::LoopOptions options);
    /// Ends the member at once. With `silently`, its peers get no notification.
    void stop(bool silently);

    group::InprocMailbox& mailbox() override { return mailbox_; }
    void receive(io::TransportEvent event);
    /// Schedules a loop iteration, unless the process is paused.
    void wake();
    /// Calls wake() if the component has made a request.
    void wake_if_asked();
    /// Requests a leadership transfer. The component does not see the request or its outcome.
    void transfer_leadership(MemberId to);

    // These may be called only between start() and stop().
    const std::string& group() const { return group_; }
    Process& process() const { return process_; }
    const group::GroupLoop& loop() const { return *loop_; }
    const MemberOptions& options() const { return options_; }
    bool holds_lease() const;

private:
    /// Adds the timeline, and the process's view of its component, to the real mailbox.
    class Mailbox final : public group::InprocMailbox {
    public:
        Mailbox(Worker& worker, const group::ComponentSide& component);
        bool accept(Event& event) override;
        bool accept_run(io::MessageRun& run) override;
        Nanos component_silent_since() const override { return worker_.process_.silent_since(); }
        bool take_sign_of_life() override {
            const std::uint64_t signs = worker_.process_.signs_while_busy();
            return std::exchange(signs_seen_, signs) != signs ||
                   component_silent_since() == base::never;
        }

    private:
        Worker& worker_;
        std::uint64_t signs_seen_ = 0;
    };

    Result<io::LogStore::Stored> open_disk();
    sim::SimAlarm::Hooks alarm_hooks();
    group::ActionTime action_clock(ActionClock which) const;
    void run_action(const io::AlarmSetting& setting, const io::ActionWoke& woke);
    void schedule_turn(Nanos when);
    void turn();
    void record(const std::string& text);

    Process& process_;
    Simulation& simulation_;
    sim::SimClock& clock_;
    const std::string group_;
    const MemberOptions options_;
    const group::ComponentSide component_;
    const sim::Life life_;
    Mailbox mailbox_;
    const std::unique_ptr<sim::SimTransport> transport_;
    sim::SimAlarm alarm_;
    std::unique_ptr<sim::SimDisk> disk_;      ///< null for a volatile member
    std::unique_ptr<group::GroupLoop> loop_;  ///< null before start() and after stop()
    MemberNarrator narrator_;
    std::set<RequestId> syncs_;  ///< the open Sync requests, whose outcomes resemble a commit's
    io::Inputs inputs_;
    Nanos next_turn_ = base::never;  ///< in the cluster's time
};

}  // namespace quorate::kit
