// lock: three members share one crane through a distributed lock. Each member acquires the lock,
// holds it for 300 ms, releases it and queues again. If you kill or suspend the holder, the next
// member gets the lock only once held() can no longer return true at the former holder.
//
// To try it, run these in three terminals:
//   build/release/bin/examples/lock anna
//   build/release/bin/examples/lock bert
//   build/release/bin/examples/lock carl
//
// Any further arguments are seeds: endpoints that other members print at startup. Without seeds,
// the members discover each other through the beacon.
#include <quorate/quorate.h>

#include <chrono>
#include <csignal>
#include <iostream>

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {
volatile std::sig_atomic_t stopping = 0;
}

int main(int argc, char** argv) {
    const std::vector<std::string> arguments(argv + 1, argv + argc);
    if (arguments.empty() || arguments[0].starts_with('-')) {
        std::cerr << "usage: lock NAME [SEED...]\n";
        return 64;
    }
    std::cout << std::unitbuf;  // flush every write, even to a pipe
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });

    const std::string& name = arguments[0];
    quorate::CoordinatorOptions options{.component = name,
                                        .seeds = {arguments.begin() + 1, arguments.end()}};
    if (!options.seeds.empty()) options.beacon.clear();
    quorate::Coordinator coordinator{options};
    quorate::Group& group = coordinator.join_group("lock", "A", {.size = 3});
    group.on_started([&](const quorate::Started& started) {
        std::cout << name << " listens at " << started.endpoint << '\n';
    });

    quorate::Lock crane(group.registry(), "/crane", {.name = name});
    auto done_at = Clock::time_point::max();
    crane.on_granted([&](std::uint64_t token) {
        std::cout << name << " has the crane, token " << token << '\n';
        done_at = Clock::now() + 300ms;
    });
    crane.on_lost([&] {
        std::cout << name << " has lost the crane\n";
        done_at = Clock::time_point::max();
    });
    crane.acquire();
    while (stopping == 0) {
        coordinator.dispatch(20ms);
        // A real controller checks held() before each move and sends the fencing token with it.
        if (Clock::now() < done_at) continue;
        done_at = Clock::time_point::max();
        std::cout << name << " gives it back\n";
        crane.release();
        crane.acquire();
    }
    std::cout << "leaving\n";
}
