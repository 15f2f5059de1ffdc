// Implements Cluster: checks the arguments, and passes each call to the Simulation.
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <random>
#include <string_view>

#include "base/hidden.h"
#include "channel/packet.h"
#include "quorate/testing.h"
#include "support/number.h"
#include "testing/faults.h"
#include "testing/leaders.h"
#include "testing/random_faults.h"
#include "testing/sim/time_service.h"
#include "testing/simulation.h"
#include "testing/worker.h"

// GoogleTest's testing::Test::HasFatalFailure() and HasNonfatalFailure(). The references are weak,
// so they are null in a program without GoogleTest.
extern "C" {
[[gnu::weak, gnu::visibility("default")]] bool quorate_gtest_has_fatal_failure() asm(
    "_ZN7testing4Test15HasFatalFailureEv");
[[gnu::weak, gnu::visibility("default")]] bool quorate_gtest_has_nonfatal_failure() asm(
    "_ZN7testing4Test18HasNonfatalFailureEv");
}

namespace quorate::testing {

namespace {

constexpr Duration one_year = std::chrono::hours(24 * 365);

bool gtest_has_failure() {
    return quorate_gtest_has_fatal_failure != nullptr &&
           (quorate_gtest_has_fatal_failure() || quorate_gtest_has_nonfatal_failure());
}

std::string_view environment(const char* name) {
    const char* const value = std::getenv(name);
    return value != nullptr ? value : "";
}

std::uint64_t choose_seed(const ClusterOptions& options) {
    const std::string_view text = environment("QUORATE_TEST_SEED");
    if (text.empty()) return options.seed ? *options.seed : std::random_device()();
    if (const auto seed = support::parse_number<std::uint64_t>(text)) return *seed;
    throw Failure("invalid QUORATE_TEST_SEED \"" + std::string(text) +
                  "\": expected the number from a failure's report");
}

}  // namespace

class QUORATE_HIDDEN Cluster::Impl {
public:
    explicit Impl(const ClusterOptions& options)
        : simulation_(choose_seed(options), options.time_limit,
                      environment("QUORATE_TEST_TRACE") == "1") {
        check_time("time_limit", options.time_limit, Duration(1));
        if (options.networks > channel::max_paths) {
            simulation_.fail("invalid number of networks " + std::to_string(options.networks) +
                             ": expected at most " + std::to_string(channel::max_paths));
        }
        simulation_.network().use_packets(options.networks);
        kit::set_network(simulation_, options.network);
        // An abort prints no report, and a random seed would then be lost.
        if (!options.seed || environment("QUORATE_TEST_TRACE") == "1") {
            std::fprintf(stderr, "QUORATE_TEST_SEED=%s\n",
                         std::to_string(simulation_.seed()).c_str());
        }
    }
    ~Impl() {
        const bool misused = simulation_.time().take_misuse();
        const bool failed =
            std::uncaught_exceptions() > exceptions_ || (!had_failure_ && gtest_has_failure());
        if (misused) std::fprintf(stderr, "quorate::testing: %s\n", kit::wrong_thread_message);
        if (failed && !simulation_.is_reported()) std::fputs(simulation_.report().c_str(), stderr);
    }
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;

    /// Returns the simulation, after checking that the caller may change it.
    kit::Simulation& simulation() {
        simulation_.check_caller();
        return simulation_;
    }
    /// Returns the simulation for reading, which a log sink may do too.
    kit::Simulation& read() {
        simulation_.check_thread();
        return simulation_;
    }
    kit::Host& host(const Coordinator& coordinator) {
        return simulation().process_of(coordinator).host();
    }
    /// Returns the host's current process. `action` names the call for an error message.
    kit::Process& running(const Coordinator& coordinator, const std::string& action) {
        const kit::Host& found = host(coordinator);
        if (found.process->has_ended()) {
            simulation_.fail("cannot " + action + " host " + found.name() +
                             ", because its process has ended: call cluster.restart() first");
        }
        return *found.process;
    }
    /// Returns the process of this very Coordinator, which must not have ended.
    kit::Process& own_process(const Coordinator& coordinator, const std::string& action) {
        kit::Process& process = simulation().process_of(coordinator);
        if (const auto ended = process.check_request()) {
            simulation_.fail("cannot " + action + ": " + ended->message);
        }
        return process;
    }
    void partition(const Hosts& senders, const Hosts& receivers, bool both_ways) {
        kit::Partition partition{{}, {}, both_ways};
        for (const Coordinator& each : senders) partition.senders.push_back(&host(each));
        for (const Coordinator& each : receivers) {
            partition.receivers.push_back(&host(each));
            if (std::ranges::count(partition.senders, &host(each)) > 0) {
                simulation_.fail("host " + host(each).name() + " is on both sides of a partition");
            }
        }
        partition.begin(simulation());
    }
    /// Schedules the next call only after a call has returned, so that calls never nest.
    void repeat(Duration next, Duration period, std::shared_ptr<std::function<void()>> task) {
        simulation_.scheduler().at(next, [this, next, period, task = std::move(task)] {
            try {
                (*task)();
            } catch (...) {
                repeat(next + period, period, task);
                throw;
            }
            repeat(next + period, period, task);
        });
    }

