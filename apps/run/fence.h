// Implements `quorate run --fence`: when the other member of a pair falls silent, runs the command
// that switches its machine off, and then continues alone. standby::FenceSchedule decides when.
// Every time is a boot_time() value.
#pragma once

#include <optional>
#include <string>

#include "apps/member/member_output.h"
#include "apps/run/guard_channel.h"
#include "quorate/group.h"
#include "standby/fence_schedule.h"
#include "standby/fence_status.h"

namespace quorate::apps {

class Fence {
public:
    /// Does nothing unless `plan` has a fence command. `problem` is that of check_fence().
    Fence(const ProgramPlan& plan, std::string problem, MemberOutput& output);

    /// Starts the command when it is due, and handles its result. `is_ready` is true if this
    /// member's program could run if it had the lease. Never blocks.
    void update(Group& group, bool is_ready, bool is_in_maintenance);
    void on_leader_elected(const LeaderElected& elected) {
        schedule_.on_leader_elected(boot_time(), elected.trigger);
    }
    /// Kills a running command, and starts no other. A member that is stopping must not switch off
    /// the machine that would remain.
    void stop();

    const standby::FenceStatus& status() const { return status_; }
    /// The caller must call update() when this descriptor is readable, and at next_update_at().
    int descriptor() const { return (step_ == Step::running ? command_ : check_).descriptor(); }
    Duration next_update_at() const { return next_update_at_; }

private:
    enum class Step : std::uint8_t { waiting, running, continuing };
    /// The result of the health check for the next attempt
    enum class Health : std::uint8_t { unchecked, checking, passed, failed };

    void follow_silence(Duration now, const GroupStatus& status, bool is_ready);
    Duration prepare_attempt(Duration now, const GroupStatus& status, bool is_in_maintenance);
    void check_health();
    void start_command(Duration now, const GroupStatus& status);
    void on_success(Duration now, Group& group);
    std::string describe_failure(const std::optional<GuardReport>& result) const;
    void fail(Duration now, const std::string& problem);
    void print(const char* state);

    ProgramPlan plan_;  ///< the plan of the monitor processes that run the check and the command
    MemberOutput& output_;
    standby::FenceSchedule schedule_;
    GuardChannel check_;
    GuardChannel command_;  ///< closing it kills the command

    Step step_ = Step::waiting;
    Health health_ = Health::unchecked;
    Duration ready_at_ = Duration::min();  ///< when the program was last ready
    std::optional<bool> was_ready_;        ///< before the silence; set while that lasts
    bool has_refused_twin_ = false;        ///< in this silence
    Duration started_at_{};
    Duration next_update_at_ = Duration::max();
    standby::FenceStatus status_;
    standby::FenceStatus published_;
};

}  // namespace quorate::apps
