// depot: shows Budget, propose() and submit_once() (depot.h). README.md explains how to try it.
#include "depot.h"

#include <csignal>
#include <fstream>
#include <iostream>
#include <iterator>

namespace {
volatile std::sig_atomic_t stopping = 0, proposing = 0;

/// A file stands for the charger. It holds the wanted amperes, and then each session's charge.
struct FileCharger {
    std::string path, label;
    std::vector<std::uint64_t> numbers(bool skips_first) const {
        std::ifstream file(path);
        if (std::uint64_t first = 0; skips_first) file >> first;
        return {std::istream_iterator<std::uint64_t>(file), {}};
    }
    const std::string& name() const { return label; }
    std::uint64_t wanted() const {
        const std::vector<std::uint64_t> all = numbers(false);
        return all.empty() ? 0 : all.front();
    }
    std::vector<std::uint64_t> records() const { return numbers(true); }
    static void command(std::uint64_t amperes) { std::cout << amperes << " A"; }
};
}  // namespace

int main(int argc, char** argv) {
    if (argc < 4) {
        std::cerr << "usage: depot NAME DATA_DIR DEVICE_FILE [SEED...]\n";
        return 64;
    }
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });
    std::signal(SIGUSR1, [](int) { proposing = 1; });
    quorate::Coordinator host{
        {.component = argv[1], .seeds = {argv + 4, argv + argc}, .data_dir = argv[2]}};
    FileCharger charger{argv[3], argv[1]};
    depot::Controller controller(host, charger);
    while (stopping == 0) {
        using Clock = std::chrono::steady_clock;
        const auto next = Clock::now() + std::chrono::milliseconds(100);
        while (Clock::now() < next) host.dispatch(next - Clock::now());
        if (proposing != 0 && controller.replica.propose("tariff 1")) proposing = 0;
        controller.cycle();
        for (const auto& [name, amount] : controller.ledger.accounts)
            std::cout << ", " << name << ' ' << amount;
        std::cout << '\n' << std::flush;
    }
}
