// The member's process of `quorate run`: it passes its lease on to the guard, and gives it back to
// the group when the guard has released it. One thread, which waits in one place.
//
// The member keeps its lease (MemberOptions::keeps_lease). So each end of it that the guard was
// told holds, until this session resigns.
#pragma once

#include "apps/member/member_groups.h"
#include "apps/member/service_manager.h"
#include "apps/run/connection_tracker.h"
#include "apps/run/processes.h"
#include "apps/run/run_options.h"

namespace quorate::apps {

class RunSession {
public:
    /// `signals`: a signalfd; each but SIGUSR1 ends the session.
    RunSession(const RunCommandOptions& options, Coordinator& coordinator, int signals);

    /// After an exception: the program is killed before the Coordinator gives the lease up.
    ~RunSession() { descendants_.kill_all(); }

    /// Error: why not.
    std::optional<Error> join() { return groups_.join_all(); }
    /// Until the program is gone and the member has left. Returns the exit code. Throws
    /// std::system_error.
    int run();

private:
    /// In this order, round and round; from any of them to `no_guard`.
    enum class Turn : std::uint8_t {
        no_guard,  ///< none is ready yet: the member declines to lead
        applying,  ///< one is; the status may still show a lease that is kept no longer
        ready,
        granted,   ///< the guard is told each renewal
        revoked,   ///< … no more; the program may still act
        released,  ///< it doesn't; the member declines while --on-standby runs
    };
    bool may_act() const { return turn_ == Turn::granted || turn_ == Turn::revoked; }

    GroupSession& session() { return *groups_.all().front(); }
    void wait();
    void take_events();
    void take(const GuardReport& report);
    void tell_program(const char* state, const Json& more = Json::object());
    void look_after_guard();
    bool clear_up_after_guard();
    void reap_orphans();
    void begin_draining();
    bool finish_draining();
    void follow_lease();
    void follow_timing(const Timing& timing, Duration lease_left);
    void decline();
    void apply_for_lease();
    void note_failure();
    void exit();

    ProgramPlan plan_;
    const std::optional<Duration> stop_within_;  ///< as it was asked for
    Timing timing_;                              ///< that the plan is made for
    const int signals_;
    ConnectionTracker connections_;  ///< before the member opens sockets of its own
    MemberOutput output_;
    MemberGroups groups_;
    ServiceManager manager_;
    Descendants descendants_;

    std::optional<GuardLine> guard_;  ///< closed: it is gone, and what it has left is being killed
    pid_t guard_pid_ = 0;
    Duration guard_seen_at_{};
    Duration list_children_at_{};
    Duration next_guard_at_{};
    pid_t program_ = 0;  ///< 0: none runs
    Turn turn_ = Turn::no_guard;
    std::uint64_t applications_ = 0;
    GuardOrder granted_;
    Duration granted_at_{};
    std::optional<Duration> preferred_again_at_;  ///< its priority is lowered until then
    Duration not_preferred_for_{};
    Duration rests_until_{};  ///< after a failure
    bool exits_ = false;
    bool hands_over_ = false;         ///< this turn ends by a planned transfer of leadership
    bool program_succeeded_ = false;  ///< it has exited with status 0 in this turn

    /// Set after a planned stop until the program's data is acknowledged: the lease's end at that
    /// stop. The guard's reports stay unread meanwhile, so the member keeps the lease.
    std::optional<Duration> draining_;
};

}  // namespace quorate::apps
