// pump: a redundant level controller (pump.h), with a tie-breaker or as a pair. Shows set_ready(),
// Mirror, submit_as_leader() and continue_alone(). README.md explains how to try it.
#include "pump.h"

#include <csignal>
#include <fstream>
#include <iostream>

namespace {
volatile std::sig_atomic_t stopping = 0, other_is_off = 0;

/// Reads the level and the number of batches from a file, and prints the outputs.
struct FileIo : pump::Io {
    std::string path;
    unsigned cycles = 0;
    std::optional<pump::Reading> read() override {
        pump::Reading reading;
        if (std::ifstream(path) >> reading.level >> reading.batches) return reading;
        return std::nullopt;
    }
    void drive(double speed, quorate::FencingToken) override {
        if (cycles++ % 25 == 0) std::cout << "speed " << speed << '\n';
    }
    bool deliver(std::uint64_t number, const std::string& record) override {
        return (std::cout << "record " << number << ": " << record << '\n').good();
    }
};
}  // namespace

int main(int argc, char** argv) {
    const bool pair = argc > 1 && std::string_view(argv[1]) == "--pair";
    const std::vector<std::string> words(argv + (pair ? 2 : 1), argv + argc);
    if (words.size() < 3) {
        std::cerr << "usage: pump [--pair] {NAME | third} DATA_DIR DEVICE_FILE [SEED...]\n";
        return 64;
    }
    std::cout << std::unitbuf;  // flush every write, even to a pipe
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });
    std::signal(SIGUSR1, [](int) { other_is_off = 1; });  // stands for an operator's key switch

    quorate::CoordinatorOptions options{.component = words[0], .data_dir = words[1]};
    options.seeds = {words.begin() + 3, words.end()};
    if (!options.seeds.empty()) options.beacon.clear();
    quorate::Coordinator coordinator{options};
    const auto group = pump::join(coordinator, options, pair);
    if (!group) {
        std::cerr << group.error().message << '\n';
        return 1;
    }
    std::cout << words[0] << " listens at " << group->status().endpoint << '\n';
    int status = 0;
    group->on_refused([&status](const auto& refused) {
        std::cerr << refused.reason << '\n';
        stopping = status = 1;
    });
    FileIo io;
    io.path = words[2];
    std::optional<pump::Controller> controller;
    if (words[0] != "third") controller.emplace(*group, io);
    while (stopping == 0) {
        using Clock = std::chrono::steady_clock;
        const auto next = Clock::now() + pump::period;
        while (Clock::now() < next) coordinator.dispatch(next - Clock::now());
        if (controller) controller->cycle();
        if (other_is_off == 0) continue;
        other_is_off = 0;
        group->continue_alone([](const quorate::RequestDone& done) {
            std::cout << (done.ok() ? "continuing alone" : done.error->message) << '\n';
        });
    }
    return status;
}
