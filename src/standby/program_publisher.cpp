#include "standby/program_publisher.h"

#include <algorithm>

namespace quorate::standby {

namespace {

/// A new status is published once it has lasted this long. Publishing appends a log entry, which
/// would delay a leadership transfer that the change has just started.
constexpr Duration settling_time = std::chrono::milliseconds(20);
/// A status that keeps changing is published after this time at the latest.
constexpr Duration longest_settling = std::chrono::milliseconds(250);

}  // namespace

bool ProgramPublisher::update(Duration now, const ProgramStatus& program, const GroupStatus& status,
                              Host& host) {
    next_ = program;
    next_.expects_standby = expects_standby(now, status);
    if (next_ != program_) {
        program_ = next_;
        changed_at_ = now;
    }
    if (published_ == program_) {
        unpublished_since_.reset();
        return false;
    }
    if (!unpublished_since_) unpublished_since_ = now;
    if (now < next_update_at()) return false;
    unpublished_since_.reset();
    changed_at_ = now;  // Delays the next attempt if this one is rejected.
    if (!host.set_property(program_property, encode(program_))) return false;
    published_ = program_;
    return true;
}

/// Returns whether another member is expected to run a standby copy of the program.
///
/// Each member that runs a program publishes a ProgramStatus. If all members have joined but at
/// most one has published a status, the group seems to have no standby. A status may merely be
/// late, however, so the result stays true for a grace period, which ends at `is_only_program_at_`.
bool ProgramPublisher::expects_standby(Duration now, const GroupStatus& status) {
    if (!status.timing || !seems_to_have_one_program(status)) {
        is_only_program_at_.reset();
        return status.size > 1;
    }
    if (!is_only_program_at_)
        is_only_program_at_ = now + longest_settling + 2 * status.timing->election_max;
    return status.size > 1 && now < *is_only_program_at_;
}

Duration ProgramPublisher::next_update_at() const {
    if (!unpublished_since_) return Duration::max();
    return std::min(changed_at_ + settling_time, *unpublished_since_ + longest_settling);
}

}  // namespace quorate::standby
