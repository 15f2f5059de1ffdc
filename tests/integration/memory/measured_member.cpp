// A member that reports its memory use as JSON, after joining and after each line of input.
//
// Arguments: lock, small, fifo, observe, groups=N, size=N, seed=ENDPOINT, data=DIR, keys=DIR,
// threads=N, spare=MIB (a limit on the address space beyond that which the threads have taken)
// Input: `send COUNT BYTES`, `act`, `cycle COUNT`, `rejoin`, `report`
#include <poll.h>
#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <latch>
#include <map>
#include <thread>

#include "quorate/log_to_stderr.h"
#include "quorate/metrics_server.h"
#include "quorate/quorate.h"

namespace {

using namespace quorate;
using namespace std::chrono_literals;
using Settings = std::map<std::string, std::string>;

long status_kib(const std::string& field) {
    std::ifstream status("/proc/self/status");
    long value = 0;
    for (std::string word; status >> word;) {
        if (word == field) status >> value;
    }
    return value;
}

template <class Outcome>
Outcome require(Outcome outcome) {
    if (outcome) return outcome;
    std::cout << R"({"event":"report","locked":)" << status_kib("VmLck:") << R"(,"error":")"
              << outcome.error().message << "\"}" << std::endl;
    std::_Exit(1);
}

[[gnu::noinline]] void use_deep_stack() {
    [[maybe_unused]] volatile char frame[1536 << 10];
    for (std::size_t i = 0; i < sizeof frame; i += 1024) frame[i] = 1;
}

std::size_t default_stack() {
    pthread_attr_t attributes;
    pthread_getattr_default_np(&attributes);
    std::size_t bytes = 0;
    pthread_attr_getstacksize(&attributes, &bytes);
    pthread_attr_destroy(&attributes);
    return bytes;
}

/// Starts threads that each get a malloc arena, and then limits the address space.
void limit_after_starting_threads(int threads, long spare_mib) {
    static std::latch started(threads);
    for (int i = 0; i < threads; ++i) {
        std::thread([] {
            const std::string allocated(100, 'x');
            started.count_down();
            pause();
        }).detach();
    }
    started.wait();
    const auto bytes = static_cast<rlim_t>(status_kib("VmSize:") + 1024 * spare_mib) * 1024;
    const rlimit limit{bytes, bytes};
    setrlimit(RLIMIT_AS, &limit);
}

/// Sets the memory limits that docs/how-to/small_devices.md recommends.
void use_small_bounds(MemberOptions& options) {
    options.mailbox_commands = 32;
    options.mailbox_events = 256;
    options.mailbox_bytes = 256 << 10;
    options.message_bytes = 1024;
    options.link_messages = 128;
    options.link_bytes = 64 << 10;
    options.uncommitted_bytes = 64 << 10;
    options.kept_entries = 500;
    options.kept_bytes = 128 << 10;
    options.open_polls = 32;
    options.peers = 64;
}

MemberOptions options_for(Settings& settings) {
    MemberOptions options{
        .listen = "tcp://127.0.0.1:0", .beacon = "", .clock = ActionClock::monotonic};
    options.real_time.lock_memory = settings.contains("lock");
    options.data_dir = settings["data"];
    if (settings.contains("small")) use_small_bounds(options);
    if (settings.contains("fifo")) options.real_time.group = {Scheduling::fifo, 1};
    if (settings.contains("seed")) options.seeds = {settings["seed"]};
    if (settings.contains("keys")) {
        const std::string file = settings["keys"] + "/member.key";
        if (!std::filesystem::exists(file)) (void)require(save_keys(*generate_keys(), file));
        options.security = {*require(load_secret_key(file)), settings["keys"]};
    }
    if (settings.contains("observe")) {
        options.beacon = "127.255.255.255:19573";
        options.log.levels.fill(LogLevel::info);
        options.log.sink = [write = log_to_stderr()](const LogLine& line) {
            use_deep_stack();
            write(line);
        };
    }
    return options;
}

class MeasuredMember {
public:
    explicit MeasuredMember(Settings settings) : options_(options_for(settings)) {
        GroupSpec spec{.size = static_cast<std::uint32_t>(std::stoi(settings["size"]))};
        spec.durable = !options_.data_dir.empty();
        spec.timing.peer_timeout = 10min;  // a stopped member stays in the roster
        for (int i = 0; i < std::stoi(settings["groups"]); ++i) {
            group_ =
                &*require(coordinator_.join_group("measured", std::to_string(i), spec, options_));
        }
        if (settings.contains("observe")) {
            metrics_ = std::move(*require(MetricsServer::start("127.0.0.1:0", {group_})));
        }
        group_->on_started([this](const Started& started) { endpoint_ = started.endpoint; });
        group_->on_vote_request(
            [this](const VoteRequest& vote) { (void)group_->send_vote(vote.poll, true); });
        group_->set_actuator([this](const ActionDue&) {
            use_deep_stack();
            acted_ = true;
        });
        dispatch_until([this] { return !endpoint_.empty(); });
    }

