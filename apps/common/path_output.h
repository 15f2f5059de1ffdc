// Formats the network paths between members for `quorate status` and `quorate page`.
#pragma once

#include <string>

#include <nlohmann/json.hpp>

#include "quorate/path_status.h"

namespace quorate::apps {

nlohmann::ordered_json describe_path(const PathStatus& path);
/// Returns the peer, its endpoint and the path's condition, without a newline.
std::string readable_path(const PathStatus& path);

}  // namespace quorate::apps
