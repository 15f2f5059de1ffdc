// configuration: settings shared by all members. Each member prints the settings whenever they
// change. Type a line such as threads=4 on standard input to change a setting for all members.
//
// To try it, run these in two terminals:
//   build/release/bin/examples/configuration anna
//   build/release/bin/examples/configuration bert
//
// Any further arguments are seeds: endpoints that other members print at startup. Without seeds,
// the members discover each other through the beacon.
#include <poll.h>
#include <quorate/quorate.h>
#include <quorate/recipes/update.h>
#include <unistd.h>

#include <csignal>
#include <iostream>
#include <map>
#include <sstream>

namespace {
volatile std::sig_atomic_t stopping = 0;

std::map<std::string, std::string> settings_in(const std::string& text) {
    std::map<std::string, std::string> settings;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        const std::size_t end = std::min(line.find('='), line.size());
        if (end > 0) settings[line.substr(0, end)] = line.substr(std::min(end + 1, line.size()));
    }
    return settings;
}

/// Returns the settings in `now` with the setting in `line` added or replaced. update() calls this
/// function again after a conflicting write, so concurrent changes are not lost.
std::string with(const std::string& now, const std::string& line) {
    std::map<std::string, std::string> settings = settings_in(now);
    for (const auto& [name, value] : settings_in(line)) settings[name] = value;
    std::string text;
    for (const auto& [name, value] : settings) text.append(name + "=" + value + "\n");
    return text;
}

void show(const quorate::Change& now) {
    std::cout << "version " << now.node.version() << ":";
    for (const auto& [name, value] : settings_in(std::string(now.node.data()))) {
        std::cout << ' ' << name << '=' << value;
    }
    std::cout << '\n';
}
}  // namespace

int main(int argc, char** argv) {
    const std::vector<std::string> arguments(argv + 1, argv + argc);
    if (arguments.empty() || arguments[0].starts_with('-')) {
        std::cerr << "usage: configuration NAME [SEED...]\n";
        return 64;
    }
    std::cout << std::unitbuf;  // flush every write, even to a pipe
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });

    quorate::CoordinatorOptions options{.component = arguments[0],
                                        .seeds = {arguments.begin() + 1, arguments.end()}};
    if (!options.seeds.empty()) options.beacon.clear();
    quorate::Coordinator coordinator{options};
    quorate::Group& group = coordinator.join_group("configuration", "A", {.size = 2});
    group.on_started([&](const quorate::Started& started) {
        std::cout << arguments[0] << " listens at " << started.endpoint << '\n';
    });
    quorate::Registry& registry = group.registry();
    registry.on_session([](quorate::Session now) { std::cout << to_string(now) << '\n'; });
    const quorate::View config = registry.watch("/config", show);
    const auto tell = [](const quorate::RequestDone& done) {
        if (done.error) std::cout << "cannot change the setting: " << done.error->message << '\n';
    };

    std::string typed;
    pollfd waits[] = {{coordinator.descriptor(), POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}};
    while (stopping == 0) {
        if (poll(waits, 2, -1) < 0) continue;  // interrupted by a signal
        coordinator.dispatch();
        if (waits[1].revents == 0) continue;
        char bytes[4096];
        const ssize_t size = read(STDIN_FILENO, bytes, sizeof bytes);
        if (size <= 0) waits[1].fd = -1;  // end of input: stop polling stdin
        typed.append(bytes, static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
        for (std::size_t end; (end = typed.find('\n')) != typed.npos; typed.erase(0, end + 1)) {
            const std::string line = typed.substr(0, end);
            quorate::update(
                registry, "/config", [line](std::string now) { return with(now, line); }, tell);
        }
    }
    std::cout << "leaving\n";
}
