// Serves an in-memory registry to ZooKeeper clients, for the tests in this folder. Prints its port,
// and exits when stdin closes.
//
//   zookeeper_memory_server [TICK_MS [NUMBER]]     NUMBER is the initial zxid
#include <poll.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

#include "tests/unit/zookeeper/memory_store.h"
#include "zookeeper/server/sockets.h"

int main(int count, char** arguments) {
    using namespace quorate;
    using Clock = std::chrono::steady_clock;
    zookeeper::Settings settings;
    if (count > 1) settings.tick = std::chrono::milliseconds(std::atoll(arguments[1]));
    settings.words = {"*"};
    settings.super_digest = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";
    zookeeper::MemoryStore store(count > 2 ? std::strtoull(arguments[2], nullptr, 0) : 0);
    store.began_ms = std::chrono::duration_cast<std::chrono::milliseconds>(
                         std::chrono::system_clock::now().time_since_epoch())
                         .count();
    zookeeper::Server server(store, settings);
    zookeeper::Sockets sockets(server, 0);
    const auto port = sockets.listen("127.0.0.1", 0);
    if (!port) {
        std::fprintf(stderr, "%s\n", port.error().message.c_str());
        return 1;
    }
    std::printf("%d\n", static_cast<int>(*port));
    std::fflush(stdout);
    Clock::time_point before = Clock::now();
    base::Nanos now{};
    while (true) {
        // Wake up even when idle, so that the store can expire sessions and nodes.
        constexpr int looks_every_ms = 50;
        pollfd ready[] = {{sockets.descriptor(), POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}};
        poll(ready, 2, store.has_work() ? 0 : looks_every_ms);
        char unused = 0;
        if (ready[1].revents != 0 && read(STDIN_FILENO, &unused, 1) <= 0) return 0;
        const Clock::time_point at = Clock::now();
        const base::Nanos passed = at - std::exchange(before, at);
        now += passed;
        store.pass(passed);
        sockets.turn(now);
    }
}
