// Binds quorate::testing::Cluster for quorate/testing.py, which names each process by a number.
//
// The Cluster and each of its Coordinators are separate Components. All of them share the ownership
// of the C++ Cluster, so they may be closed in any order.
#include "python/native/testing.h"

#include <algorithm>

#include "python/native/containers.h"
#include "python/native/functions.h"
#include "quorate/testing.h"

namespace quorate::python {

namespace {

namespace cluster {

using testing::Cluster;

/// Carries an Abort or a KeyboardInterrupt. It derives from Failure, because the kit holds
/// back any other exception until all blocked components have returned.
struct Interrupt : testing::Failure {
    explicit Interrupt(py::error_already_set error)
        : Failure("interrupted"), raised(std::move(error)) {}
    py::error_already_set raised;
};

/// Runs `step` for the kit, which may have been entered without the GIL.
template <class Step>
auto in_python(Step step) {
    const WithGil locked;
    try {
        return step();
    } catch (const py::error_already_set& raised) {
        if (raised.matches(PyExc_Exception)) throw;
        throw Interrupt(raised);
    }
}

std::function<void()> task_of(py::handle from) {
    return [function = keep(from)] { in_python([&] { run_handler(function, {}); }); };
}

std::function<bool()> condition_of(py::handle from) {
    return [function = keep(from)] {
        return in_python([&] { return bool(py::bool_(run_handler(function, {}))); });
    };
}

struct Simulated {
    explicit Simulated(const testing::ClusterOptions& options) : kit(options) {}
    ~Simulated() { is_closing = true; }
    Simulated(const Simulated&) = delete;
    Simulated& operator=(const Simulated&) = delete;

    std::size_t number_of(Coordinator& process) {
        auto found = std::ranges::find(processes, &process);
        if (found == processes.end()) found = processes.insert(found, &process);
        return static_cast<std::size_t>(found - processes.begin());
    }
    Coordinator& at(py::handle number) const {
        return *processes.at(read_as<std::size_t>(number, "host"));
    }
    Cluster::Hosts all_at(py::handle numbers) const {
        Cluster::Hosts hosts;
        for (const py::handle each : numbers) hosts.emplace_back(at(each));
        return hosts;
    }

    bool is_closing = false;
    std::vector<Coordinator*> processes;
    Cluster kit;  ///< last, because its destructor destroys each Lifetime
};

/// Lives as long as a process, and reports its end to Python.
struct Lifetime {
    Lifetime(Coordinator& host, const Simulated& cluster, py::handle ended)
        : process(host), owner(cluster), on_end(keep(ended)) {}
    ~Lifetime() {
        if (owner.is_closing) return;
        const WithGil locked;
        try {
            call(on_end.get(), {});
        } catch (py::error_already_set& raised) {
            raised.discard_as_unraisable("the end of a simulated process");
        }
    }
    Lifetime(const Lifetime&) = delete;
    Lifetime& operator=(const Lifetime&) = delete;

