// Resolves symbolic links to nodes and to properties, in the format of the Python library zc.zk.
// With links, a service is described in one place, and its users refer to that description.
//
//   /web            {"threads": 4, "main ->": "/databases/web"}
//   /shop           {"threads =>": "/web", "colour =>": "../style accent"}
//
//   quorate::resolve(registry, "/web/main/providers");      // "/databases/web/providers"
//   quorate::properties_of(registry, "/shop")["threads"];   // "4"
//
// A node's properties are the fields of the JSON object in its data. A property `NAME ->` defines a
// virtual child NAME, and its value is the path of the target node. A property `NAME =>` defines a
// virtual property NAME, and its value is the path of the node that has the real property. If the
// real property has a different name, that name follows the path after a space. A path may be
// relative to the node that holds the link, and may contain . and .. as in a file system.
#pragma once

#include <map>
#include <string>

#include "quorate/recipes/servers.h"

namespace [[gnu::visibility("default")]] quorate {

/// Follows the links in `path` and returns the path of the target node, or an empty string if there
/// is no such node. Does not block. Use it only on the component's thread.
std::string resolve(const Registry& registry, const std::string& path);

/// Returns the properties of the node that `path` resolves to, like properties_of(Node), but with
/// property links replaced by their values. A dangling or circular link is returned unchanged.
/// Registry::watch() does not follow links, so a watch on this node does not report changes to a
/// linked node.
std::map<std::string, std::string> properties_of(const Registry& registry,
                                                 const std::string& path);

}  // namespace quorate
