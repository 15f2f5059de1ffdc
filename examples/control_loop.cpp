// control_loop: a 1 kHz loop under SCHED_FIFO, with locked memory, that never allocates. Each
// member sends a reading to the leader in every cycle. The leader drives the output, and raises the
// set point when a vote approves. Shows fencing_token(), Mirror, a vote's result callback and
// bounded dispatch(). docs/concepts/real_time.md lists the functions that such a loop may call.
//
// To try it, run these in three terminals, then kill the member that drives the output:
//   sudo build/release/bin/examples/control_loop anna
//   sudo build/release/bin/examples/control_loop bert
//   sudo build/release/bin/examples/control_loop carl
// Instead of root, CAP_SYS_NICE and CAP_IPC_LOCK suffice. Without privileges, use the ordinary
// scheduler and unlocked memory: control_loop --no-rt anna
// Members discover each other through the beacon, or through seeds given as further arguments:
//   control_loop bert tcp://127.0.0.1:40123
#include <pthread.h>
#include <quorate/quorate.h>

#include <atomic>
#include <csignal>
#include <iostream>
#include <span>
#include <thread>
#include <utility>

// With clang's -fsanitize=realtime, a NONBLOCKING function that allocates or blocks is an error.
#if __has_cpp_attribute(clang::nonblocking)
#define NONBLOCKING [[clang::nonblocking]]
#else
#define NONBLOCKING
#endif

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

namespace {

constexpr int worker_priority = 40;
constexpr int loop_priority = 45;  // above the worker thread, so the worker cannot preempt the loop
constexpr std::size_t events_per_cycle = 32;
std::atomic<bool> stopping = false;

class Controller {
public:
    Controller(quorate::Coordinator& coordinator, quorate::Group& group)
        : coordinator_(coordinator), group_(group) {
        // Handlers run inside cycle(), so they must not allocate or print either.
        group.on_message_to_leader([this](const quorate::MessageToLeader&) { ++readings_; });
        group.on_vote_request([this](const quorate::VoteRequest& request) {
            (void)group_.send_vote(request.poll, true);  // a real member checks its limits here
        });
    }

    void cycle() noexcept NONBLOCKING {
        coordinator_.dispatch(0s, events_per_cycle);  // any backlog waits for later cycles
        const std::uint32_t reading = ++cycles_;      // simulates a sensor reading
        const bool approved = std::exchange(approved_, false);
        members_ = group_.size();
        if (!group_.has_quorum() || !group_.leader()) return;
        // If the queue is full, this reading is dropped. The next cycle sends a newer one.
        (void)group_.send_to_leader(std::as_bytes(std::span(&reading, 1)));

        const auto token = group_.fencing_token();
        std::uint32_t set_point = 0;  // read after the token: the lease implies the newest value
        mirror_.read(std::as_writable_bytes(std::span(&set_point, 1)));
        // A failover can drop this step. That is harmless, because the next leader asks again.
        if (token && approved) ++set_point;
        set_point_ = set_point;
        if (!token) return;
        drive(*token);
        mirror_.publish(std::as_bytes(std::span(&set_point, 1)));
        if (voting_ || reading % 100 != 0) return;
        // std::function stores a capture of up to two pointers without allocating.
        const auto on_result = [this](const quorate::VoteResult& result) {
            voting_ = false;
            approved_ = result.yes();
        };
        voting_ = group_.request_vote("raise the set point by one step", {}, {}, on_result).ok();
    }

    /// Prints the counters. Call it from another thread, because output can block.
    void report() const {
        std::cout << "cycle " << cycles_ << ": " << members_ << " members, set point " << set_point_
                  << ", " << readings_ << " readings, drove " << driven_ << " times, last in term "
                  << term_ << '\n';
    }

private:
    /// Simulates a device. A real device rejects a token lower than the highest that it has seen.
    void drive(quorate::FencingToken token) {
        ++driven_;
        term_ = token.term;
    }

    quorate::Coordinator& coordinator_;
    quorate::Group& group_;
    quorate::Mirror mirror_{group_, "set_point", sizeof(std::uint32_t)};  // in host byte order
    bool voting_ = false;
    bool approved_ = false;
    std::atomic<std::size_t> members_ = 0;
    std::atomic<std::uint32_t> cycles_ = 0, set_point_ = 0, readings_ = 0, driven_ = 0;
    std::atomic<std::uint64_t> term_ = 0;
};

int fail(const quorate::Error& error) {
    std::cerr << error.message << '\n';
    if (error.code == quorate::ErrorCode::not_permitted) {
        std::cerr << "To run without real-time privileges: control_loop --no-rt NAME\n";
    }
    return EXIT_FAILURE;
}

}  // namespace

int main(int argc, char** argv) {
    const bool real_time = argc < 2 || std::string_view(argv[1]) != "--no-rt";
    const std::vector<std::string> arguments(argv + (real_time ? 1 : 2), argv + argc);
    if (arguments.empty() || arguments[0].starts_with('-')) {
        std::cerr << "usage: control_loop [--no-rt] NAME [SEED...]\n";
        return 64;
    }
    std::cout << std::unitbuf;  // flush every write, even to a pipe
    for (const int signal : {SIGINT, SIGTERM}) std::signal(signal, [](int) { stopping = true; });

    quorate::CoordinatorOptions options{.component = arguments[0],
                                        .seeds = {arguments.begin() + 1, arguments.end()}};
    if (!options.seeds.empty()) options.beacon.clear();
    options.component_timeout = 500ms;  // a loop that hangs for longer loses the lease
    if (real_time) options.real_time.group = {quorate::Scheduling::fifo, worker_priority};
    options.real_time.lock_memory = real_time;
    quorate::Coordinator coordinator{options};
    auto joined = coordinator.join_group("control_loop", "A", {.size = 3});
    if (!joined) return fail(joined.error());
    Controller controller(coordinator, joined);

    std::jthread loop([&](const std::stop_token& stop) {
        // After an overrun the loop skips the missed cycles instead of running them in a burst.
        for (auto next = Clock::now(); !stop.stop_requested();) {
            controller.cycle();
            next += (Clock::now() - next) / 1ms * 1ms + 1ms;
            std::this_thread::sleep_until(next);
        }
    });
    const sched_param priority{.sched_priority = loop_priority};
    if (real_time && pthread_setschedparam(loop.native_handle(), SCHED_FIFO, &priority) != 0) {
        return fail({quorate::ErrorCode::not_permitted,
                     "cannot run the loop under SCHED_FIFO: it needs CAP_SYS_NICE or an "
                     "RLIMIT_RTPRIO of " +
                         std::to_string(loop_priority) +
                         ", and a cgroup with a real-time budget (cpu.rt_runtime_us)"});
    }
    std::cout << arguments[0] << " listens at " << joined->status().endpoint << '\n';
    for (; !stopping; std::this_thread::sleep_for(500ms)) controller.report();
}
