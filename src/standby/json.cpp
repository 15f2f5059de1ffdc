#include "standby/json.h"

namespace quorate::standby {

namespace {

Json string_or_null(const std::string& text) {
    return text.empty() ? Json() : Json(text);
}

}  // namespace

Json parse_object(std::string_view text) {
    // Copying a value is recursive, so deep nesting could overflow the stack.
    constexpr int deepest = 4;
    const auto is_shallow = [](int depth, Json::parse_event_t, Json&) { return depth <= deepest; };
    const Json parsed = Json::parse(text, is_shallow, false);
    return parsed.is_object() ? parsed : Json::object();
}

std::string serialize(const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

void add_program(Json& member, const ProgramStatus& program) {
    member["program"] = to_string(program.state);
    member["restarts"] = program.restarts;
    member["last_exit"] = string_or_null(program.last_exit);
    member["program_reason"] = string_or_null(program.reason);
    if (program.fence == FenceStatus{}) return;
    member["fence"] = {{"attempts", program.fence.attempts},
                       {"failures", program.fence.failures},
                       {"problem", string_or_null(program.fence.problem)}};
}

Json describe(const Switchover& entry) {
    Json json = {{"time_ms", entry.time_ms},
                 {"from", string_or_null(entry.from)},
                 {"to", entry.to},
                 {"cause", to_string(entry.cause)},
                 {"detail", string_or_null(entry.detail)},
                 {"epoch", entry.token.epoch},
                 {"term", entry.token.term},
                 {"count", entry.count}};
    if (!entry.key.empty()) json["key"] = entry.key;
    return json;
}

}  // namespace quorate::standby
