#include "apps/run/candidacy.h"

#include <sys/wait.h>

#include <algorithm>
#include <csignal>

#include "apps/run/processes.h"

namespace quorate::apps {

namespace {

using namespace std::chrono_literals;
using standby::Cause;
using standby::Ending;
using standby::ProgramState;

/// The interval between two starts begins at `between_starts`, and doubles with each consecutive
/// failure from the third on. Its maximum bounds the time from a repair to the next attempt.
constexpr Duration longest_back_off = 4s;
/// A program that runs this long, or a pause this long between two failures, resets the back-off.
constexpr Duration stable_run = 10s;
constexpr Duration stable_pause = 1min;
/// The longest time for which a member counts as failed after repeated failures. It exceeds
/// `longest_back_off`, so that a member never counts as ready in a crash loop.
constexpr Duration longest_probation = 5s;
/// The minimum delay before restarting a --warm program that has exited. Its exit may start a
/// leadership transfer, and its startup should not compete with that transfer for the CPU.
constexpr Duration before_warm_restart = 50ms;

/// After a failed activation, a member lowers its priority to at most `priority_of_run`, so that it
/// does not take the lease back from a healthy member. The first such demotion lasts this long. The
/// duration doubles with each consecutive failure, up to `longest_demotion`, because each attempt
/// to lead again stops the healthy member's program.
constexpr Duration shortest_demotion = 10s;
constexpr Duration longest_demotion = 1h;
/// An activation that lasts this long resets the duration of a demotion.
constexpr Duration healthy_activation = 1min;

constexpr const char* hook_failure = "the --on-active command failed";
constexpr const char* unread_line = "the program has not read QUORATE_FD";

}  // namespace

Candidacy::Candidacy(const Options& options) : options_(options) {
    if (!options.has_health_check) health_problem_.emplace();
}

void Candidacy::program_started(Duration now) {
    started_at_ = now;
    readiness_ = Readiness::loading;
    // Only a new failure may begin a probation. Otherwise a repaired member would lose its priority
    // with each start, and two members could preempt each other in a loop.
    if (is_on_probation(now))
        probation_until_ = now + std::min(2 * last_run_ + between_starts, longest_probation);
}

void Candidacy::program_ended(Duration now, ProgramEnd end, int status) {
    const Duration started_at = std::exchange(started_at_, std::nullopt).value_or(now);
    const bool was_up = std::exchange(readiness_, Readiness::loading) != Readiness::loading;
    if (options_.warm) {
        rests_until_ =
            std::max({rests_until_, now + before_warm_restart, started_at + between_starts});
    }
    if (end == ProgramEnd::requested) return;
    ++restarts_;
    last_exit_ = end == ProgramEnd::hung         ? "killed by the watchdog"
                 : end == ProgramEnd::daemonized ? "did not stay in the foreground"
                 : end == ProgramEnd::guard_died ? "its guard process died"
                                                 : describe_exit(status);
    const bool succeeded = end == ProgramEnd::unrequested && status == 0;
    failure_ = {end == ProgramEnd::hung ? Cause::hang
                : succeeded             ? Cause::exit
                                        : Cause::crash,
                last_exit_};
    // A program that worked until it finished or was killed is likely to work again, so a back-off
    // would only lengthen the next gap. Repeated hangs count as failures all the same, but the
    // watchdog's timeout already limits their rate.
    const bool killed =
        WIFSIGNALED(status) && (WTERMSIG(status) == SIGKILL || WTERMSIG(status) == SIGTERM);
    const bool worked = was_up && now - started_at >= between_starts && (succeeded || killed);
    hook_failed_ = false;
    count_failure(now, started_at, !worked || end == ProgramEnd::hung);
    if (!worked) back_off(started_at);
}

void Candidacy::count_failure(Duration now, Duration began_at, bool counts) {
    last_run_ = now - began_at;
    if (last_run_ >= stable_run || now - failed_at_ >= stable_pause) failures_ = 0;
    failures_ = counts ? std::min(failures_ + 1, 16) : 0;
    failed_at_ = now;
    probation_until_ = failures_ >= 2 ? now + longest_probation : Duration{};
}

void Candidacy::back_off(Duration began_at) {
    const Duration interval = between_starts * (1 << std::max(failures_ - 2, 0));
    rests_until_ = std::max(rests_until_, began_at + std::min(interval, longest_back_off));
}

void Candidacy::activation_began(Duration now) {
    activated_at_ = now;
    failure_.reset();
    demoted_until_ = {};
}

Ending Candidacy::activation_failed(Duration now, Duration heartbeat) {
    if (!failure_) {
        hook_failed_ = true;
        failure_ = {Cause::crash, hook_failure};
        count_failure(now, activated_at_, true);
        back_off(activated_at_);
    }
    rests_until_ = std::max(rests_until_, now + heartbeat);
    if (now - activated_at_ >= healthy_activation) demoted_for_ = {};
    demoted_for_ = std::clamp(2 * demoted_for_, shortest_demotion, longest_demotion);
    demoted_until_ = now + demoted_for_;
    return *failure_;
}

bool Candidacy::is_eligible(Duration now) const {
    const bool is_loaded = !options_.warm || readiness_ != Readiness::loading;
    return is_loaded && is_healthy() && !in_maintenance_ && now >= rests_until_;
}

std::optional<Ending> Candidacy::reason_to_stop(bool standby_is_ready) const {
    if (in_maintenance_) return Ending{Cause::planned, "maintenance", maintenance_key_};
    if (!is_healthy()) return Ending{Cause::unhealthy, health_problem_.value_or("")};
    if (is_unconfirmed() && standby_is_ready) return Ending{Cause::unhealthy, unread_line};
    return std::nullopt;
}

std::uint8_t Candidacy::priority(Duration now) const {
    const bool is_doubtful = now < demoted_until_ || is_unconfirmed() || is_on_probation(now);
    return is_doubtful ? std::min(options_.priority, priority_of_run) : options_.priority;
}

standby::ProgramStatus Candidacy::status(Duration now, Phase phase) const {
    const auto with = [&](ProgramState state, std::string reason = {}) {
        return standby::ProgramStatus{state, restarts_, last_exit_, std::move(reason),
                                      options_.preempt_after};
    };
    const bool may_act =
        phase == Phase::activating || phase == Phase::active || phase == Phase::stopping;
    if (in_maintenance_ && !may_act && phase != Phase::cleaning_up)
        return with(ProgramState::maintenance);
    if (is_on_probation(now))
        return with(ProgramState::failed,
                    hook_failed_ ? hook_failure : "the program keeps failing");
    if (phase == Phase::activating) return with(ProgramState::starting, "running --on-active");
    if (!may_act && !health_problem_.value_or("").empty())
        return with(ProgramState::failed, *health_problem_);
    if (started_at_ && readiness_ == Readiness::loading)
        return with(ProgramState::starting, "the program is loading");
    if (is_unconfirmed()) return with(ProgramState::starting, unread_line);
    if (phase == Phase::active) return with(ProgramState::active);
    if (phase == Phase::stopping) return with(ProgramState::active, "the program is stopping");
    if (failure_ && !started_at_ && now < rests_until_)
        return with(ProgramState::failed, hook_failed_ ? hook_failure : "the program has ended");
    if (phase == Phase::cleaning_up || (options_.warm && !started_at_))
        return with(ProgramState::starting, "returning to standby");
    if (!health_problem_) return with(ProgramState::starting, "waiting for the health check");
    if (const std::string_view reason = reason_to_wait(phase); !reason.empty())
        return with(ProgramState::starting, std::string(reason));
    return with(ProgramState::ready);
}

}  // namespace quorate::apps
