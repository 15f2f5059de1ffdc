// microgrid: relays of a grid with a tie breaker in its middle. Closed, all are in one group,
// grid.all. Once a timed action has opened it, each leaves and joins the group of its side,
// grid.left or grid.right. If the sides' leaders agree in grid.leaders, all come back.
//
// Try it in six terminals, with l1, l2 and lbox on the left, and r1, r2 and rbox on the right:
//   build/release/bin/examples/microgrid l1 left
// Type `open tie` into a relay, then `close tie`; after `hold` it votes no until `release`.
#include "microgrid.h"

#include <poll.h>

#include <csignal>
#include <cstdlib>
#include <iostream>
#include <mutex>

namespace {
volatile std::sig_atomic_t stopping = 0;

/// Prints what real equipment would do. A real relay reads the breaker's auxiliary contact. Here
/// the processes exchange the number of switching operations instead, through a leaderless group.
class PrintedEquipment : public microgrid::Equipment {
public:
    bool is_tie_closed() const override { return operations() % 2 == 0; }
    void switch_tie(bool closed, const quorate::ActionDue& due) override {
        const unsigned long before = operations();
        if ((before % 2 == 0) == closed) return;
        display("switching: " + due.topic);
        raise_operations(before + 1);
    }
    void synchronize(std::uint64_t token) override {
        const unsigned long next = operations() + 1;
        if (std::exchange(synchronizing_for_, next) != next)
            display("synchronizing, token " + std::to_string(token));
    }
    void ride_through(const quorate::ActionDue&) override { display("riding through"); }
    void set_share(const quorate::Message& set_point) override {
        if (share_ == set_point.data.view()) return;
        share_ = set_point.data.str();
        display("supplying " + share_ + "% of the load");
    }
    void display(const std::string& line) override {
        const std::lock_guard lock(mutex_);
        std::cout << line << '\n';
    }

    unsigned long operations() const {
        const std::lock_guard lock(mutex_);
        return operations_;
    }
    void raise_operations(unsigned long count) {
        const std::lock_guard lock(mutex_);
        operations_ = std::max(operations_, count);
    }

private:
    mutable std::mutex mutex_;
    unsigned long operations_ = 0;
    unsigned long synchronizing_for_ = 0;  ///< the number of a switching operation
    std::string share_;
};

}  // namespace

int main(int argc, char** argv) {
    const std::vector<std::string> arguments(argv + 1, argv + argc);
    if (arguments.size() < 2 || (arguments[1] != "left" && arguments[1] != "right")) {
        std::cerr << "usage: microgrid NAME left|right [BEACON]\n";
        return 64;
    }
    std::cout << std::unitbuf;                // each line at once, also into a pipe
    std::setvbuf(stdin, nullptr, _IONBF, 0);  // no line waits where poll() doesn't see it
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = 1; });

    quorate::CoordinatorOptions options{.component = arguments[0]};
    if (arguments.size() > 2) options.beacon = arguments[2];
    PrintedEquipment equipment;
    quorate::Coordinator coordinator{options};
    auto contact = coordinator.join_group("grid", "contact", {.kind = quorate::Kind::membership});
    if (!contact) {
        std::cout << contact.error().message << '\n';
        return EXIT_FAILURE;
    }
    contact->on_message([&](const quorate::Message& message) {
        equipment.raise_operations(std::strtoul(message.data.str().c_str(), nullptr, 10));
    });
    microgrid::Relay relay(coordinator, equipment,
                           {arguments[0], arguments[1], options.member(), quorate::Timing::wan()});
    auto next_poll = std::chrono::steady_clock::now();
    pollfd ready[] = {{0, POLLIN, 0}, {coordinator.descriptor(), POLLIN, 0}};
    for (std::string line; stopping == 0; coordinator.dispatch()) {
        if (const auto now = std::chrono::steady_clock::now(); now >= next_poll) {
            next_poll = now + std::chrono::milliseconds(100);
            contact->send(std::to_string(equipment.operations()));
            relay.poll();
        }
        if (relay.has_failed()) return EXIT_FAILURE;
        if (poll(ready, 2, 20) <= 0 || ready[0].revents == 0) continue;
        ready[0].fd = std::getline(std::cin, line) ? 0 : -1;  // until the end of the input
        if (ready[0].fd == 0) relay.obey(line);
    }
}
