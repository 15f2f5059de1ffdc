// Checks that a component can find and link the separate library for ZooKeeper ensembles.
#include <quorate/ensemble.h>

int main() {
    const auto refused = quorate::open_registry("zookeeper:/nowhere");
    return refused.ok() ? 1 : 0;
}
