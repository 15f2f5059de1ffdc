// A member for replicated_processes_test.cpp. It replicates a list of keys, to which each command
// adds a unique key, so the list shows every lost or duplicated command.
//
//   ledger_member NAME [data=DIRECTORY] [refound] [mailbox] [rare-snapshots]
//                 [slow-restore] [throw] [version] [upgraded] [SEED...]
//
// Instructions on standard input:
//   flow    submits commands continuously, and prints "ack KEY REPLY {first | retry}" for each
//   burst   submits 8 commands at once, then prints "submitted"
//   pause   stops the flow, and prints "idle" once every command has an outcome
//   dump    prints "pumps N" and "ledger KEY..." after a sync()
//   block   prints "blocked", and does not dispatch until the next line arrives
//   snapshot  prints "stored BYTES", the size of the stored snapshot
//   crash   becomes `upgraded`, submits the command that only upgraded members know, prints
//           "reply REPLY", and kills itself before its worker can report that reply to the group
#include <quorate/quorate.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <iostream>
#include <stdexcept>
#include <thread>
#include <utility>

#include "input_line.h"

namespace {

using namespace std::chrono_literals;
using quorate::ErrorCode;
using Clock = std::chrono::steady_clock;

struct Ledger : quorate::StateMachine {
    std::string keys;  ///< all keys, each preceded by a space
    std::ptrdiff_t count = 0;
    std::string pumps;
    bool is_upgraded = false;
    bool throws = false;
    std::chrono::milliseconds restore_time{};

    /// Returns the position of the added key, counted from 1.
    std::string apply(std::string_view command, const quorate::CommandInfo&) override {
        if (throws) throw std::runtime_error("unknown command");
        if (command == "pumps=11") {
            if (!is_upgraded) return "unknown";
            pumps = "11";
            return pumps;
        }
        keys += command.substr(std::string_view("add").size());
        return std::to_string(++count);
    }
    std::string snapshot() const override { return pumps + keys; }
    void restore(std::string_view snapshot) override {
        std::this_thread::sleep_for(restore_time);
        pumps = snapshot.substr(0, snapshot.find(' '));
        keys = snapshot.substr(pumps.size());
        count = std::ranges::count(keys, ' ');
        if (count > 0) std::cout << "restored\n";
    }
};

/// Submits commands, and retries each one with an unknown outcome until the outcome is final.
class Submitter {
public:
    Submitter(quorate::Replicated& replica, const std::string& name)
        : replica_(replica), prefix_(name + '.' + std::to_string(getpid()) + '.') {}

    std::size_t unfinished() const { return in_flight_ + to_retry_.size(); }
    void submit() {
        const std::string key = prefix_ + std::to_string(++submitted_);
        if (replica_.submit("add " + key, completion({key, 0}))) ++in_flight_;
    }
    void retry() {
        for (const Command& command : std::exchange(to_retry_, {})) {
            if (replica_.retry(command.first_attempt, completion(command))) {
                ++in_flight_;
            } else {
                to_retry_.push_back(command);
            }
        }
    }

private:
    struct Command {
        std::string key;
        quorate::RequestId first_attempt = 0;  ///< 0 until the first attempt has failed
    };

    quorate::Completion completion(const Command& command) {
        return [this, command](const quorate::RequestDone& done) { finish(command, done); };
    }
    void finish(const Command& command, const quorate::RequestDone& done) {
        --in_flight_;
        const bool is_retry = command.first_attempt != 0;
        if (done.ok()) {
            std::cout << "ack " << command.key << ' ' << done.data.view()
                      << (is_retry ? " retry\n" : " first\n");
            return;
        }
        const ErrorCode code = done.error->code;
        const bool was_rejected = code == ErrorCode::no_leader || code == ErrorCode::no_quorum ||
                                  code == ErrorCode::would_block;
        // A rejected retry leaves the outcome of the first attempt unknown.
        if (code == ErrorCode::unknown_outcome || (is_retry && was_rejected)) {
            to_retry_.push_back({command.key, is_retry ? command.first_attempt : done.request});
        } else if (was_rejected) {
            std::cout << "rejected " << command.key << '\n';
        } else {
            std::cout << "failed " << command.key << ' ' << to_string(code) << '\n';
        }
    }