    void run() {
        for (;;) {
            report();
            pollfd ready[] = {{0, POLLIN, 0}, {coordinator_.descriptor(), POLLIN, 0}};
            while (poll(ready, 2, -1) < 0 || ready[0].revents == 0) coordinator_.dispatch(0s);
            std::string command;
            std::size_t count = 0;
            std::size_t bytes = 0;
            if (!(std::cin >> command)) return;
            if (command == "send" && std::cin >> count >> bytes) send(count, bytes);
            if (command == "cycle" && std::cin >> count) cycle(count);
            if (command == "act") act();
            if (command == "rejoin") rejoin();
        }
    }

private:
    void dispatch_until(const std::function<bool()>& condition) {
        while (!condition()) coordinator_.dispatch(5ms);
    }

    void report() const {
        const long mapped = status_kib("VmSize:");
        const long locked = status_kib("VmLck:");
        std::cout << R"({"event":"report","endpoint":")" << endpoint_ << R"(","program":)"
                  << program_kib_ << R"(,"mapped":)" << mapped << R"(,"locked":)" << locked
                  << R"(,"peak_locked":)" << locked + status_kib("VmPeak:") - mapped
                  << std::boolalpha << R"(,"leads":)" << group_->am_leader()
                  << R"(,"same_default_stack":)" << (default_stack() == default_stack_) << "}"
                  << std::endl;
    }

    /// Keeps the mailbox full of ordered and unordered messages until `count` are committed.
    void send(std::size_t count, std::size_t bytes) {
        const std::string text(bytes, 'x');
        const std::size_t goal = committed_ + count;
        const auto done = [this](const RequestDone& outcome) {
            committed_ += outcome.error ? 0 : 1;
        };
        dispatch_until([this] { return static_cast<bool>(group_->leader()); });
        dispatch_until([&] {
            while (group_->send_ordered(std::string_view(text), done) &&
                   group_->send(std::string_view(text))) {
            }
            return committed_ >= goal;
        });
    }

    /// Requests timed actions until one runs, because a busy machine may miss an action's deadline.
    void act() {
        dispatch_until([this] { return static_cast<bool>(group_->leader()); });
        while (!acted_) {
            (void)group_->request_action_in("act", 300ms, {.timeout = 200ms, .tolerance = 10s});
            const auto retry_at = std::chrono::steady_clock::now() + 1s;
            dispatch_until([&] { return acted_ || std::chrono::steady_clock::now() > retry_at; });
        }
    }

    /// Joins and leaves `count` distinct groups, ten at a time.
    void cycle(std::size_t count) {
        for (std::size_t i = 1; i <= count; ++i) {
            leave(*require(
                coordinator_.join_group("cycled", std::to_string(i), {.size = 1}, options_)));
            if (i % 10 == 0) await_leaves();
        }
    }

    void rejoin() {
        const GroupSpec spec = group_->spec();
        leave(*group_);
        await_leaves();
        (void)require(coordinator_.join_group("measured", "0", spec, options_));
    }

    void leave(Group& group) {
        ++leaving_;
        group.on_left([this](const Left&) { --leaving_; });
        (void)require(coordinator_.leave_group(group));
    }

    /// Waits only on the Coordinator's descriptor, so that a lost wake-up fails the test.
    void await_leaves() {
        pollfd ready{coordinator_.descriptor(), POLLIN, 0};
        while (leaving_ > 0 && poll(&ready, 1, -1) != 0) coordinator_.dispatch(0s);
    }

    const long program_kib_ = status_kib("VmSize:");
    const std::size_t default_stack_ = default_stack();
    const MemberOptions options_;
    std::string endpoint_;
    std::size_t committed_ = 0;
    std::size_t leaving_ = 0;
    std::atomic<bool> acted_{false};
    Coordinator coordinator_{{.beacon = ""}};
    Group* group_ = nullptr;
    std::unique_ptr<MetricsServer> metrics_;
};

}  // namespace

int main(int argc, char** argv) {
    Settings settings{{"groups", "1"}, {"size", "1"}};
    for (int i = 1; i < argc; ++i) {
        const std::string argument = argv[i];
        const std::size_t equals = argument.find('=');
        settings[argument.substr(0, equals)] = argument.substr(equals + 1);
    }
    if (settings.contains("threads"))
        limit_after_starting_threads(std::stoi(settings["threads"]), std::stol(settings["spare"]));
    MeasuredMember(settings).run();
}
