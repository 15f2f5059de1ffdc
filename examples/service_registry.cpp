// service_registry: service discovery. Each server registers its address as an ephemeral node in
// the group's replicated registry, and prints the list of servers whenever the list changes. If you
// kill a server, its node disappears within milliseconds.
//
// To try it, run these in three terminals:
//   build/release/bin/examples/service_registry anna 10.0.0.1:8080
//   build/release/bin/examples/service_registry bert 10.0.0.2:8080
//   build/release/bin/examples/service_registry carl 10.0.0.3:8080
// and in a fourth:
//   pkill -9 -f 'service_registry anna'
//
// Any further arguments are seeds: endpoints that other members print at startup. Without seeds,
// the members discover each other through the beacon.
#include <quorate/quorate.h>
#include <quorate/recipes/servers.h>

#include <csignal>
#include <iostream>

using namespace std::chrono_literals;

namespace {
volatile std::sig_atomic_t stopping = 0;

void show(const quorate::Change& now) {
    std::cout << "servers:";
    for (const quorate::Node& server : now.node.children()) {
        std::cout << ' ' << server.name() << " (" << quorate::properties_of(server)["name"] << ')';
    }
    std::cout << '\n';
    for (const auto& name : now.joined) std::cout << name << " came\n";
    for (const auto& name : now.left) std::cout << name << " went\n";
}
}  // namespace

int main(int argc, char** argv) {
    const std::vector<std::string> arguments(argv + 1, argv + argc);
    if (arguments.size() < 2 || arguments[0].starts_with('-')) {
        std::cerr << "usage: service_registry NAME ADDRESS [SEED...]\n";
        return 64;
    }
    std::cout << std::unitbuf;  // flush every write, even to a pipe
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });

    const std::string& name = arguments[0];
    quorate::CoordinatorOptions options{.component = name,
                                        .seeds = {arguments.begin() + 2, arguments.end()}};
    if (!options.seeds.empty()) options.beacon.clear();
    quorate::Coordinator coordinator{options};
    quorate::Group& group = coordinator.join_group("service_registry", "A", {.size = 3});
    group.on_started([&](const quorate::Started& started) {
        std::cout << name << " listens at " << started.endpoint << '\n';
    });

    quorate::Registry& registry = group.registry();
    const quorate::Presence me =
        quorate::register_server(registry, "/web/providers", arguments[1], {{"name", name}});
    const quorate::View servers = registry.watch("/web/providers", show);
    while (stopping == 0) coordinator.dispatch(100ms);
    std::cout << "leaving\n";
}
