// chat: a serverless chat in a leaderless group. A typed line is sent to all participants.
//   /ask NAME TEXT   sends a request to one participant, whose program replies automatically
//   /news TEXT       publishes to the participants that were started with the argument "news"
//   /who             lists the participants
//
// To try it, run these in two terminals, or on two machines on the same network:
//   build/release/bin/examples/chat anna
//   build/release/bin/examples/chat bert news
//
// Any further arguments are seeds: endpoints that other members print at startup. Without seeds,
// the members discover each other through the beacon.
#include <poll.h>
#include <quorate/quorate.h>
#include <quorate/recipes/adverts.h>
#include <unistd.h>

#include <csignal>
#include <iostream>

using namespace std::chrono_literals;

namespace {
volatile std::sig_atomic_t stopping = 0;

std::string name_of(const quorate::Group& group, quorate::MemberId id) {
    for (const quorate::Advert& each : quorate::discover_group(group, "chat")) {
        if (each.from == id) return each.name.substr(5);
    }
    return "somebody";
}

void listen(quorate::Group& group, const std::string& name) {
    group.on_started(
        [&](const auto& e) { std::cout << name << " listens at " << e.endpoint << '\n'; });
    group.on_member_changed([](const auto& e) { std::cout << e.name << " is here\n"; });
    group.on_member_left([](const auto& e) { std::cout << e.name << " is gone\n"; });
    group.on_message([&](const quorate::Message& said) {
        std::cout << name_of(group, said.from) << ": " << said.data.view() << '\n';
    });
    group.on_news([&](const quorate::News& news) {
        std::cout << "news from " << name_of(group, news.from) << ": " << news.data.view() << '\n';
    });
    group.on_question([&, name](const quorate::Question& asked) {
        group.answer(asked.question, name + " received a question of " +
                                         std::to_string(asked.data.size()) + " bytes");
    });
}

void take(quorate::Group& group, const std::string& line) {
    const std::size_t end = std::min(line.find(' '), line.size());
    const std::string word = line.substr(0, end);
    const std::string rest = line.substr(std::min(end + 1, line.size()));
    if (word == "/who") {
        for (const auto& each : quorate::discover_group(group, "chat"))
            std::cout << each.name.substr(5) << '\n';
    } else if (word == "/news") {
        group.publish("news", rest);
    } else if (word == "/ask") {
        const std::size_t name_end = std::min(rest.find(' '), rest.size());
        const auto found = quorate::discover(group, "chat/" + rest.substr(0, name_end));
        if (!found) return void(std::cout << "no participant has that name\n");
        group.ask(found->from, rest.substr(name_end), 2s, [](const quorate::RequestDone& done) {
            std::cout << (done.ok() ? done.data.str() : done.error->message) << '\n';
        });
    } else {
        group.send(line);
    }
}
}  // namespace

int main(int argc, char** argv) {
    std::vector<std::string> seeds(argv + 1, argv + argc);
    if (seeds.empty() || seeds[0].starts_with('-')) {
        std::cerr << "usage: chat NAME [news] [SEED...]\n";
        return 64;
    }
    std::cout << std::unitbuf;  // flush every write, even to a pipe
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });

    const std::string name = seeds[0];
    seeds.erase(seeds.begin());
    const bool wants_news = !seeds.empty() && seeds[0] == "news";
    if (wants_news) seeds.erase(seeds.begin());
    quorate::CoordinatorOptions options{.component = name, .seeds = seeds};
    if (!options.seeds.empty()) options.beacon.clear();
    quorate::Coordinator coordinator{options};
    quorate::Group& group =
        coordinator.join_group("chat", "A", {.kind = quorate::Kind::membership});
    listen(group, name);
    quorate::advertise(group, "chat/" + name, "here");
    if (wants_news) group.subscribe("news");

    std::string typed;
    pollfd waits[] = {{coordinator.descriptor(), POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}};
    while (stopping == 0) {
        if (poll(waits, 2, -1) < 0) continue;  // interrupted by a signal
        coordinator.dispatch();
        if (waits[1].revents == 0) continue;
        char bytes[4096];
        const ssize_t size = read(STDIN_FILENO, bytes, sizeof bytes);
        if (size <= 0) stopping = 1;  // end of input
        typed.append(bytes, static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
        for (std::size_t end; (end = typed.find('\n')) != typed.npos; typed.erase(0, end + 1)) {
            take(group, typed.substr(0, end));
        }
    }
    std::cout << "leaving\n";
}
