#include "apps/common/path_output.h"

#include <cmath>
#include <iomanip>
#include <sstream>

#include "support/milliseconds.h"

namespace quorate::apps {

nlohmann::ordered_json describe_path(const PathStatus& path) {
    nlohmann::ordered_json json{{"id", path.id.hex()},       {"name", path.name},
                                {"endpoint", path.endpoint}, {"state", to_string(path.state)},
                                {"round_trip_us", nullptr},  {"loss", nullptr}};
    if (path.state == PathState::up) {
        json["round_trip_us"] = path.round_trip / std::chrono::microseconds(1);
        json["loss"] = std::round(path.loss * 1000) / 1000;
    }
    return json;
}

std::string readable_path(const PathStatus& path) {
    std::ostringstream text;
    text << path.name << " at " << path.endpoint << ": " << to_string(path.state);
    if (path.state == PathState::tcp_only) {
        text << " (UDP is blocked, or a UDP port is taken)";
    } else if (path.state == PathState::up) {
        text << ", round trip " << support::in_ms(path.round_trip, 2) << ", loss " << std::fixed
             << std::setprecision(1) << 100 * path.loss << '%';
    }
    return text.str();
}

}  // namespace quorate::apps
