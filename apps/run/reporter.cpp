#include "apps/run/reporter.h"

#include <algorithm>

#include "apps/common/encoding.h"
#include "support/safe_text.h"

namespace quorate::apps {

namespace {

using namespace std::chrono_literals;
using standby::Redundancy;

constexpr Duration between_assessments = 100ms;
/// A change of the redundancy must last this long, so that a normal switch-over raises no alert.
constexpr Duration before_alert = 2s;
/// After its start, a member allows the other machines this long to boot.
constexpr Duration boot_allowance = 30s;

}  // namespace

std::optional<standby::Assessment> Reporter::update(Duration now,
                                                    const standby::ProgramStatus& program,
                                                    const GroupStatus& status,
                                                    standby::Host& host) {
    if (publisher_.update(now, program, status, host)) show_metrics();

    if (now < assessed_at_ + between_assessments) return std::nullopt;
    assessed_at_ = now;
    assessment_ = standby::assess(status).value_or(
        standby::Assessment{.problem = "no program is active: this member has not joined the group",
                            .active = {},
                            .ready = {}});
    manager_.set_detail("program " + std::string(to_string(program.state)) + details_of(program) +
                        (assessment_.problem.empty() ? "" : "; " + assessment_.problem) +
                        (program_text_.empty() ? "" : "; " + program_text_));
    return redundancy_has_changed(now) ? std::optional(assessment_) : std::nullopt;
}

void Reporter::set_program_text(std::string_view text) {
    // Truncate `text` to its valid UTF-8 prefix, because systemd ignores an invalid status line.
    while (!is_utf8(text)) text.remove_suffix(1);
    program_text_ = support::escaped(text, "\t");
}

void Reporter::set_fence(const standby::FenceStatus& fence) {
    if (fence_ == fence) return;
    fence_ = fence;
    show_metrics();
}

bool Reporter::redundancy_has_changed(Duration now) {
    was_good_ |= assessment_.redundancy == Redundancy::good;
    if (assessment_.redundancy == alerted_) differs_since_ = now;
    if (now < differs_since_ + before_alert) return false;
    if (!was_good_ && now < started_at_ + boot_allowance) return false;
    // Avoid a false alert in a group that is deployed without a standby. When a member rejoins, we
    // assume until `is_only_program_at` that it will run a standby, so the group looks degraded.
    // Start the `before_alert` delay only when that grace period ends.
    const std::optional<Duration> is_only_program_at = publisher_.is_only_program_at();
    if (assessment_.redundancy == Redundancy::degraded && is_only_program_at &&
        now < *is_only_program_at + before_alert) {
        return false;
    }
    alerted_ = assessment_.redundancy;
    differs_since_ = now;
    return true;
}

void Reporter::show_metrics() const {
    const standby::ProgramStatus& program = publisher_.program();
    const Property group{"group", groups_.all().front()->group().name()};
    std::vector<ServerMetric> metrics;
    for (const standby::ProgramState state : standby::program_states) {
        metrics.push_back({.name = "quorate_program_state",
                           .meaning = standby::program_state_help,
                           .value = state == program.state ? 1.0 : 0.0,
                           .labels = {group, {"state", std::string(to_string(state))}}});
    }
    const auto count = [&](const char* name, const char* meaning, std::uint64_t value) {
        metrics.push_back(
            {name, meaning, ServerMetric::Kind::counter, static_cast<double>(value), 0, {group}});
    };
    count("quorate_program_restarts_total",
          "How often this member's program has crashed, hung or exited.", program.restarts);
    if (fence_) {
        count("quorate_fence_attempts_total", "How often this member has run its fence command.",
              fence_->attempts);
        count("quorate_fence_failures_total", "How many of those attempts have failed.",
              fence_->failures);
    }
    groups_.show(std::move(metrics));
}

}  // namespace quorate::apps
