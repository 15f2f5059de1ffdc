// Decides whether a member of `quorate run` may take over, from the state of its program and its
// health check. It also computes the member's priority, the back-off after failures, and the status
// that the member publishes. This class does no I/O; every time is a boot_time() value.
//
// The published state is more cautious than eligibility. After repeated failures a member stays
// `failed` for a while, so it displaces no other member, but it still takes over if none is active.
#pragma once

#include <optional>
#include <string>

#include "apps/run/guard_channel.h"
#include "standby/phase.h"
#include "standby/switchovers.h"

namespace quorate::apps {

/// The default of --priority. It is higher than the default of `quorate member`, so that members
/// with a program are preferred as leader.
inline constexpr std::uint8_t priority_of_run = 1;

class Candidacy {
public:
    struct Options {
        bool warm = false;
        bool has_health_check = false;
        std::uint8_t priority = priority_of_run;
        Duration preempt_after{};
    };
    explicit Candidacy(const Options& options);

    // ---- events ----

    void program_started(Duration now);
    void set_readiness(Readiness readiness) { readiness_ = readiness; }
    /// Records the end of the program. `status` is its waitpid(2) status.
    void program_ended(Duration now, ProgramEnd end, int status);
    void activation_began(Duration now);
    /// Records that the activation ended while the program was still allowed to act, and returns
    /// the cause. The member then rests for at least `heartbeat`, so that another can take over.
    standby::Ending activation_failed(Duration now, Duration heartbeat);
    /// Records the health check's result: an empty string if it passed, or how it failed.
    void set_health(std::string problem) { health_problem_ = std::move(problem); }
    /// `key` is the key file behind the order, if there is one.
    void set_maintenance(bool on, std::string key = {}) {
        in_maintenance_ = on;
        maintenance_key_ = std::move(key);
    }

    // ---- decisions ----

    bool is_eligible(Duration now) const;
    /// Returns whether this member is eligible, and its program is not known to keep failing.
    bool is_ready(Duration now) const { return is_eligible(now) && !is_on_probation(now); }
    /// Returns why an active program must stop although the lease is valid, or nullopt.
    std::optional<standby::Ending> reason_to_stop(bool standby_is_ready) const;
    std::uint8_t priority(Duration now) const;
    /// Returns the earliest time at which the program may start again.
    Duration rests_until() const { return rests_until_; }

    using Phase = standby::Phase;
    standby::ProgramStatus status(Duration now, Phase phase) const;

private:
    void count_failure(Duration now, Duration began_at, bool counts);
    void back_off(Duration began_at);
    /// Returns true after repeated failures, until the program has run twice as long as it did
    /// before the latest one. A cold standby cannot show that, so its probation simply expires.
    bool is_on_probation(Duration now) const { return now < probation_until_; }
    bool is_unconfirmed() const { return readiness_ == Readiness::assumed; }
    bool is_healthy() const { return health_problem_ && health_problem_->empty(); }

    const Options options_;
    std::optional<Duration> started_at_;  ///< set while the program runs
    Readiness readiness_ = Readiness::loading;
    std::optional<std::string> health_problem_;  ///< nullopt until the first check has finished
    bool in_maintenance_ = false;
    std::string maintenance_key_;

    std::uint64_t restarts_ = 0;
    std::string last_exit_;
    Duration activated_at_{};
    /// The program's failure in the current activation, if any.
    std::optional<standby::Ending> failure_;

    int failures_ = 0;  ///< the number of consecutive failures that count for the back-off
    Duration failed_at_{};
    Duration last_run_{};       ///< how long the program or hook ran before the latest failure
    bool hook_failed_ = false;  ///< the latest failure was that of --on-active
    Duration probation_until_{};
    Duration rests_until_{};
    Duration demoted_for_{};
    Duration demoted_until_{};
};

}  // namespace quorate::apps
