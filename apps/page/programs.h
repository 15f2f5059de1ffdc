// Describes the programs of a standby group (standby/program_status.h) for the page. All text
// from members passes through as_text(). This code does no I/O.
#pragma once

#include <optional>

#include "apps/common/event_output.h"
#include "standby/json.h"

namespace quorate::apps::page {

/// Returns the field `standby` of /data. `assessment` is nullopt while no member responds.
Json describe_standby(const std::optional<standby::Assessment>& assessment);

/// Adds the program's fields to `described` if `member` runs a program. The program of a member
/// that is no longer in `group` counts as failed.
void add_program_of(const MemberInfo& member, const GroupStatus& group, Json& described);

/// Returns the field `switchovers` of /data, newest first.
Json describe_switchovers(const standby::Switchovers& history);

}  // namespace quorate::apps::page
