#include "apps/page/hidden_data.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "standby/program_status.h"
#include "support/hand_over_text.h"

namespace quorate::apps::page {

namespace {

constexpr const char* hidden_text = "details are hidden without --show-data";

/// Hides the reason for a failure unless Quorate wrote it. Members do not mark the author, so a new
/// reason stays hidden until it is listed here.
void hide_unless_built_in(std::string& reason) {
    constexpr auto built_in = std::to_array<std::string_view>(
        {"", "the component is not ready", "the component is unresponsive",
         "a replica or mirror is not ready", "the --on-active command failed",
         "the program keeps failing", "the program has ended",
         "the program has not read QUORATE_FD", "the health check timed out"});
    constexpr std::string_view failed_check = "the health check failed";
    constexpr std::string_view with_status = "the health check failed with exit status ";
    const bool has_only_status =
        reason.starts_with(with_status) &&
        reason.find_first_not_of("0123456789", with_status.size()) == std::string::npos;
    if (has_only_status || std::ranges::count(built_in, reason) > 0) return;
    reason = reason.starts_with(failed_check) ? failed_check : hidden_text;
}

}  // namespace

void hide_application_texts(InspectedStatus& response) {
    for (MemberInfo& member : response.status.members) {
        auto program = standby::published_program(member);
        if (!program || program->state != standby::ProgramState::failed) continue;
        hide_unless_built_in(program->reason);
        std::ranges::find(member.properties, standby::program_property, &Property::name)->value =
            standby::encode(*program);
    }
    for (MachineStatus& machine : response.machines) {
        for (ReplicaStatus& replica : machine.replicas) {
            if (!replica.problem.empty()) replica.problem = hidden_text;
        }
    }
    std::string& wait = response.status.waiting_for;
    if (const std::size_t at = wait.find(support::awaits_data); at != std::string::npos)
        wait = wait.substr(0, at) + support::awaits_data + hidden_text;
}

void hide_application_texts(standby::Switchovers& history) {
    for (standby::Switchover& entry : history) {
        if (entry.cause == standby::Cause::unhealthy) hide_unless_built_in(entry.detail);
    }
}

}  // namespace quorate::apps::page
