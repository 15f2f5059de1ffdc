// The JSON encoding that the standby formats share. It is a separate header so that the library's
// worker does not compile nlohmann/json.
#pragma once

#include <nlohmann/json.hpp>

#include "standby/switchovers.h"

namespace quorate::standby {

using Json = nlohmann::ordered_json;

/// Returns the field `name` of `object`, or `otherwise` if it is missing or has another type. Any
/// member or client can write a property or a node, so the decoders must accept any JSON.
template <class Value>
Value field_or(const Json& object, const char* name, Value otherwise) {
    try {
        return object.value(name, otherwise);
    } catch (const Json::exception&) {
        return otherwise;
    }
}
/// Parses `text`. Returns an empty object if it is not a JSON object, or is nested too deeply.
Json parse_object(std::string_view text);
/// Serializes `json`, replacing invalid UTF-8.
std::string serialize(const Json& json);

/// Adds the fields `program`, `restarts`, `last_exit` and `program_reason` to a member's JSON
/// object. The last two are null if they are empty. Adds `fence` if that has anything to report.
void add_program(Json& member, const ProgramStatus& program);
/// Returns an object with the fields `time_ms`, `from`, `to`, `cause`, `detail`, `epoch`, `term`
/// and `count`. `from` and `detail` are null if they are empty. Adds `key` unless it is empty.
Json describe(const Switchover& entry);

}  // namespace quorate::standby
