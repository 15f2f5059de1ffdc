#include "apps/run/fence.h"

#include <algorithm>
#include <system_error>

#include "apps/run/children.h"
#include "apps/run/processes.h"
#include "support/milliseconds.h"
#include "support/reserved_properties.h"

namespace quorate::apps {

namespace {

/// GroupStatus::silent_peer changes without an event, so it is polled at least this often.
constexpr Duration longest_fence_poll = std::chrono::milliseconds(40);
/// The health check begins this long before a turn, so that it does not use up that turn.
constexpr Duration check_ahead = std::chrono::seconds(2);

constexpr const char* cannot_kill =
    "the --fence command has timed out, but cannot be killed: waiting for its processes";

}  // namespace

Fence::Fence(const ProgramPlan& plan, std::string problem, MemberOutput& output)
    : plan_(plan),
      output_(output),
      schedule_(plan.fence_delay),
      status_{.problem = std::move(problem)} {}

void Fence::stop() {
    plan_.fence.clear();
    check_ = GuardChannel();
    command_ = GuardChannel();
    next_update_at_ = Duration::max();
}

void Fence::update(Group& group, bool is_ready, bool is_in_maintenance) {
    if (plan_.fence.empty()) return;
    // Read the result before the status, so that the status covers the command's whole run.
    const auto result = command_.is_open() ? command_.receive<GuardReport>() : std::nullopt;
    const GroupStatus status = group.status();
    const Duration now = boot_time();
    schedule_.update(now, status);
    follow_silence(now, status, is_ready);
    if (step_ == Step::running && (result || !command_.is_open())) {
        if (result && result->kind == GuardReport::Kind::fenced) {
            on_success(now, group);
        } else {
            fail(now, describe_failure(result));
        }
    }
    if (step_ == Step::running && now > plan_.fence_deadline + kill_timeout &&
        std::exchange(status_.problem, cannot_kill) != cannot_kill)
        output_.complain(cannot_kill);
    next_update_at_ =
        now + std::min(status.timing.value_or(Timing{}).heartbeat / 5, longest_fence_poll);
    if (step_ == Step::waiting && was_ready_) {
        const Duration due = prepare_attempt(now, status, is_in_maintenance);
        if (due <= now) {
            start_command(now, status);
        } else {
            next_update_at_ = std::min(next_update_at_, due);
        }
    }
    if (status_ != published_ && group.set_property(support::fence_property, encode(status_)))
        published_ = status_;
}

void Fence::follow_silence(Duration now, const GroupStatus& status, bool is_ready) {
    if (is_ready) ready_at_ = now;
    if (status.silent_peer.empty()) {
        was_ready_.reset();
        if (std::exchange(has_refused_twin_, false)) status_.problem.clear();
        health_ = Health::unchecked;
        check_ = GuardChannel();
    } else if (!was_ready_) {
        // The silence began election_max ago. The loss of the lease may have stopped the program.
        const Timing timing = status.timing.value_or(Timing{});
        was_ready_ = ready_at_ >= now - timing.election_max - timing.heartbeat;
    }
}

/// Runs the health check if an attempt is near, and returns when that attempt may begin.
Duration Fence::prepare_attempt(Duration now, const GroupStatus& status, bool is_in_maintenance) {
    if (health_ == Health::checking) check_health();
    plan_.member = status.id.hex();
    plan_.endpoint = status.endpoint;
    const auto self = std::ranges::find(status.members, status.id, &MemberInfo::id);
    if (self == status.members.end()) return Duration::max();
    if (self->name == status.silent_peer) {
        if (!std::exchange(has_refused_twin_, true)) {
            status_.problem =
                "the other member has the same name, so the command could switch "
                "this machine off";
            output_.complain("not running --fence: " + status_.problem +
                             ". Give each member its own --name");
        }
        return Duration::max();
    }
    const Duration in_later_round = schedule_.next_attempt_at(now, false);
    const Duration if_fit = schedule_.next_attempt_at(now, true);
    if (!was_ready_.value_or(false) || is_in_maintenance || if_fit == in_later_round)
        return in_later_round;
    if (plan_.health_check.empty()) return if_fit;
    if (health_ == Health::unchecked && if_fit <= now + check_ahead) check_health();
    return health_ == Health::passed ? if_fit : in_later_round;
}

void Fence::check_health() try {
    if (health_ == Health::unchecked) {
        plan_.silent_peer.clear();
        check_ = start_child(Child::monitor, plan_, output_.style() == Style::json).line;
        health_ = Health::checking;
    }
    if (health_ != Health::checking) return;
    const auto result = check_.receive<GuardReport>();
    if (!result && check_.is_open()) return;
    check_ = GuardChannel();
    health_ = result && result->message.front() == 0 ? Health::passed : Health::failed;
    if (health_ == Health::failed)
        output_.complain("the health check fails, so the other member may run --fence first");
} catch (const std::system_error&) {
    health_ = Health::failed;
}

void Fence::start_command(Duration now, const GroupStatus& status) {
    plan_.silent_peer = status.silent_peer;
    plan_.fence_deadline = schedule_.begin_attempt(now);
    if (plan_.fence_timeout < plan_.fence_deadline - now)
        plan_.fence_deadline = now + plan_.fence_timeout;
    started_at_ = now;
    health_ = Health::unchecked;
    check_ = GuardChannel();
    ++status_.attempts;
    print("started");
    try {
        command_ = start_child(Child::monitor, plan_, output_.style() == Style::json).line;
    } catch (const std::system_error& refused) {
        return fail(now, refused.what());
    }
    step_ = Step::running;
}

void Fence::on_success(Duration now, Group& group) {
    status_.problem.clear();
    if (!schedule_.confirm(now)) {
        step_ = Step::waiting;
        return print("outdated");
    }
    print("succeeded");
    // A pause of up to half a delay keeps the rank, and shortens the lead over the other member.
    if (now - started_at_ > plan_.fence_delay / 2) {
        output_.complain("the --fence command took " + support::in_ms(now - started_at_) +
                         ", so a cut cable could switch both machines off: increase "
                         "--fence-delay to twice that time or more; it is " +
                         support::in_ms(plan_.fence_delay));
    }
    step_ = Step::continuing;
    const Request request = group.continue_alone([this](const RequestDone& done) {
        if (done.error) return fail(boot_time(), done.error->message);
        step_ = Step::waiting;
    });
    if (!request) fail(now, request.error().message);
}

std::string Fence::describe_failure(const std::optional<GuardReport>& result) const {
    if (!result) return "the process that ran --fence has died";
    if (result->end != ProgramEnd::hung) return hook_problem("--fence", result->number, {});
    if (plan_.fence_deadline - started_at_ == plan_.fence_timeout)
        return hook_problem("--fence", std::nullopt, plan_.fence_timeout);
    return "the --fence command failed to finish within this member's turn of " +
           support::in_ms(plan_.fence_delay) + ": set --fence-delay to twice its run time";
}

void Fence::fail(Duration now, const std::string& problem) {
    ++status_.failures;
    status_.problem = problem;
    print("failed");
    output_.complain("cannot continue without " + plan_.silent_peer + ": " + problem);
    step_ = Step::waiting;
    schedule_.on_failure(now);
}

void Fence::print(const char* state) {
    output_.write(plan_.group, {{"event", "fence"}, {"state", state}, {"peer", plan_.silent_peer}});
}

}  // namespace quorate::apps
