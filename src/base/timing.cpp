// The timing profiles.
#include "quorate/spec.h"

namespace quorate {

using namespace std::chrono_literals;

Timing Timing::rt() {
    return {.heartbeat = 5ms, .election_min = 15ms, .election_max = 30ms, .peer_timeout = 100ms};
}
Timing Timing::lan() {
    return {};
}
Timing Timing::wan() {
    return {.heartbeat = 250ms, .election_min = 1s, .election_max = 2s, .peer_timeout = 5s};
}
Timing Timing::riaps() {
    return {.heartbeat = 1s, .election_min = 1500ms, .election_max = 2s, .peer_timeout = 3s};
}

std::optional<Timing> find_timing(std::string_view profile) {
    if (profile == "rt") return Timing::rt();
    if (profile == "lan") return Timing::lan();
    if (profile == "wan") return Timing::wan();
    if (profile == "riaps") return Timing::riaps();
    return std::nullopt;
}

}  // namespace quorate
