// Formats a group's protocol level, and the oldest release that can open its data. `Source` is
// GroupStatus, KeptData or BackupInfo.
#pragma once

#include <string>

#include "apps/common/event_output.h"

namespace quorate::apps {

/// Adds the fields `protocol_level` and `oldest_release` to `json`. Unknown values are null.
template <class Source>
void add_protocol_level(Json& json, const Source& source) {
    json["protocol_level"] = source.protocol_level == 0 ? Json() : Json(source.protocol_level);
    json["oldest_release"] = source.oldest_release.empty() ? Json() : Json(source.oldest_release);
}

/// Returns a line of text that starts with `label`, or an empty string if the level is unknown.
template <class Source>
std::string readable_protocol_level(const std::string& label, const Source& source) {
    if (source.protocol_level == 0) return "";
    return label + "level " + std::to_string(source.protocol_level) + "; the data needs " +
           (source.oldest_release.empty() ? "a later release of Quorate"
                                          : "Quorate " + source.oldest_release + " or later") +
           '\n';
}

}  // namespace quorate::apps