    const Coordinator& process;
    const Simulated& owner;
    SharedObject on_end;
};

/// The result keeps the cluster alive, even if a callback closes it.
std::shared_ptr<Simulated> of(py::handle self) {
    const Turn turn(Turn::not_needed, {self});
    return object_of<Simulated>(self, "self");
}

Duration seconds(py::handle from, const char* what) {
    return read_as<Duration>(from, what);
}

testing::NetworkConditions network_of(py::handle from) {
    return {.min_delay = seconds(from.attr("min_delay"), "min_delay"),
            .max_delay = seconds(from.attr("max_delay"), "max_delay"),
            .lose_one_in = read_as<std::uint32_t>(from.attr("lose_one_in"), "lose_one_in"),
            .datagrams = read_as<bool>(from.attr("datagrams"), "datagrams")};
}

testing::FaultOptions faults_of(py::handle from) {
    const auto flag = [&](const char* name) { return read_as<bool>(from.attr(name), name); };
    return {.partitions = flag("partitions"),
            .network = flag("network"),
            .pauses = flag("pauses"),
            .hangs = flag("hangs"),
            .crashes = flag("crashes"),
            .clock_drift = flag("clock_drift"),
            .leader_transfers = flag("leader_transfers"),
            .interval = seconds(from.attr("interval"), "interval"),
            .longest = seconds(from.attr("longest"), "longest"),
            .at_once = read_as<std::size_t>(from.attr("at_once"), "at_once"),
            .long_hangs = flag("long_hangs"),
            .busy_components = flag("busy_components"),
            .stops = flag("stops"),
            .crashes_after_commit = flag("crashes_after_commit"),
            .clock_steps = flag("clock_steps")};
}

void create(py::handle self, py::handle seed, py::handle network, py::handle time_limit,
            py::handle networks) {
    const Turn turn(Turn::needed, {});
    const auto made = std::make_shared<Simulated>(
        testing::ClusterOptions{.seed = read_as<std::optional<std::uint64_t>>(seed, "seed"),
                                .network = network_of(network),
                                .time_limit = seconds(time_limit, "time_limit"),
                                .networks = read_as<std::size_t>(networks, "networks")});
    // The kit checks invariants after every step of every wait, so Ctrl-C always takes effect.
    made->kit.add_invariant("no signal", [] {
        in_python(check_signals);
        return true;
    });
    attach(self, made, false);
}

// ---- hosts ----

/// Needs no options but the name, because Python passes the others to each join_group().
std::size_t add(py::handle self, py::handle name, py::handle program) {
    const auto cluster = of(self);
    Cluster::Program start;
    if (!program.is_none()) {
        start = [&owner = *cluster, function = keep(program)](Coordinator& host) {
            in_python([&] { run_handler(function, {py::int_(owner.number_of(host))}); });
        };
    }
    CoordinatorOptions options;
    read(name, options.component, "component");
    return cluster->number_of(cluster->kit.add(std::move(options), std::move(start)));
}

/// Makes the Python object `coordinator` refer to a process.
void adopt(py::handle self, py::handle number, py::handle coordinator, py::handle dispatch,
           py::handle ended) {
    const auto cluster = of(self);
    Coordinator& process = cluster->at(number);
    const Turn turn(Turn::not_needed, {});
    attach(coordinator, std::shared_ptr<Coordinator>(cluster, &process), false);
    turn.component().simulate(cluster->kit);
    cluster->kit.set_dispatcher(process, task_of(dispatch));
    cluster->kit.make<Lifetime>(process, *cluster, ended);
}

bool is_running(py::handle self, py::handle number) {
    const auto cluster = of(self);
    const Coordinator& process = cluster->at(number);
    return std::ranges::any_of(cluster->kit.all<Lifetime>(),
                               [&](const Lifetime* each) { return &each->process == &process; });
}

/// Consumes the events of a process whose Python Coordinator is closed. Runs no Python handler.
void drop_events(py::handle self, py::handle number) {
    const auto cluster = of(self);
    cluster->at(number).dispatch();
}

py::list hosts(py::handle self) {
    const auto cluster = of(self);
    py::list numbers;
    for (Coordinator& each : cluster->kit.hosts()) numbers.append(cluster->number_of(each));
    return numbers;
}

// ---- tasks and running ----

void every(py::handle self, py::handle host, py::handle period, py::handle task) {
    const auto cluster = of(self);
    if (host.is_none()) return cluster->kit.every(seconds(period, "period"), task_of(task));
    cluster->kit.every(cluster->at(host), seconds(period, "period"), task_of(task));
}

void after(py::handle self, py::handle delay, py::handle task) {
    of(self)->kit.after(seconds(delay, "delay"), task_of(task));
}

bool run_until(py::handle self, py::handle condition, py::handle limit) {
    return of(self)->kit.run_until(condition_of(condition), seconds(limit, "limit"));
}

void run_for(py::handle self, py::handle time) {
    of(self)->kit.run_for(seconds(time, "time"));
}

std::size_t run_until_leader(py::handle self, py::handle group, py::handle limit) {
    const auto cluster = of(self);
    return cluster->number_of(cluster->kit.run_until_leader(read_as<std::string>(group, "group"),
                                                            seconds(limit, "limit")));
}

void run_with_faults(py::handle self, py::handle time, py::handle invariant, py::handle faults) {
    of(self)->kit.run_with_faults(seconds(time, "time"), condition_of(invariant),
                                  faults_of(faults));
}

void add_invariant(py::handle self, py::handle description, py::handle invariant) {
    of(self)->kit.add_invariant(read_as<std::string>(description, "description"),
                                condition_of(invariant));
}

// ---- faults ----

template <auto Function>
void on_host(py::handle self, py::handle host) {
    const auto cluster = of(self);
    (cluster->kit.*Function)(cluster->at(host));
}

/// `name` is the name of the argument `value`, for an error message.
template <auto Function, class Value>
void on_host_with(py::handle self, py::handle host, py::handle name, py::handle value) {
    const auto cluster = of(self);
    const auto what = read_as<std::string>(name, "name");
    (cluster->kit.*Function)(cluster->at(host), read_as<Value>(value, what.c_str()));
}

template <auto Function>
void on_sides(py::handle self, py::handle first, py::handle second) {
    const auto cluster = of(self);
    (cluster->kit.*Function)(cluster->all_at(first), cluster->all_at(second));
}

void install_time_service(py::handle self, py::handle host, py::handle service) {
    const auto cluster = of(self);
    cluster->kit.install_time_service(
        cluster->at(host),
        static_cast<testing::TimeService>(read_as<std::size_t>(service, "service")));
}

void cut_network(py::handle self, py::handle network) {
    of(self)->kit.cut_network(read_as<std::size_t>(network, "network"));
}

void heal(py::handle self) {
    of(self)->kit.heal();
}

void set_network(py::handle self, py::handle conditions) {
    of(self)->kit.set_network(network_of(conditions));
}

std::size_t restart(py::handle self, py::handle host, py::handle erases) {
    const auto cluster = of(self);
    const auto disk = read_as<bool>(erases, "disk") ? testing::Disk::erased : testing::Disk::kept;
    return cluster->number_of(cluster->kit.restart(cluster->at(host), disk));
}

// ---- results ----

template <auto Function>
py::object query(py::handle self) {
    return to_python((of(self)->kit.*Function)());
}

py::object leader(py::handle self, py::handle group) {
    const auto cluster = of(self);
    Coordinator* const found = cluster->kit.leader(read_as<std::string>(group, "group"));
    return found != nullptr ? to_python(cluster->number_of(*found)) : py::none();
}

void note(py::handle self, py::handle text) {
    of(self)->kit.note(read_as<std::string>(text, "text"));
}

}  // namespace cluster

}  // namespace

bool is_simulated(py::handle object) {
    const Handle* handle = Handle::of(object);
    return handle != nullptr && handle->component() && handle->component()->is_simulated();
}

std::function<void(const ActionDue&)> simulated_actuator(const SharedObject& function) {
    return [function, owner = std::weak_ptr(Component::current())](const ActionDue& due) {
        struct InActuator {  // the same calls are forbidden as on a real action thread
            const bool outer = std::exchange(Component::in_actuator, true);
            ~InActuator() { Component::in_actuator = outer; }
        };
        cluster::in_python([&] {
            const std::shared_ptr<Component> component = owner.lock();
            if (!component || component->has_ended()) return;
            const InActuator inside;
            run_handler(function, {to_python(due)});
        });
    };
}

bool translate_failure(std::exception& thrown) {
    static constinit Class type("testing.Failure");
    if (const auto* const interrupt = dynamic_cast<cluster::Interrupt*>(&thrown)) {
        // Not restore(), which works only once: each nested wait throws the same object.
        const py::error_already_set& raised = interrupt->raised;
        PyErr_Restore(raised.type().inc_ref().ptr(), raised.value().inc_ref().ptr(),
                      raised.trace().inc_ref().ptr());
    } else if (dynamic_cast<testing::Failure*>(&thrown) != nullptr) {
        PyErr_SetObject(type.get().ptr(), to_python(std::string_view(thrown.what())).ptr());
    } else {
        return false;
    }
    return true;
}

void add_testing(py::module_& module) {
    using cluster::on_host, cluster::on_host_with, cluster::on_sides, cluster::query;
    using testing::Cluster;
    py::module_ kit = module.def_submodule("cluster");
    define<cluster::create>(kit, "create");
    define<cluster::add>(kit, "add");
    define<cluster::adopt>(kit, "adopt");
    define<cluster::is_running>(kit, "is_running");
    define<cluster::drop_events>(kit, "drop_events");
    define<cluster::hosts>(kit, "hosts");
    define<cluster::every>(kit, "every");
    define<cluster::after>(kit, "after");
    define<on_host_with<&Cluster::sleep, Duration>>(kit, "sleep");
    define<cluster::run_until>(kit, "run_until");
    define<cluster::run_for>(kit, "run_for");
    define<cluster::run_until_leader>(kit, "run_until_leader");
    define<cluster::run_with_faults>(kit, "run_with_faults");
    define<cluster::add_invariant>(kit, "add_invariant");
    define<query<&Cluster::now>>(kit, "now");
    define<on_host<&Cluster::isolate>>(kit, "isolate");
    define<on_sides<&Cluster::partition>>(kit, "partition");
    define<on_sides<&Cluster::partition_one_way>>(kit, "partition_one_way");
    define<cluster::cut_network>(kit, "cut_network");
    define<cluster::heal>(kit, "heal");
    define<cluster::set_network>(kit, "set_network");
    define<on_host<&Cluster::pause>>(kit, "pause");
    define<on_host<&Cluster::hang>>(kit, "hang");
    define<on_host<&Cluster::resume>>(kit, "resume");
    define<on_host<&Cluster::crash>>(kit, "crash");
    define<on_host<&Cluster::power_off>>(kit, "power_off");
    define<on_host<&Cluster::stop>>(kit, "stop");
    define<cluster::restart>(kit, "restart");
    define<on_host_with<&Cluster::set_clock_drift, double>>(kit, "set_clock_drift");
    define<on_host_with<&Cluster::step_clock, Duration>>(kit, "step_clock");
    define<on_host_with<&Cluster::set_time_service, bool>>(kit, "set_time_service");
    define<cluster::install_time_service>(kit, "install_time_service");
    define<on_host_with<&Cluster::elect, std::string>>(kit, "elect");
    define<cluster::leader>(kit, "leader");
    define<query<&Cluster::seed>>(kit, "seed");
    define<cluster::note>(kit, "note");
    define<query<&Cluster::timeline>>(kit, "timeline");
    define<query<&Cluster::report>>(kit, "report");
}

}  // namespace quorate::python
