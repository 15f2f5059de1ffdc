// quorate registry: reads and changes a group's registry through a running member, or copies nodes
// between ZooKeeper ensembles.
#include "apps/query/query_runner.h"
#include "apps/registry/registry_tool.h"

namespace quorate::apps {

int registry_command(const Arguments& arguments) {
    return inspect("registry", registry_manual, arguments, use_registry);
}

}  // namespace quorate::apps