    void check_time(const std::string& name, Duration time, Duration least = {}) {
        if (time >= least && time <= one_year) return;
        simulation_.fail("invalid " + name + " of " + kit::format_time(time) + ": expected " +
                         (least > Duration() ? "more than 0" : "at least 0") +
                         " and at most one year");
    }
    template <class Function>
    void check_function(const std::string& name, const Function& function) {
        if (!function) simulation_.fail("the " + name + " is an empty function");
    }

private:
    const int exceptions_ = std::uncaught_exceptions();
    const bool had_failure_ = gtest_has_failure();
    kit::Simulation simulation_;
};

Cluster::Cluster(ClusterOptions options) : impl_(std::make_unique<Impl>(options)) {}
Cluster::~Cluster() = default;

// ---- hosts and their components ----

Coordinator& Cluster::add(CoordinatorOptions options, Program program) {
    kit::Simulation& simulation = impl_->simulation();
    return simulation.start(simulation.add_host(std::move(options), std::move(program)))
        .coordinator();
}

void Cluster::keep(Coordinator& host, std::shared_ptr<void> component, const std::type_info& type) {
    impl_->own_process(host, "add a component").keep(std::move(component), type);
}

std::vector<void*> Cluster::kept(const std::type_info& type) const {
    std::vector<void*> found;
    for (const kit::Host& host : impl_->read().hosts()) {
        if (!host.process->has_ended()) host.process->find_kept(type, found);
    }
    return found;
}

Cluster::Hosts Cluster::hosts() const {
    Hosts all;
    for (const kit::Host& host : impl_->read().hosts())
        all.emplace_back(host.process->coordinator());
    return all;
}

// ---- tasks ----

void Cluster::every(Coordinator& host, Duration period, std::function<void()> task) {
    kit::Process& process = impl_->own_process(host, "add a task");
    impl_->check_time("period", period, Duration(1));
    impl_->check_function("task", task);
    process.add_task(period, std::move(task));
}

void Cluster::every(Duration period, std::function<void()> task) {
    const Duration start = impl_->simulation().now();
    impl_->check_time("period", period, Duration(1));
    impl_->check_function("task", task);
    impl_->repeat(start + period, period, std::make_shared<std::function<void()>>(std::move(task)));
}

void Cluster::after(Duration delay, std::function<void()> task) {
    kit::Simulation& simulation = impl_->simulation();
    impl_->check_time("delay", delay);
    impl_->check_function("task", task);
    simulation.scheduler().after(delay, std::move(task));
}

void Cluster::set_dispatcher(Coordinator& host, std::function<void()> dispatch) {
    kit::Process& process = impl_->own_process(host, "set a dispatcher");
    impl_->check_function("dispatcher", dispatch);
    process.set_dispatcher(std::move(dispatch));
}

void Cluster::sleep(Coordinator& host, Duration time) {
    kit::Process& process = impl_->own_process(host, "sleep");
    impl_->check_time("time", time);
    process.sleep(time);
}

// ---- running ----

bool Cluster::run_until(std::function<bool()> condition, Duration limit) {
    kit::Simulation& simulation = impl_->simulation();
    limit = std::min(limit, one_year);
    impl_->check_time("limit", limit);
    impl_->check_function("condition", condition);
    if (simulation.run(condition, simulation.now() + limit)) return true;
    simulation.timeline().add({}, "run_until() timed out after " + kit::format_time(limit));
    return false;
}

void Cluster::run_for(Duration time) {
    kit::Simulation& simulation = impl_->simulation();
    impl_->check_time("time", time);
    simulation.run([] { return false; }, simulation.now() + time);
}

Coordinator& Cluster::run_until_leader(const std::string& group, Duration limit) {
    kit::Simulation& simulation = impl_->simulation();
    limit = std::min(limit, one_year);
    impl_->check_time("limit", limit);
    return kit::run_until_leader(simulation, kit::resolve_group(simulation, group), limit)
        .process()
        .coordinator();
}

void Cluster::run_with_faults(Duration time, std::function<bool()> invariant,
                              const FaultOptions& faults) {
    kit::Simulation& simulation = impl_->simulation();
    impl_->check_time("time", time);
    impl_->check_time("fault option interval", faults.interval, Duration(1));
    impl_->check_time("fault option longest", faults.longest);
    impl_->check_function("invariant", invariant);
    kit::run_with_faults(simulation, time, std::move(invariant), faults);
}

void Cluster::add_invariant(std::string description, std::function<bool()> invariant) {
    kit::Simulation& simulation = impl_->simulation();
    impl_->check_function("invariant", invariant);
    simulation.invariants().push_back(
        {"the invariant \"" + std::move(description) + "\"", std::move(invariant)});
}

Duration Cluster::now() const {
    impl_->read().time().count_poll();
    return impl_->read().now();
}

// ---- faults ----

void Cluster::isolate(Coordinator& host) {
    kit::Partition::around(impl_->simulation(), impl_->host(host)).begin(impl_->simulation());
}

void Cluster::partition(const Hosts& one_side, const Hosts& other_side) {
    impl_->partition(one_side, other_side, true);
}

void Cluster::partition_one_way(const Hosts& senders, const Hosts& receivers) {
    impl_->partition(senders, receivers, false);
}

void Cluster::cut_network(std::size_t network) {
    kit::Simulation& simulation = impl_->simulation();
    if (network >= simulation.network().lans()) {
        simulation.fail("cannot cut network " + std::to_string(network) +
                        ": expected a number below the cluster's option networks, which is " +
                        std::to_string(simulation.network().lans()));
    }
    simulation.timeline().add({}, "cut network " + std::to_string(network));
    simulation.network().cut_lan(network);
}

void Cluster::heal() {
    impl_->simulation().timeline().add({}, "healed all partitions");
    impl_->simulation().network().mend_all();
}

void Cluster::set_network(const NetworkConditions& conditions) {
    kit::set_network(impl_->simulation(), conditions);
}

void Cluster::pause(Coordinator& host) {
    impl_->running(host, "pause").pause();
}

void Cluster::hang(Coordinator& host) {
    impl_->running(host, "hang").hang();
}

void Cluster::resume(Coordinator& host) {
    impl_->running(host, "resume").resume();
}

void Cluster::crash(Coordinator& host) {
    impl_->simulation().end(impl_->running(host, "crash").host(), "crashed");
}

void Cluster::power_off(Coordinator& host) {
    impl_->simulation().power_off(impl_->host(host));
}

void Cluster::stop(Coordinator& host) {
    kit::Simulation& simulation = impl_->simulation();
    kit::Process& process = impl_->running(host, "stop");
    simulation.run([] { return true; }, simulation.now());  // fails if the caller may not wait
    process.begin_shutdown();
    simulation.run([&] { return process.has_ended(); }, base::never);
}

Coordinator& Cluster::restart(Coordinator& host, Disk disk) {
    kit::Simulation& simulation = impl_->simulation();
    kit::Host& restarted = impl_->host(host);
    simulation.end(restarted, "crashed");
    // A component's destructor may have restarted the host already.
    if (!restarted.process->has_ended()) return restarted.process->coordinator();
    if (disk == Disk::erased) restarted.directories.clear();
    simulation.timeline().add(restarted.name(),
                              disk == Disk::erased ? "restarted with an empty disk" : "restarted");
    return simulation.start(restarted).coordinator();
}

void Cluster::set_clock_drift(Coordinator& host, double rate) {
    kit::Host& drifting = impl_->host(host);
    if (!(std::abs(rate) <= 0.5)) {
        impl_->simulation().fail("invalid clock drift " + std::to_string(rate) +
                                 ": expected -0.5 to 0.5");
    }
    impl_->simulation().set_clock_drift(drifting, rate);
}

void Cluster::step_clock(Coordinator& host, Duration by) {
    kit::Host& stepped = impl_->host(host);
    impl_->check_time("clock step", std::chrono::abs(by));
    impl_->simulation().step_clock(stepped, by);
}

void Cluster::set_time_service(Coordinator& host, bool running) {
    kit::Host& changed = impl_->host(host);
    impl_->simulation().timeline().add(changed.name(),
                                       running ? "has a time service" : "has no time service");
    changed.clock->set_time_service(running);
}

void Cluster::install_time_service(Coordinator& host, TimeService service) {
    using std::chrono::seconds;
    set_time_service(host, true);
    const seconds poll_interval(service == TimeService::phc2sys ? 1 : 1024);
    sim::install_time_service(*impl_->host(host).clock,
                              {service == TimeService::chrony, poll_interval, poll_interval / 2});
}

void Cluster::elect(Coordinator& host, const std::string& group) {
    kit::Simulation& simulation = impl_->simulation();
    kit::elect(simulation, impl_->running(host, "elect").host(),
               kit::resolve_group(simulation, group));
}

// ---- results ----

Coordinator* Cluster::leader(const std::string& group) const {
    kit::Simulation& simulation = impl_->read();
    simulation.time().count_poll();
    const kit::Worker* const holder =
        kit::find_lease_holder(simulation, kit::resolve_group(simulation, group));
    return holder != nullptr ? &holder->process().coordinator() : nullptr;
}

std::uint64_t Cluster::seed() const {
    return impl_->read().seed();
}

void Cluster::note(std::string text) {
    impl_->read().timeline().add({}, std::move(text));
}

std::string Cluster::timeline() const {
    return impl_->read().timeline().text();
}

std::string Cluster::report() const {
    return impl_->read().report();
}

}  // namespace quorate::testing
