// Queries a member's peers for `quorate status`, because no member can see a network fault between
// two other members.
#pragma once

#include <string>

#include "apps/common/screen.h"
#include "quorate/inspector.h"

namespace quorate::apps {

/// Returns a line for each faulty path of the peers of `member`, and one that counts the peers
/// whose paths are unknown. Queries up to 16 peers in parallel, and waits 0.5 s at most for them.
std::string readable_peer_paths(const InspectedStatus& member, InspectorOptions options,
                                const Screen& screen);

}  // namespace quorate::apps
