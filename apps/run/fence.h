// Implements `quorate run --fence`: when the other member of a pair falls silent, runs the command
// that switches its machine off, and then continues alone. Every time is a boot_time() value.
//
// After a cut cable, both members see a silent peer. Each waits for its *rank* times --fence-delay
// before it runs the command. The two ranks always differ, so that one machine keeps running:
//
//   0       the leader of the current term, even if it has stepped down for lack of a quorum
//   1       its follower
//   2 or 3  by member id, if this member knows no leader of its current term
//   4 or 5  by member id, if this process was paused and may have missed its turn
#pragma once

#include <optional>
#include <string>

#include "apps/member/member_output.h"
#include "apps/run/guard_channel.h"
#include "quorate/group.h"

namespace quorate::apps {

class Fence {
public:
    /// Does nothing unless `plan` has a fence command.
    Fence(const ProgramPlan& plan, MemberOutput& output);

    /// Starts the command when it is due, and handles its result. Never blocks.
    void update(Group& group);
    /// Kills a running command, and starts no other. A member that is stopping must not switch off
    /// the machine that would remain.
    void stop();

    /// The caller must call update() when this descriptor is readable, and at next_update_at().
    int descriptor() const { return monitor_.descriptor(); }
    Duration next_update_at() const { return next_update_at_; }

private:
    enum class Step : std::uint8_t { waiting, running, continuing };

    struct Leadership {
        IncarnationId incarnation;
        std::uint64_t term = 0;
        MemberId leader;
    };

    void notice_pause(Duration now, const Timing& timing);
    void follow_silence(Duration now, const GroupStatus& status);
    int rank(Duration now, const GroupStatus& status) const;
    void start_command(Duration now, const GroupStatus& status);
    void on_success(Duration now, Group& group);
    void retry_after(Duration now, const std::string& problem);
    void print(const char* state);

    ProgramPlan plan_;  ///< the plan of the monitor process that runs the command
    MemberOutput& output_;
    GuardChannel monitor_;  ///< closing it kills the command

    Leadership known_;  ///< the latest term whose leader this member has seen
    std::optional<Duration> updated_at_;
    Duration next_update_at_ = Duration::max();
    Duration paused_rank_until_{};  ///< a silence that is noticed before this time has rank 4 or 5

    Step step_ = Step::waiting;
    std::optional<Duration> due_;  ///< this member's current or next turn; set during a silence
    Duration started_at_{};
    /// False if the peer may have been heard since the command started. Its machine may then have
    /// been switched on again, so the command's success proves nothing.
    bool stayed_silent_ = false;
};

}  // namespace quorate::apps
