#include "testing/simulation.h"

#include <algorithm>
#include <cstdio>

#include "testing/worker.h"

namespace quorate::kit {

using namespace std::chrono_literals;

Simulation::Simulation(std::uint64_t seed, Nanos time_limit, bool trace)
    : seed_(seed),
      time_limit_(time_limit),
      random_(seed),
      network_(time_.scheduler, random_.next(), 0,
               [this](sim::Life life, io::TransportEvent event) {
                   if (Worker* const receiver = worker(life)) receiver->receive(std::move(event));
               }),
      timeline_(time_.scheduler, trace) {}

Simulation::~Simulation() {
    // A component may refer to the Coordinator of another host, so all components go first.
    for (const auto& process : processes_) process->end("was destroyed with its Cluster", true);
    for (const auto& process : processes_) process->release();
    // Tasks and invariants may own objects whose destructors use a Coordinator.
    time_.scheduler.clear();
    invariants_.clear();
    processes_.clear();
}

// ---- hosts ----

Host& Simulation::add_host(CoordinatorOptions options, std::function<void(Coordinator&)> program) {
    Host& host = hosts_.emplace_back();
    host.node = network_.add_node();
    if (options.component.empty()) options.component = "host-" + std::to_string(hosts_.size());
    host.options = std::move(options);
    host.program = std::move(program);
    // Hosts have booted at different times, as real ones have. Their wall clocks agree.
    const Nanos uptime = random_.between(10s, 100'000s);
    host.clock = std::make_unique<sim::SimClock>(
        scheduler(), sim::SimClock::Settings{uptime, uptime, uptime, sim::SimClock::epoch});
    host.component_clock = std::make_unique<ComponentClock>(time_, *host.clock);
    return host;
}

Process& Simulation::process_of(const Coordinator& coordinator) {
    // From the end, where the running processes are.
    const auto found =
        std::find_if(processes_.rbegin(), processes_.rend(),
                     [&](const auto& process) { return &process->coordinator() == &coordinator; });
    if (found == processes_.rend()) fail("this Coordinator does not belong to this Cluster");
    return **found;
}

Process& Simulation::start(Host& host) {
    network_.set_answering(host.node, true);
    // Above Linux's PID_MAX_LIMIT, so that a component's kill() cannot reach a real process.
    const std::int64_t id = 5'000'000 + std::ssize(processes_);
    Process& process = *processes_.emplace_back(std::make_unique<Process>(*this, host, id));
    host.process = &process;
    if (host.program) process.run_as_component([&] { host.program(process.coordinator()); });
    return process;
}

void Simulation::end(Host& host, const std::string& how, bool silently) {
    Process& process = *host.process;
    if (process.has_ended()) return;
    timeline_.add(host.name(), how);
    process.end(how, silently);
    if (!process.release()) unreleased_.push_back(&process);
}

void Simulation::power_off(Host& host) {
    end(host, "lost power", true);
    network_.set_answering(host.node, false);
    for (auto& [path, directory] : host.directories) directory.folder.restart(random_);
}

void Simulation::set_clock_drift(Host& host, double rate) {
    char text[64];
    std::snprintf(text, sizeof text, "clock drift is now %+.3g%%", 100 * rate);
    timeline_.add(host.name(), text);
    host.clock->set_rate_error(rate);
    // The workers' deadlines now fall at other times.
    for (Worker* each : host.process->workers()) each->wake();
}

void Simulation::step_clock(Host& host, Nanos by) {
    timeline_.add(host.name(), "wall clock stepped by " + format_time(by));
    host.clock->step_realtime(by);
}

// ---- groups and their workers ----

std::uint32_t Simulation::number_of(const std::string& group) {
    auto found = std::ranges::find(groups_, group);
    if (found == groups_.end()) found = groups_.insert(found, group);
    return static_cast<std::uint32_t>(found - groups_.begin()) + 1;
}

std::string Simulation::endpoint_of(const Host& host, const std::string& group) {
    return "tcp://" + host.ip_address() + ":" + std::to_string(5600 + number_of(group));
}

sim::Life Simulation::add_worker(Worker& worker) {
    workers_.push_back(&worker);
    return static_cast<sim::Life>(workers_.size() - 1);
}

// ---- running ----

bool Simulation::run(const Condition& done, Nanos end) {
    const bool nested = running_ || std::ranges::any_of(hosts_, [](const Host& host) {
                            return host.process->is_busy();
                        });
    if (nested) {
        fail(
            "cannot run the Cluster from a handler, task, condition or Program: use "
            "cluster.after() to continue later");
    }
    return wait(done, end);
}

bool Simulation::wait(const Condition& done, Nanos end) {
    check_caller();
    if (cannot_wait_ != nullptr) fail(std::string(cannot_wait_) + " must not wait");
    const bool nested = running_;
    const ScopedValue running(running_, true);
    while (true) {
        try {
            const bool result = run_steps([&] { return done() || (!nested && escaped_); }, end);
            if (nested || !escaped_) return result;
        } catch (const testing::Failure&) {
            if (!escaped_) escaped_ = std::current_exception();
            if (nested) throw;  // the waiting component may be the cause, such as an endless loop
        } catch (...) {
            if (nested) timeline_.add({}, "FAILED: a callback threw an exception");
            if (!escaped_) escaped_ = std::current_exception();
        }
        if (nested) continue;
        for (Invariant& invariant : invariants_) invariant.has_failed = false;
        std::rethrow_exception(std::exchange(escaped_, nullptr));
    }
}

bool Simulation::run_steps(const Condition& done, Nanos end) {
    const Nanos last = std::min(end, time_limit_);
    do {
        time_.count_poll();
        serve_components();
        if (check(done)) return true;
        for (const Host& host : hosts_) {
            for (Worker* each : host.process->workers()) each->wake_if_asked();
        }
    } while (scheduler().step(last));
    if (now() < last) scheduler().run_until(last);
    if (check(done)) return true;
    if (end <= time_limit_) return false;
    fail("the cluster has reached its time limit of " + format_time(time_limit_) +
         ": end the loop that is still waiting, or raise the option time_limit");
}

void Simulation::serve_components() {
    // By index, because a handler may add a host.
    for (std::size_t i = 0; i < hosts_.size(); ++i) hosts_[i].process->serve();
    for (Process* process : std::exchange(unreleased_, {})) {
        if (!process->release()) unreleased_.push_back(process);
    }
}

/// Checks the invariants, and then returns `done()`.
bool Simulation::check(const Condition& done) {
    if (time_.take_misuse()) fail(wrong_thread_message);
    const auto no_waiting = forbid_waiting("a condition or an invariant");
    for (Invariant& invariant : invariants_) {
        if (std::exchange(invariant.has_failed, true)) continue;  // stays set if holds() throws
        if (!invariant.holds()) fail("violated " + invariant.description);
        invariant.has_failed = false;
    }
    if (const auto deadlock = blocked_calls_.check(now(), timeline_)) fail(*deadlock);
    return done();
}

// ---- errors ----

void Simulation::check_thread() {
    // Without a report, because reading the timeline from this thread would be a data race.
    if (!time_.is_own_thread()) throw testing::Failure(wrong_thread_message);
}

void Simulation::check_caller() {
    check_thread();
    if (time_.take_misuse()) fail(wrong_thread_message);
    if (in_protocol_) fail("a log sink must not call the Cluster or wait");
}

void Simulation::fail(const std::string& message) {
    timeline_.add({}, "FAILED: " + message);
    reported_at_ = now();
    throw testing::Failure(message + "\n" + report());
}

std::string Simulation::report() const {
    constexpr std::size_t reported_lines = 40;
    const std::string seed = std::to_string(seed_);
    return "Timeline of seed " + seed + ":\n" + timeline_.text(reported_lines) +
           "To replay this run, set QUORATE_TEST_SEED=" + seed +
           ". QUORATE_TEST_TRACE=1 prints the whole timeline.\n";
}

}  // namespace quorate::kit
