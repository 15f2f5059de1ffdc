// Simulation owns the hosts, the network and the time of one Cluster, and runs them step by step.
//
// A step is one scheduled action, such as a frame's arrival or a loop iteration, followed by all
// component code that has become due. A component that blocks in await() or dispatch() runs further
// steps inside that call, so waits nest. A process whose code is on the stack is skipped until the
// call returns.
#pragma once

#include <cstdint>
#include <deque>
#include <exception>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "quorate/testing.h"
#include "testing/blocked_calls.h"
#include "testing/host.h"
#include "testing/sim/network.h"
#include "testing/timeline.h"
#include "testing/virtual_time.h"

namespace quorate::kit {

/// Sets a variable for the duration of a scope.
template <class T>
class [[nodiscard]] ScopedValue {
public:
    ScopedValue(T& variable, T value)
        : variable_(variable), previous_(std::exchange(variable, value)) {}
    ~ScopedValue() { variable_ = previous_; }
    ScopedValue(const ScopedValue&) = delete;
    ScopedValue& operator=(const ScopedValue&) = delete;

private:
    T& variable_;
    const T previous_;
};

class Simulation {
public:
    using Condition = std::function<bool()>;
    struct Invariant {
        std::string description;
        Condition holds;
        /// True from its failure until the outermost wait reports that. It is skipped meanwhile,
        /// because blocked components need further steps to return.
        bool has_failed = false;
    };

    /// With `trace`, the timeline is printed as it grows.
    Simulation(std::uint64_t seed, Nanos time_limit, bool trace);
    ~Simulation();
    Simulation(const Simulation&) = delete;
    Simulation& operator=(const Simulation&) = delete;

    std::uint64_t seed() const { return seed_; }
    Nanos now() const { return time_.scheduler.now(); }
    VirtualTime& time() { return time_; }
    sim::Scheduler& scheduler() { return time_.scheduler; }
    sim::Network& network() { return network_; }
    base::Random& random() { return random_; }
    Timeline& timeline() { return timeline_; }
    std::list<Invariant>& invariants() { return invariants_; }
    BlockedCalls& blocked_calls() { return blocked_calls_; }

    // ---- hosts ----
    std::deque<Host>& hosts() { return hosts_; }
    Host& add_host(CoordinatorOptions options, std::function<void(Coordinator&)> program);
    /// Returns the process of `coordinator`, which may have ended. Fails if there is none.
    Process& process_of(const Coordinator& coordinator);
    /// Starts a process on `host`, whose previous process must have ended, and runs its program.
    Process& start(Host& host);
    /// Ends the host's process. `how`, such as "crashed", goes into the timeline.
    void end(Host& host, const std::string& how, bool silently = false);
    void power_off(Host& host);
    void set_clock_drift(Host& host, double rate);
    void step_clock(Host& host, Nanos by);
    /// If set, it is called after a request of the process has committed, before the process next
    /// dispatches. It may end the process, and may reset itself.
    std::function<void(Process&)> on_commit;

    // ---- groups and their workers ----
    /// Returns the names of all groups that were ever joined.
    const std::vector<std::string>& groups() const { return groups_; }
    /// Returns a number from 1 on that identifies `group`.
    std::uint32_t number_of(const std::string& group);
    std::string endpoint_of(const Host& host, const std::string& group);
    sim::Life add_worker(Worker& worker);
    void remove_worker(sim::Life life) { workers_[life] = nullptr; }
    /// Returns null if that worker has ended.
    Worker* worker(sim::Life life) const { return workers_[life]; }

    // ---- running ----
    /// Runs until `done` is true, and returns false if the time `end` comes first. For the test's
    /// own code; it fails inside a handler or task.
    bool run(const Condition& done, Nanos end);
    /// Like run(), for a component that blocks.
    bool wait(const Condition& done, Nanos end);
    /// Ensures that there is a step after `delay`.
    void request_step(Nanos delay) {
        scheduler().after(delay, [] {});
    }
    /// Makes run() and wait() fail while `caller`, such as "an actuator", is running.
    ScopedValue<const char*> forbid_waiting(const char* caller) { return {cannot_wait_, caller}; }
    /// Marks a GroupLoop as running. Only a log sink can call the cluster then, and that fails.
    ScopedValue<bool> enter_protocol() { return {in_protocol_, true}; }

    // ---- errors ----
    /// Throws Failure if the caller is on another thread.
    void check_thread();
    /// Throws Failure if the caller may not use the cluster now, or if another thread has used it.
    void check_caller();
    /// Throws Failure with `message` and report().
    [[noreturn]] void fail(const std::string& message);
    std::string report() const;
    /// Returns whether fail() has reported the current state of the run.
    bool is_reported() const { return reported_at_ == now(); }

private:
    void serve_components();
    bool check(const Condition& done);
    bool run_steps(const Condition& done, Nanos end);

    const std::uint64_t seed_;
    const Nanos time_limit_;
    base::Random random_;
    VirtualTime time_{[this](const std::string& message) { fail(message); }};
    sim::Network network_;
    Timeline timeline_;
    std::vector<std::string> groups_;
    std::vector<Worker*> workers_{nullptr};  ///< by sim::Life
    std::deque<Host> hosts_;
    /// Every process that was ever started, so that references to its Coordinator stay valid.
    std::vector<std::unique_ptr<Process>> processes_;
    std::vector<Process*> unreleased_;  ///< ended processes that were still on the stack
    std::list<Invariant> invariants_;
    BlockedCalls blocked_calls_;

    /// The first exception that was thrown inside a nested wait. The outermost wait throws it, so
    /// that the component that happened to be waiting cannot swallow it.
    std::exception_ptr escaped_;
    bool running_ = false;
    bool in_protocol_ = false;
    const char* cannot_wait_ = nullptr;
    Nanos reported_at_ = base::never;
};

}  // namespace quorate::kit