    quorate::Replicated& replica_;
    const std::string prefix_;
    std::uint64_t submitted_ = 0;
    std::size_t in_flight_ = 0;
    std::vector<Command> to_retry_;
};

/// Submits the idempotent command "pumps=11" until it is acknowledged, then kills this process.
[[noreturn]] void submit_new_command_and_crash(quorate::Coordinator& coordinator,
                                               quorate::Replicated& replica) {
    bool is_pending = false;
    const auto on_done = [&](const quorate::RequestDone& done) {
        is_pending = false;
        if (!done.ok()) return;
        std::cout << "reply " << done.data.view() << '\n';
        std::raise(SIGKILL);
    };
    while (true) {
        if (!is_pending) is_pending = replica.submit("pumps=11", on_done).ok();
        coordinator.dispatch(5ms);
    }
}

}  // namespace

int main(int argc, char** argv) {
    if (argc < 2) return 64;
    quorate::GroupSpec spec{.size = 3, .refound_after = std::nullopt};
    // With a short log, a member that falls behind catches up from a Raft snapshot.
    quorate::MemberOptions options{.beacon = "", .kept_entries = 100};
    quorate::ReplicatedOptions replicated{.snapshot_after_bytes = 1024};
    Ledger ledger;
    for (const std::string& argument : std::vector<std::string>(argv + 2, argv + argc)) {
        if (argument.starts_with("data=")) {
            options.data_dir = argument.substr(5);
            spec = {.size = 3, .durable = true};
        } else if (argument == "refound") {
            spec.refound_after = 2s;
            options.keep_state_on_reset = false;  // so that the replica reports the loss
        } else if (argument == "mailbox") {
            options.mailbox_events = 16;
        } else if (argument == "rare-snapshots") {
            replicated = {.snapshot_interval = 1h};
        } else if (argument == "slow-restore") {
            ledger.restore_time = 1500ms;
        } else if (argument == "version") {
            replicated.version = 1;
        } else if (argument == "upgraded") {
            ledger.is_upgraded = true;
        } else if (argument == "throw") {
            ledger.throws = true;
        } else {
            options.seeds.push_back(argument);
        }
    }
    std::setvbuf(stdout, nullptr, _IOLBF, 0);
    quorate::Coordinator coordinator{{.component = argv[1]}};
    quorate::Group& group = coordinator.join_group("ledger", "A", spec, options);
    std::cout << argv[1] << " listens at " << group.status().endpoint << '\n';
    group.on_leader_elected([](const auto& e) { std::cout << "leader " << e.name << '\n'; });
    group.on_member_left([](const auto& e) { std::cout << "left " << e.name << '\n'; });
    group.on_events_lost([](const auto&) { std::cout << "events lost\n"; });
    group.on_seats([](const auto& seats) { std::cout << "voters " << seats.voters << '\n'; });

    quorate::Replicated replica{group, "ledger", ledger, replicated};
    replica.on_error([](const auto& e) { std::cout << "error " << to_string(e.code) << '\n'; });
    Submitter submitter(replica, argv[1]);

    std::string mode;
    for (std::string line; line != "quit"; line = quorate::blackbox::read_input_line(0)) {
        if (line == "block") {
            std::cout << "blocked\n";
            quorate::blackbox::read_input_line(-1);
        } else if (line == "burst") {
            for (int i = 0; i < 8; ++i) submitter.submit();
            std::cout << "submitted\n";
        } else if (line == "snapshot") {
            const auto machines = group.metrics().machines;
            std::cout << "stored " << (machines.empty() ? 0 : machines[0].snapshot_bytes) << '\n';
        } else if (line == "crash") {
            ledger.is_upgraded = true;
            submit_new_command_and_crash(coordinator, replica);
        } else if (!line.empty()) {
            mode = line;
        }
        const auto next = Clock::now() + 5ms;
        while (Clock::now() < next) coordinator.dispatch(next - Clock::now());
        submitter.retry();
        if (mode == "flow" && submitter.unfinished() < 8) {
            submitter.submit();
            // Fill the other members' event queues: unlike commands, messages generate events.
            group.send("noise");
        } else if (mode == "pause" && submitter.unfinished() == 0) {
            std::cout << "idle\n";
            mode.clear();
        } else if (mode == "dump" && group.await(replica.sync()) && replica.is_current()) {
            std::cout << "pumps " << ledger.pumps << "\nledger" << ledger.keys << '\n';
            mode.clear();
        }
    }
}
