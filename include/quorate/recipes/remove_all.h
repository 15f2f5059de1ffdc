// Removes a node and everything below it.
//
//   quorate::remove_all(registry, "/web", [](const quorate::RequestDone& done) { … });
//
// Descendants are removed first, in transactions of up to 1,024 nodes, so other components may see
// a large tree partly removed. Nodes that are added during the removal are also removed.
#pragma once

#include <string>

#include "quorate/registry.h"

namespace [[gnu::visibility("default")]] quorate {

/// Starts removing the subtree at `path`, and returns without blocking. `done` is called once: with
/// success, with no_node if the node did not exist, or with the error that prevented a complete
/// removal. The function never removes the root "/". Use it only on the component's thread.
void remove_all(Registry& registry, std::string path, Completion done = {});

}  // namespace quorate
