// Strict parsing of JSON that users write. Each error message names the cause. Performs no I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "apps/common/event_output.h"

namespace quorate::apps {

/// Parses one JSON value. Returns bad_argument for invalid UTF-8, a NUL byte, a syntax error or a
/// duplicate key.
Result<Json> parse_strict_json(std::string_view text);

/// Returns bad_argument unless `value` is an object whose keys are all in `known`.
Result<> check_json_keys(const Json& value, const std::vector<std::string>& known);

/// Returns the string under `key`, or bad_argument if it is missing or has another type.
Result<std::string> json_string_at(const Json& object, const std::string& key);

/// Returns the bytes under `key`, whose value must be a string or {"base64": "…"}. Returns
/// bad_argument if the key is missing or its value is invalid.
Result<std::string> json_bytes_at(const Json& object, const std::string& key);

}  // namespace quorate::apps
