// The member process of `quorate run`. It forwards the member's lease to the guard, and returns the
// lease to the group once the guard has released it. The session is a single-threaded event loop.
//
// The member sets MemberOptions::keeps_lease. So once an expiry time has been sent to the guard, no
// other member gets the lease before that time, unless this member resigns or leaves.
#pragma once

#include "apps/member/member_groups.h"
#include "apps/member/service_manager.h"
#include "apps/run/candidacy.h"
#include "apps/run/connection_tracker.h"
#include "apps/run/fence.h"
#include "apps/run/group_host.h"
#include "apps/run/processes.h"
#include "apps/run/reporter.h"
#include "apps/run/run_options.h"
#include "standby/succession.h"

namespace quorate::apps {

class RunSession {
public:
    /// `signals` is a signalfd. SIGUSR1 and SIGUSR2 on it are forwarded to the program, and every
    /// other signal ends the session.
    RunSession(const RunCommandOptions& options, Coordinator& coordinator, int signals);

    /// Kills the program before the Coordinator gives up the lease, in case run() threw.
    ~RunSession() { descendants_.kill_all(); }

    /// Joins the group. Returns the error on failure, or std::nullopt.
    std::optional<Error> join();
    /// Runs until a signal, a refusal by the group or a disk failure ends the session. Then stops
    /// the program and the member, and returns the exit status. Throws std::system_error.
    int run();

private:
    /// The states cycle from `ineligible` to `released` in the order listed. `revoked` is skipped
    /// if the guard ends the activation while the lease is renewed. `applying` and `ready` fall
    /// back to `ineligible`, and any state changes to `no_guard` if the guard dies.
    enum class LeaseState : std::uint8_t {
        no_guard,    ///< no guard is ready yet, so the member declines to lead
        ineligible,  ///< the guard is ready, but the member declines to lead (candidacy.h)
        /// The member is eligible, but the group's status may still show a lease that was given up
        applying,
        ready,     ///< the next lease starts an activation
        granted,   ///< the program may act, and each renewal is sent to the guard
        revoked,   ///< renewals have stopped, but the program may still be acting
        released,  ///< the program no longer acts; the member declines to lead during --on-standby
    };
    bool may_act() const { return state_ == LeaseState::granted || state_ == LeaseState::revoked; }

    GroupSession& session() { return *groups_.all().front(); }
    void wait();
    void take_signal(int number);
    void take_events();
    void take(const GuardReport& report);
    void take_end(const GuardReport& report);
    void take_release(bool failed);
    void print_program_event(const char* state, const Json& more = Json::object());
    void supervise_guard();
    bool clear_up_after_guard();
    void supervise_monitor();
    void reap_orphans();
    void begin_draining();
    bool finish_draining();
    void follow_group();
    void follow_orders(Duration now, const GroupStatus& status);
    void renew_activation(Duration now, const GroupStatus& status, Duration left);
    void begin_activation(Duration now, const GroupStatus& status, Duration left);
    void follow_eligibility(Duration now);
    void report_status(Duration now, const GroupStatus& status);
    void follow_timing(const Timing& timing, Duration lease_left);
    void decline();
    void apply_for_lease();
    void exit();
    void extend_stop_timeout();

    ProgramPlan plan_;
    const std::optional<Duration> stop_within_;  ///< --stop-within as given by the user
    const bool once_;
    const bool has_default_name_;
    Timing timing_;  ///< the timing that `plan_` was computed for
    const int signals_;
    /// Declared before `groups_`, so that it is constructed before the member opens any socket.
    ConnectionTracker connections_;
    MemberOutput output_;
    MemberGroups groups_;
    ServiceManager manager_;
    Descendants descendants_;
    Candidacy candidacy_;
    Reporter reporter_;
    Fence fence_;
    std::unique_ptr<support::AsyncFile> orders_file_;  ///< null without a directory
    std::optional<GroupHost> host_;                    ///< set by join()
    std::optional<standby::SharedState> shared_;       ///< set by join()
    std::optional<standby::Succession> succession_;    ///< set by join()

    GuardChannel monitor_;  ///< closed while there is no monitor process
    Duration next_monitor_at_{};
    std::optional<standby::Assessment> alert_;  ///< a change of redundancy for the monitor's hooks

    /// The connection to the guard, or nullopt if there is no guard. A closed connection means that
    /// the guard has exited and its remaining descendants are being killed.
    std::optional<GuardChannel> guard_;
    pid_t guard_pid_ = 0;
    Duration guard_seen_at_{};
    Duration list_children_at_{};
    Duration next_guard_at_{};
    pid_t program_ = 0;  ///< the program's process id; 0 if it is not running
    LeaseState state_ = LeaseState::no_guard;
    std::uint64_t applications_ = 0;
    GuardOrder granted_;
    Duration started_at_{};
    Duration declined_at_{};
    Duration next_extension_at_{};
    std::uint8_t priority_;       ///< the priority that the group was last given
    bool start_ordered_ = false;  ///< the guard has been ordered to start a --warm program
    bool is_active_ = false;      ///< the program has been activated, and has not stopped
    bool is_activating_ = false;  ///< the activation has begun, but not the program's part in it
    std::optional<standby::Ending>
        planned_;                     ///< set once a planned stop of this activation has begun
    std::optional<int> once_status_;  ///< with --once, the exit status after the program has ended
    bool exits_ = false;
    bool hands_over_ = false;         ///< this activation ends by a planned leadership transfer
    bool program_succeeded_ = false;  ///< the program exited with status 0 in this activation
    bool discards_data_ = false;      ///< the program or the health check failed in this activation

    /// The lease expiry at the time of a planned stop of the program. It is set only while the
    /// member waits for the program's TCP data to be acknowledged (finish_draining()). The guard's
    /// reports stay unread during that wait, so the member keeps the lease.
    std::optional<Duration> draining_;
};

}  // namespace quorate::apps
