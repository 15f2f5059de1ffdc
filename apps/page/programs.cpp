#include "apps/page/programs.h"

#include <algorithm>

#include "apps/page/text.h"

namespace quorate::apps::page {

using standby::ProgramState;

Json describe_standby(const std::optional<standby::Assessment>& assessment) {
    Json json{{"redundancy", "unknown"},
              {"problem", nullptr},
              {"active", nullptr},
              {"ready", Json::array()}};
    if (!assessment) return json;
    json["redundancy"] = to_string(assessment->redundancy);
    if (!assessment->problem.empty()) json["problem"] = assessment->problem;
    if (!assessment->active.empty()) json["active"] = as_text(assessment->active);
    for (const std::string& name : assessment->ready) json["ready"].push_back(as_text(name));
    return json;
}

void add_program_of(const MemberInfo& member, const GroupStatus& group, Json& described) {
    std::optional<standby::ProgramStatus> program = standby::program_of(member, group);
    if (!program) return;
    if (std::ranges::count(group.members, member.id, &MemberInfo::id) == 0 &&
        program->state != ProgramState::maintenance) {
        program->state = ProgramState::failed;
        program->reason = "the member is no longer in the group";
    }
    program->reason = as_text(program->reason);
    program->last_exit = as_text(program->last_exit);
    program->fence.problem = as_text(program->fence.problem);
    standby::add_program(described, *program);
}

Json describe_switchovers(const standby::Switchovers& history) {
    Json all = Json::array();
    for (standby::Switchover entry : history) {
        for (std::string* text : {&entry.from, &entry.to, &entry.detail, &entry.key})
            *text = as_text(*text);
        all.insert(all.begin(), standby::describe(entry));
    }
    return all;
}

}  // namespace quorate::apps::page
