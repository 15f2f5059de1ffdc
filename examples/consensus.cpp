// consensus: each member has a file, and votes yes when it holds the same as the leader's. The
// leader asks every second; only if all say yes, the files are taken for equal. Shows
// request_vote() with Voting::consensus, send_vote(), and that a vote is decided also when a member
// dies in the middle of it: who is gone without a vote can't have said yes. The component itself
// is in consensus.h.
//
// To try it, in three terminals:
//   echo 'set point 0.8' | tee /tmp/anna.txt /tmp/bert.txt /tmp/carl.txt
//   build/release/bin/examples/consensus anna /tmp/anna.txt
//   build/release/bin/examples/consensus bert /tmp/bert.txt
//   build/release/bin/examples/consensus carl /tmp/carl.txt
// Change a file, and see the decisions change; change it back; kill -9 one of the three.
// The beacon brings them together, or seeds do: consensus bert bert.txt tcp://127.0.0.1:40123
#include "consensus.h"

#include <chrono>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <iterator>

using namespace std::chrono_literals;

namespace {

volatile std::sig_atomic_t stopping = 0;

/// Nothing if there is no such file.
std::optional<std::string> content_of(const std::string& path) {
    std::ifstream file(path, std::ios::binary);
    if (!file) return std::nullopt;
    return std::string(std::istreambuf_iterator<char>(file), {});
}

}  // namespace

int main(int argc, char** argv) {
    const std::vector<std::string> arguments(argv + 1, argv + argc);
    if (arguments.size() < 2 || arguments[0].starts_with('-')) {
        std::cerr << "usage: consensus NAME FILE [SEED...]\n";
        return 64;
    }
    std::cout << std::unitbuf;  // each line at once, also into a pipe
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });

    quorate::CoordinatorOptions options{.component = arguments[0],
                                        .seeds = {arguments.begin() + 2, arguments.end()}};
    if (!options.seeds.empty()) options.beacon.clear();
    quorate::Coordinator coordinator{options};
    auto joined = coordinator.join_group("consensus", "A", {.size = 3});
    if (!joined) {
        std::cerr << joined.error().message << '\n';
        return EXIT_FAILURE;
    }
    std::cout << arguments[0] << " listens at " << joined->status().endpoint << '\n';
    joined->on_refused([](const quorate::Refused& refused) {
        std::cerr << refused.reason << '\n';
        stopping = 1;
    });
    consensus::FileComparison comparison(
        coordinator, *joined, [&] { return content_of(arguments[1]); }, std::cout);
    while (stopping == 0) {
        coordinator.dispatch(50ms);
        comparison.poll();
    }
    std::cout << "leaving\n";  // which the coordinator does at its end
}
