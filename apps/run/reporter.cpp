#include "apps/run/reporter.h"

#include <algorithm>

#include "apps/common/encoding.h"

namespace quorate::apps {

namespace {

using namespace std::chrono_literals;
using standby::Redundancy;

/// A new status is published once it has lasted this long. Publishing appends a log entry, which
/// would delay a leadership transfer that the change has just started.
constexpr Duration settling_time = 20ms;
/// A status that keeps changing is published after this time at the latest.
constexpr Duration longest_settling = 250ms;
constexpr Duration between_assessments = 100ms;
/// A change of the redundancy must last this long, so that a normal switch-over raises no alert.
constexpr Duration before_alert = 2s;
/// After its start, a member allows the other machines this long to boot.
constexpr Duration boot_allowance = 30s;

}  // namespace

std::optional<standby::Assessment> Reporter::update(Duration now, standby::ProgramStatus program,
                                                    const GroupStatus& status) {
    Group& group = groups_.all().front()->group();
    program.expects_standby = expects_standby(now, status);
    if (program != program_) changed_at_ = now;
    program_ = std::move(program);
    if (published_ == program_) {
        unpublished_since_.reset();
    } else if (!unpublished_since_) {
        unpublished_since_ = now;
    } else if (now >= next_update_at()) {
        unpublished_since_.reset();
        if (group.set_property(standby::program_property, encode(program_))) published_ = program_;
        show_metrics(group.name());
    }

    if (now < assessed_at_ + between_assessments) return std::nullopt;
    assessed_at_ = now;
    assessment_ = standby::assess(status).value_or(
        standby::Assessment{.problem = "no program is active: this member has not joined the group",
                            .active = {},
                            .ready = {}});
    manager_.set_detail("program " + std::string(to_string(program_.state)) + details_of(program_) +
                        (assessment_.problem.empty() ? "" : "; " + assessment_.problem) +
                        (program_text_.empty() ? "" : "; " + program_text_));
    return redundancy_has_changed(now) ? std::optional(assessment_) : std::nullopt;
}

/// Returns whether another member is expected to run a standby copy of the program.
///
/// Each member that runs a program publishes a ProgramStatus. If all members have joined but at
/// most one has published a status, the group seems to have no standby. A status may merely be
/// late, however, so the result stays true for a grace period, which ends at `is_only_program_at_`.
bool Reporter::expects_standby(Duration now, const GroupStatus& status) {
    if (!status.timing || !standby::seems_to_have_one_program(status)) {
        is_only_program_at_.reset();
        return status.size > 1;
    }
    if (!is_only_program_at_)
        is_only_program_at_ = now + longest_settling + 2 * status.timing->election_max;
    return status.size > 1 && now < *is_only_program_at_;
}

void Reporter::set_program_text(std::string_view text) {
    // Truncate `text` to its valid UTF-8 prefix, because systemd ignores an invalid status line.
    while (!is_utf8(text)) text.remove_suffix(1);
    program_text_ = without_controls(text);
}

Duration Reporter::next_update_at() const {
    if (!unpublished_since_) return Duration::max();
    return std::min(changed_at_ + settling_time, *unpublished_since_ + longest_settling);
}

bool Reporter::standby_is_ready() const {
    return !assessment_.ready.empty();
}

bool Reporter::redundancy_has_changed(Duration now) {
    was_good_ |= assessment_.redundancy == Redundancy::good;
    if (assessment_.redundancy == alerted_) differs_since_ = now;
    if (now < differs_since_ + before_alert) return false;
    if (!was_good_ && now < started_at_ + boot_allowance) return false;
    // Avoid a false alert in a group that is deployed without a standby. When a member rejoins, we
    // assume until `is_only_program_at_` that it will run a standby, so the group looks degraded.
    // Start the `before_alert` delay only when that grace period ends.
    if (assessment_.redundancy == Redundancy::degraded && is_only_program_at_ &&
        now < *is_only_program_at_ + before_alert) {
        return false;
    }
    alerted_ = assessment_.redundancy;
    differs_since_ = now;
    return true;
}

void Reporter::show_metrics(const std::string& group) const {
    std::vector<ServerMetric> metrics;
    metrics.reserve(standby::program_states.size() + 1);
    for (const standby::ProgramState state : standby::program_states) {
        metrics.push_back(
            {.name = "quorate_program_state",
             .meaning = "1 for the current state of this member's program, 0 for the others.",
             .value = state == program_.state ? 1.0 : 0.0,
             .labels = {{"group", group}, {"state", std::string(to_string(state))}}});
    }
    metrics.push_back({.name = "quorate_program_restarts_total",
                       .meaning = "How often this member's program has crashed, hung or exited.",
                       .kind = ServerMetric::Kind::counter,
                       .value = static_cast<double>(program_.restarts),
                       .labels = {{"group", group}}});
    groups_.show(std::move(metrics));
}

}  // namespace quorate::apps
