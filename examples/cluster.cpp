// cluster: a master and a changing set of workers, with no server and no group size fixed in
// advance. The master prints which workers joined and left, and sends each current worker a
// numbered piece of work every 500 ms.
//
// To try it, run these in three terminals:
//   build/release/bin/examples/cluster master
//   build/release/bin/examples/cluster worker-1
//   build/release/bin/examples/cluster worker-2
// Then kill a worker, or start another one.
//
// Any further arguments are seeds: endpoints that other members print at startup. Without seeds,
// the members discover each other through the beacon.
#include <quorate/quorate.h>
#include <quorate/recipes/adverts.h>

#include <chrono>
#include <csignal>
#include <iostream>
#include <set>

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {
volatile std::sig_atomic_t stopping = 0;

/// Tracks the workers and sends them work.
class Master {
public:
    explicit Master(quorate::Group& group) : group_(group) {}

    /// Compares the advertised workers with the previous set and prints the differences. Called
    /// whenever a member's properties change or a member leaves.
    void look() {
        std::set<std::string> now;
        for (const quorate::Advert& each : quorate::discover_group(group_, "work"))
            now.insert(each.name.substr(5));
        for (const std::string& name : now) {
            if (!workers_.contains(name)) std::cout << name << " joined\n";
        }
        for (const std::string& name : workers_) {
            if (!now.contains(name)) std::cout << name << " left\n";
        }
        workers_ = std::move(now);
    }
    void hand_out() {
        for (const quorate::Advert& each : quorate::discover_group(group_, "work")) {
            group_.ask(each.from, std::to_string(++piece_), 2s,
                       [name = each.name.substr(5)](const quorate::RequestDone& done) {
                           if (done.ok()) std::cout << name << " made " << done.data.view() << '\n';
                       });
        }
    }

private:
    quorate::Group& group_;
    std::set<std::string> workers_;
    int piece_ = 0;
};
}  // namespace

int main(int argc, char** argv) {
    const std::vector<std::string> arguments(argv + 1, argv + argc);
    if (arguments.empty() || arguments[0].starts_with('-')) {
        std::cerr << "usage: cluster master|NAME [SEED...]\n";
        return 64;
    }
    std::cout << std::unitbuf;  // flush every write, even to a pipe
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });

    const std::string& name = arguments[0];
    quorate::CoordinatorOptions options{.component = name,
                                        .seeds = {arguments.begin() + 1, arguments.end()}};
    if (!options.seeds.empty()) options.beacon.clear();
    quorate::Coordinator coordinator{options};
    quorate::Group& group =
        coordinator.join_group("cluster", "A", {.kind = quorate::Kind::membership});
    group.on_started(
        [&](const auto& e) { std::cout << name << " listens at " << e.endpoint << '\n'; });

    const bool leads = name == "master";
    Master master(group);
    if (leads) {
        group.on_member_changed([&](const auto&) { master.look(); });
        group.on_member_left([&](const auto&) { master.look(); });
    } else {
        quorate::advertise(group, "work/" + name, "ready");
        group.on_question([&](const quorate::Question& piece) {
            group.answer(piece.question, "piece " + piece.data.str());
        });
    }
    for (auto next = Clock::now(); stopping == 0;) {
        coordinator.dispatch(50ms);
        if (!leads || Clock::now() < next) continue;
        next = Clock::now() + 500ms;
        master.hand_out();
    }
    std::cout << "leaving\n";
}
