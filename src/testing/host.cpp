#include "testing/host.h"

#include <algorithm>
#include <utility>

#include "base/endpoint.h"
#include "base/wildcard_host.h"
#include "quorate/address.h"
#include "testing/simulation.h"
#include "testing/worker.h"

namespace quorate::kit {

std::string Host::ip_address() const {
    const sim::Node number = node + 1;
    return "10.0." + std::to_string(number / 256) + "." + std::to_string(number % 256);
}

Process::Process(Simulation& simulation, Host& host, std::int64_t id)
    : simulation_(simulation),
      host_(host),
      id_(id),
      // The process owns the Coordinator, so the pointer to the platform owns nothing.
      coordinator_(CoordinatorInternals::make(host.options, {std::shared_ptr<void>(), this})) {}

Process::~Process() {
    release();
    coordinator_.reset();
}

Worker* Process::worker_of(const std::string& group) const {
    const auto found = std::ranges::find(workers_, group, &Worker::group);
    return found != workers_.end() ? *found : nullptr;
}

// ---- the component's thread ----

void Process::run_as_component(const std::function<void()>& code) {
    const ScopedValue depth(depth_, depth_ + 1);
    const ScopedValue since(busy_since_, std::min(busy_since_, host_.clock->monotonic()));
    code();
}

void Process::serve() {
    if (std::exchange(has_new_commit_, false) && simulation_.on_commit) {
        const auto on_commit = simulation_.on_commit;  // a copy, because it may reset itself
        on_commit(*this);
    }
    if (is_busy()) return;
    run_deferred();
    if (is_stopping_ && workers_.empty() && !has_ended()) simulation_.end(host_, "was stopped");
    if (lag_ > Nanos(0) && !paused_ && simulation_.now() >= lags_until_) end_hang();
    // The end of an overlapping fault may have resumed a process that is shutting down.
    if (!may_run_component() || is_stopping_) return;
    run_component();
    if (lag_ > Nanos(0) && !has_ended()) {
        begin_hang();
        lags_until_ = simulation_.now() + lag_;
        simulation_.request_step(lag_);
    }
}

void Process::run_component() {
    if (internals().needs_dispatch()) {
        run_as_component(std::function(dispatcher_));  // a copy, because it may replace itself
        run_deferred();
        // Time advances between two dispatches, so that a component that always has more to do
        // cannot stall the other hosts.
        if (internals().needs_dispatch()) simulation_.request_step(std::chrono::microseconds(1));
    }
    // By index, because a task may add tasks.
    for (std::size_t i = 0; i < tasks_.size() && may_run_component(); ++i) {
        Task& task = tasks_[i];
        if (!std::exchange(task.due, false)) continue;
        const Nanos late = std::max(host_.clock->monotonic() - task.next, Nanos(0));
        task.next += (late / task.period + 1) * task.period;
        schedule(i);
        run_as_component(task.run);
        run_deferred();
    }
}

void Process::when_idle(std::function<void()> action) {
    deferred_.push_back(std::move(action));
    if (has_ended() || !is_busy()) run_deferred();
}

void Process::when_ended(std::function<void()> action) {
    if (has_ended()) {
        simulation_.scheduler().after({}, std::move(action));
    } else {
        at_end_.push_back(std::move(action));
    }
}

void Process::run_deferred() {
    if (deferred_.empty()) return;
    for (const auto& action : std::exchange(deferred_, {})) action();
}

void Process::add_task(Nanos period, std::function<void()> task) {
    tasks_.push_back({period, host_.clock->monotonic() + period, std::move(task)});
    schedule(tasks_.size() - 1);
}

void Process::schedule(std::size_t task) {
    simulation_.scheduler().at(host_.clock->when_monotonic(tasks_[task].next), [this, task] {
        if (task < tasks_.size()) tasks_[task].due = true;
    });
}

void Process::sleep(Nanos time) {
    run_as_component([&] { block([] { return false; }, host_.clock->monotonic() + time); });
}

void Process::keep(std::shared_ptr<void> component, const std::type_info& type) {
    kept_.push_back({std::move(component), &type});
}

void Process::find_kept(const std::type_info& type, std::vector<void*>& found) const {
    for (const Kept& each : kept_) {
        if (*each.type == type) found.push_back(each.component.get());
    }
}

Nanos Process::silent_since() const {
    return std::min(hung_since_, busy_since_);
}

// ---- faults ----

void Process::pause() {
    when_idle([this] {
        if (has_ended()) return;
        simulation_.timeline().add(host_.name(), "paused");
        paused_ = true;
    });
}

void Process::hang() {
    when_idle([this] {
        if (has_ended()) return;
        simulation_.timeline().add(host_.name(), "hung");
        lag_ = {};
        begin_hang();
    });
}

void Process::lag(Nanos time) {
    when_idle([this, time] {
        if (has_fault()) return;
        simulation_.timeline().add(host_.name(),
                                   "is busy, and runs its component every " + format_time(time));
        lag_ = time;
        lags_until_ = simulation_.now();
    });
}

void Process::resume() {
    when_idle([this] {
        if (has_ended() || !has_fault()) return;
        simulation_.timeline().add(host_.name(), "resumed");
        paused_ = false;
        lag_ = {};
        end_hang();
    });
}

void Process::begin_hang() {
    // The worker may not have run since the last end_hang().
    if (!is_hung()) ++signs_while_busy_;
    hung_since_ = std::min(hung_since_, host_.clock->monotonic());
}

void Process::end_hang() {
    hung_since_ = base::never;
    for (Worker* worker : workers_) worker->wake();
}

void Process::begin_shutdown() {
    resume();
    simulation_.timeline().add(host_.name(), "is shutting down");
    is_stopping_ = true;
    run_as_component([this] { destroy_components(); });
    for (const auto& group : internals().groups()) (void)coordinator_->stop_group(*group);
    hung_since_ = host_.clock->monotonic();
}

void Process::end(const std::string& how, bool silently) {
    if (has_ended()) return;
    ended_ = std::make_shared<const Error>(
        Error{ErrorCode::left, "this process has ended, because host " + host_.name() + " " + how +
                                   ": use the Coordinator that cluster.restart() returns"});
    while (!workers_.empty()) workers_.back()->stop(silently);
    internals().crash(ended_);
    // Deferred actions no longer need to wait, but must not run inside this call.
    if (!deferred_.empty()) simulation_.scheduler().after({}, [this] { run_deferred(); });
    for (auto& action : std::exchange(at_end_, {})) when_ended(std::move(action));
}

bool Process::release() {
    if (is_busy() || running_actuators > 0) return false;
    const ScopedValue releasing(releasing_, true);
    destroy_components();
    internals().free_state();
    return true;
}

void Process::destroy_components() {
    std::exchange(tasks_, {});
    std::exchange(dispatcher_, [] {});
    // In reverse order, because a later component may refer to an earlier one. Each is removed
    // before it is destroyed, because its destructor may call the cluster.
    while (!kept_.empty()) {
        const Kept last = std::move(kept_.back());
        kept_.pop_back();
    }
}

// ---- group::Platform ----

/// address() opens no socket for an invalid or a complete address, so it does the validation.
Result<std::string> Process::complete_address(const std::string& part) {
    constexpr std::uint32_t first_dynamic_port = 49'152;
    constexpr std::uint32_t dynamic_ports = 16'384;
    if (const auto refused = check_request()) return *refused;
    auto where = base::parse_partial_address(part);
    if (!where) return address(part);
    // Every pattern matches, because a component's pattern describes its real network.
    const bool is_pattern = where->host.find('*') != std::string::npos;
    if (is_pattern || base::is_wildcard_host(where->host)) where->host = host_.ip_address();
    if (where->port == 0) {
        where->port =
            static_cast<std::uint16_t>(first_dynamic_port + host_.ports_chosen++ % dynamic_ports);
    }
    return address(where->text());
}

Result<std::uint64_t> Process::random_seed() {
    return simulation_.random().next();
}

Result<std::unique_ptr<group::GroupRunner>> Process::start(group::LoopOptions options,
                                                           const group::ComponentSide& component) {
    auto worker = std::make_unique<Worker>(*this, options, component);
    if (auto started = worker->start(std::move(options)); !started) return started.error();
    workers_.push_back(worker.get());
    return std::unique_ptr<group::GroupRunner>(std::move(worker));
}

group::Woken Process::wait(group::WakeFlag& flag, Nanos deadline) {
    group::Woken woken{};
    run_as_component([&] { woken = block([&flag] { return flag.is_raised(); }, deadline); });
    return woken;
}

group::Woken Process::wait(group::WakeSet& flags, Nanos deadline) {
    // Waiting inside dispatch() resets MemberOptions::component_timeout.
    busy_since_ = base::never;
    const group::Woken woken = block([&flags] { return flags.any_raised(); }, deadline);
    if (depth_ > 0) busy_since_ = host_.clock->monotonic();
    return woken;
}

/// Runs the rest of the cluster, while this process's own handlers and tasks wait.
group::Woken Process::block(const std::function<bool()>& is_ready, Nanos deadline) {
    if (has_ended()) return group::Woken::interrupted;
    check_not_suspended();
    const Simulation::Condition ends = [&] { return has_ended() || is_ready(); };
    const Nanos end = std::max(host_.clock->when_monotonic(deadline), simulation_.now());
    const BlockedCalls::Scope blocked(simulation_.blocked_calls(), *this, ends, end);
    if (calls().value() != calls_after_block_) ++signs_while_busy_;
    const bool has_woken = simulation_.wait(ends, end);
    calls_after_block_ = calls().value();
    if (!has_woken) return group::Woken::timeout;
    return has_ended() ? group::Woken::interrupted : group::Woken::ready;
}

void Process::check_not_suspended() {
    if (has_ended() || may_run_component()) return;
    simulation_.fail("host " + host_.name() +
                     " is paused or hung, so it cannot wait or dispatch events: call "
                     "cluster.resume() first");
}

std::shared_ptr<const Error> Process::check_request() {
    if (simulation_.time().is_own_thread()) return ended_;
    return std::make_shared<const Error>(Error{ErrorCode::bad_argument, wrong_thread_message});
}

void Process::check_dispatch() {
    simulation_.check_thread();
    // A destructor must not throw, so it finds no events instead.
    if (ended_ && !releasing_) simulation_.fail("cannot dispatch events: " + ended_->message);
    check_not_suspended();
    simulation_.time().count_poll();
}

void Process::check_descriptor() {
    simulation_.check_thread();
    simulation_.fail(
        "descriptor() is not available in a Cluster, where waiting for it would stop all hosts: "
        "leave the component's event loop out of the test, because the Cluster dispatches events");
}

}  // namespace quorate::kit
