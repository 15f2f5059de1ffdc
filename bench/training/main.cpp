// The workload from which `script/packages --optimized` takes its profile. Three of these processes
// form a group, and commit each kind of request at several loads, from the leader and the
// followers.
//
//   quorate_training GROUP NAME [DATA_DIR]
#include <quorate/quorate.h>
#include <quorate/state_machine.h>

#include <array>
#include <chrono>
#include <iostream>
#include <string>

namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

class Counter : public quorate::StateMachine {
public:
    std::string apply(std::string_view, const quorate::CommandInfo&) override {
        ++count_;
        return {};
    }
    std::string snapshot() const override { return std::to_string(count_); }
    void restore(std::string_view snapshot) override {
        count_ = std::stoull(std::string(snapshot));
    }

private:
    unsigned long long count_ = 0;
};

/// The workload of one interval of `length`. All members derive it from their host's clock.
struct Phase {
    static constexpr auto length = 100ms;
    static constexpr int count = 36;

    static Phase now() {
        const auto number = static_cast<std::size_t>(Clock::now().time_since_epoch() / length);
        return {number % 3, std::array{1, 16, 64, 1000}[number / 3 % 4], number / 12 % 3 != 0};
    }

    std::size_t kind = 0;
    int outstanding = 0;
    bool at_leader = false;
};

}  // namespace

int main(int argc, char** argv) {
    if (argc < 3) {
        std::cerr << "usage: quorate_training GROUP NAME [DATA_DIR]\n";
        return 64;
    }
    quorate::Coordinator coordinator{{.component = argv[2]}};
    quorate::MemberOptions options;
    if (argc > 3) options.data_dir = argv[3];
    quorate::Group& group =
        coordinator.join_group("training", argv[1], {.size = 3, .durable = argc > 3}, options);
    Counter counter;
    quorate::Replicated replica(group, "counter", counter);
    (void)group.registry().create("/value");

    const std::string data(256, '.');
    int outstanding = 0;
    long committed = 0;
    const auto request_more = [&] {
        const Phase phase = Phase::now();
        while (outstanding < phase.outstanding && group.am_leader() == phase.at_leader) {
            const quorate::Request request = phase.kind == 0 ? group.send_ordered(data)
                                             : phase.kind == 1
                                                 ? replica.submit(data)
                                                 : group.registry().set("/value", data);
            if (!request) return;
            ++outstanding;
        }
    };
    group.on_message([](const quorate::Message&) {});
    for (const auto start = Clock::now() + 2s; Clock::now() < start;) coordinator.dispatch(10ms);
    group.on_request_done([&](const quorate::RequestDone& done) {
        --outstanding;
        committed += done.error ? 0 : 1;
        request_more();
    });
    for (const auto end = Clock::now() + 2 * Phase::count * Phase::length; Clock::now() < end;) {
        request_more();
        coordinator.dispatch(10ms);
    }
    if (committed > 0) return 0;
    std::cerr << "quorate_training: the group committed nothing, so the profile would be useless\n";
    return 1;
}
