// standby: one of two controllers drives an output every 10 ms, and the other takes over if the
// first crashes or hangs. Shows component_timeout, priority, on_lease(), and a set point in the
// registry.
//
// To try it, run these in three terminals. The third member drives nothing: it stores a copy of the
// set point and acts as the tiebreaker.
//   build/release/bin/examples/standby anna
//   build/release/bin/examples/standby bert
//   build/release/bin/examples/standby third
// Then kill the active controller, or make its loop hang:
//   pkill -USR1 -f 'standby anna'
// Members discover each other through the beacon, or through seeds given as further arguments:
//   standby bert tcp://127.0.0.1:40123
//
// docs/tutorials/standby.md compares this setup with using a lock or a witness.
#include <quorate/quorate.h>
#include <quorate/recipes/update.h>

#include <csignal>
#include <iostream>
#include <thread>

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {

volatile std::sig_atomic_t stopping = 0;
volatile std::sig_atomic_t hanging = 0;

/// Simulates a device. A real device rejects a token lower than the highest that it has seen.
struct Output {
    std::string last;
    void drive(const std::string& set_point, quorate::FencingToken token) {
        const std::string now =
            set_point + ", token " + std::to_string(token.epoch) + '.' + std::to_string(token.term);
        if (now != last) std::cout << "driving at " << now << '\n';
        last = now;
    }
};

std::string raised(const std::string& set_point) {
    return std::to_string(std::strtoul(set_point.c_str(), nullptr, 10) + 1);
}

}  // namespace

int main(int argc, char** argv) {
    if (argc < 2 || argv[1][0] == '-') {
        std::cerr << "usage: standby {NAME | third} [SEED...]\n";
        return 64;
    }
    std::cout << std::unitbuf;  // flush every write, even to a pipe
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });
    std::signal(SIGUSR1, [](int) { hanging = hanging == 0 ? 1 : 0; });

    quorate::CoordinatorOptions options{.component = argv[1], .seeds = {argv + 2, argv + argc}};
    if (argc > 2) options.beacon.clear();
    const bool controls = options.component != "third";
    options.priority = controls ? 1 : 0;  // if elected, "third" transfers leadership at once
    options.component_timeout = 100ms;    // expires after ten cycles without dispatch()
    quorate::Coordinator coordinator{options};
    quorate::Group& plant = coordinator.join_group("standby", "A", {.size = 3});
    std::cout << options.component << " listens at " << plant.status().endpoint << '\n';
    plant.on_lease([&](const quorate::LeaseChanged& lease) {
        if (controls) std::cout << (lease.held ? "in charge\n" : "standing by\n");
    });

    Output output;
    for (std::uint64_t cycle = 0; stopping == 0; ++cycle) {
        const auto next = Clock::now() + 10ms;
        while (Clock::now() < next) coordinator.dispatch(next - Clock::now());
        while (hanging != 0 && stopping == 0) std::this_thread::sleep_for(10ms);

        // Check the lease before every output, because the last on_lease() event may be stale. Read
        // the set point only after that check.
        const auto token = plant.fencing_token();
        if (!controls || !token) continue;
        const quorate::Node set_point = plant.registry().find("/setpoint");
        output.drive(set_point ? std::string(set_point.data()) : "0", *token);
        if (cycle % 100 == 0) quorate::update(plant.registry(), "/setpoint", raised);
    }
}
