// Uses the installed test kit without a test framework.
#include <quorate/testing.h>

#include <iostream>

int main() {
    quorate::testing::Cluster cluster{{.seed = 7}};
    for (int i = 0; i < 3; ++i) (void)cluster.add().join_group("feeder", "A");
    quorate::Coordinator& first = cluster.run_until_leader();
    cluster.isolate(first);
    quorate::Coordinator& second = cluster.run_until_leader();
    std::cout << cluster.timeline();
    try {
        cluster.run_with_faults(std::chrono::seconds(1), [] { return false; });
    } catch (const quorate::testing::Failure&) {
        return &first != &second ? 0 : 1;
    }
    return 1;
}
