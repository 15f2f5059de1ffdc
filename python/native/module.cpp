// Defines the extension module quorate._native: the generated bindings, and the hand-written
// blocking calls. These release the GIL while they sleep, and check for signals after each sleep.
// To let other threads use the component, dispatch() sleeps without the component's lock, and
// wait() releases that lock at short intervals.
#include <poll.h>
#include <pthread.h>

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <cstdint>
#include <limits>

#include "python/native/cached_items.h"
#include "python/native/containers.h"
#include "python/native/functions.h"
#include "python/native/options.h"
#include "python/native/registry.h"
#include "python/native/state_machine.h"
#include "python/native/testing.h"
#include "quorate/version.h"
#include "support/await_timeout.h"

namespace quorate {
/// Exposes the private Group::duplicate_descriptor() to the Python package. Group::descriptor() is
/// unsuitable: it must always return the same descriptor, which stays open after the member leaves.
struct PythonGroup {
    static int duplicate_descriptor(const Group& group) { return group.duplicate_descriptor(); }
};
}  // namespace quorate

namespace quorate::python {

namespace {

using Clock = std::chrono::steady_clock;

void deliver_log(Component& component) {
    const std::shared_ptr<LogQueue> queue = component.log();
    SharedObject sink;
    LogLine line;
    for (; handlers_may_run() && queue->take(sink, line); sink = nullptr) {
        run_handler(sink, {to_python(line)});
    }
}

/// Waits up to `longest` for `descriptor` to become readable, with the GIL released. Returns the
/// result of ppoll(), which is negative after a signal.
int sleep_on(int descriptor, Duration longest) {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(longest);
    const timespec time{static_cast<time_t>(seconds.count()),
                        static_cast<long>((longest - seconds).count())};
    pollfd ready{descriptor, POLLIN, 0};
    return without_gil([&] { return ppoll(&ready, 1, &time, nullptr); });
}

bool is_in_handler(py::handle object) {
    const Handle* handle = Handle::of(object);
    return handle != nullptr && handle->component() && handle->component()->is_in_turn();
}

/// Implements Coordinator.dispatch(), and returns the number of events handled. If `until_woken` is
/// true, it returns once the Coordinator's descriptor has become readable, even if no handler ran.
std::size_t dispatch(py::handle self, py::handle timeout, py::handle max_events,
                     py::handle longest_sleep, py::handle until_woken) {
    const auto time = read_as<Duration>(timeout, "timeout");
    const Clock::time_point deadline = Clock::now() + time;
    const auto longest = read_as<Duration>(longest_sleep, "component_timeout");
    const std::size_t limit = max_events.is_none() ? std::numeric_limits<std::size_t>::max()
                                                   : read_as<std::size_t>(max_events, "max_events");
    if (is_in_handler(self)) return 0;
    const Handle* const handle = Handle::of(self);
    bool is_last = limit == 0;
    while (true) {
        int descriptor = -1;
        {
            const Turn turn(Turn::needed, {self});
            const auto coordinator = object_of<Coordinator>(self, "self");
            turn.component().count_dispatch();
            deliver_log(turn.component());
            if (turn.component().is_simulated()) {  // virtual time passes only in a C++ wait
                return raising_deferred([&] { return coordinator->dispatch(time, limit); });
            }
            const auto run = [&] { return coordinator->dispatch({}, limit); };
            if (const std::size_t handled = raising_deferred(run)) return handled;
            descriptor = coordinator->descriptor();
        }
        const Duration left = deadline - Clock::now();
        if (is_last || left <= Duration::zero() || handle->has_ended()) return 0;
        const int woken = sleep_on(descriptor, std::min(left, longest));
        check_signals();
        if (handle->has_ended()) return 0;
        is_last = woken < 0 || (woken > 0 && PyObject_IsTrue(until_woken.ptr()) == 1);
    }
}

/// Joins a prepared group without the component's lock, so that other threads can dispatch.
void join_prepared(py::handle self, py::handle type, py::handle instance, py::handle spec,
                   py::handle options) {
    const Turn turn(is_simulated(self) ? Turn::needed : Turn::not_needed, {self});
    const auto its_type = read_as<std::string>(type, "type");
    const auto its_instance = read_as<std::string>(instance, "instance");
    const auto its_spec = read_as<GroupSpec>(spec, "spec");
    const auto its_options = read_as<MemberOptions>(options, "options");
    Coordinator* const coordinator = object_of<Coordinator>(self, "self").get();
    auto pin = turn.component().pin();
    const JoinResult joined = without_gil([&] {
        const auto held = std::move(pin);
        return coordinator->join_group(its_type, its_instance, its_spec, its_options);
    });
    if (!joined) raise(joined.error());
}

/// Waits up to `timeout` for the outcome of `request`. On timeout, returns nullopt and sets
/// `timed_out` to the error.
KnownOutcome await_outcome(Group& group, RequestId request, Duration timeout, Error& timed_out) {
    Result<RequestDone> result = without_gil([&] { return group.await(request, timeout); });
    if (result) return std::move(*result);
    if (support::is_await_timeout(result.error())) {
        timed_out = result.error();
        return std::nullopt;
    }
    RequestDone failed;
    failed.error = result.error();
    return failed;
}

std::shared_ptr<RequestState> state_of(py::handle request) {
    return Handle::of(request) != nullptr ? object_of<RequestState>(request, "request")
                                          : std::make_shared<RequestState>();
}

/// Waits up to `timeout` for the outcome of a request of the group `self`, and stores it in
/// `state`. Holds the component's lock meanwhile. Returns the error of the timeout if `state` still
/// has no outcome.
Error fetch_outcome(py::handle self, RequestId request, Duration timeout, RequestState& state) {
    Error timed_out;
    const Turn turn(Turn::needed, {self});
    // Store the outcome before a deferred exception is raised, so that the caller can wait for the
    // request again.
    raising_deferred([&] {
        if (state.outcome) return Done{};
        KnownOutcome fetched =
            await_outcome(*object_of<Group>(self, "self"), request, timeout, timed_out);
        // A replica's handler may have waited for the same request meanwhile.
        if (!state.outcome) state.outcome = std::move(fetched);
        return Done{};
    });
    if (!state.outcome) return timed_out;
    static PyObject* const outcomes = PyUnicode_InternFromString("_outcomes");
    static PyObject* const untrack = PyUnicode_InternFromString("untrack");
    call(self.attr(outcomes).attr(untrack), {py::int_(request), py::none()});
    return {};
}

/// Returns whether `request` has been dispatched or waited for. Its failure stays unread.
bool is_complete(py::handle request) {
    return state_of(request)->outcome.has_value();
}

/// Returns the outcome of `request` if it has been dispatched or waited for, and otherwise None.
py::object known_outcome(py::handle request) {
    return to_python(state_of(request)->read());
}

/// Like wait(), but returns a failed outcome too. Returns None instead of waiting, be it for the
/// outcome or for the component's lock.
py::object poll_outcome(py::handle self, py::handle request) {
    const auto number = read_as<RequestId>(request, "request");
    const auto state = state_of(request);
    if (has_ended(self) || !Handle::of(self)->component()->is_in_other_turn()) {
        (void)fetch_outcome(self, number, Duration::zero(), *state);
    }
    return to_python(state->read());
}

py::object wait(py::handle self, py::handle request, py::handle timeout) {
    const auto number = read_as<RequestId>(request, "request");
    const auto time = std::max(read_as<Duration>(timeout, "timeout"), Duration::zero());
    const Clock::time_point deadline = Clock::now() + time;
    const auto state = state_of(request);
    const bool is_virtual = is_simulated(self);  // then one C++ wait covers the whole timeout
    // This thread holds the component's lock while Group::await() sleeps. Wait in slices of this
    // length and release the lock in between, so that other threads can use the component.
    constexpr Duration longest = std::chrono::milliseconds(2);
    while (true) {
        const Duration left = std::clamp<Duration>(deadline - Clock::now(), {}, longest);
        const Error timed_out = fetch_outcome(self, number, is_virtual ? time : left, *state);
        if (const KnownOutcome& known = state->read()) {
            if (known->error) raise(*known->error);
            return to_python(*known);
        }
        check_signals();
        if (is_virtual || Clock::now() >= deadline) raise(timed_out);
    }
}

py::list children(py::handle registry, py::handle path) {
    const auto parent = read_as<std::string>(path, "path");
    const Turn turn(Turn::needed, {registry});
    return list_of(object_of<Registry>(registry, "registry")->find(parent).children());
}

int duplicate_descriptor(py::handle group) {
    const Turn turn(Turn::not_needed, {group});
    return PythonGroup::duplicate_descriptor(*object_of<Group>(group, "group"));
}

void close_object(py::handle object) {
    if (Handle* found = Handle::of(object)) found->close();
}

void deliver_log_of(py::handle object) {
    const Turn turn(Turn::needed, {object});
    turn.component().count_dispatch();
    deliver_log(turn.component());
}

/// The representation of a DurationHistogram, which has no setters: its counts and its sum.
using HistogramState = std::array<std::uint64_t, DurationHistogram::ranges + 1>;

py::list save_histogram(py::handle self) {
    const auto state = std::bit_cast<HistogramState>(*object_of<DurationHistogram>(self, "self"));
    py::list saved;
    for (const std::uint64_t each : state) saved.append(each);
    return saved;
}

void restore_histogram(py::handle self, py::handle saved) {
    HistogramState state{};
    if (py::len(saved) != state.size()) {
        throw py::value_error("the pickled DurationHistogram has a different number of ranges");
    }
    for (std::size_t i = 0; i < state.size(); ++i) {
        state[i] = saved[py::int_(i)].cast<std::uint64_t>();
    }
    *object_of<DurationHistogram>(self, "self") = std::bit_cast<DurationHistogram>(state);
}

/// True once the interpreter that imported this module has been finalized.
bool was_finalized = false;

/// Returns the reason why the module cannot work in the calling interpreter, or null. The module's
/// static variables refer to Python objects, and PyGILState_Ensure() deadlocks in a subinterpreter.
const char* find_interpreter_problem() {
    if (PyInterpreterState_Get() != PyInterpreterState_Main()) {
        return "quorate cannot run in a subinterpreter: import it in the main interpreter "
               "(mod_wsgi: WSGIApplicationGroup %{GLOBAL}; uWSGI: --single-interpreter)";
    }
    return was_finalized ? "quorate cannot be imported again after Py_Finalize(): keep one "
                           "interpreter for the life of the process"
                         : nullptr;
}

/// Finishes initialization. quorate/__init__.py calls this after it has defined its classes.
void begin(py::handle package) {
    // A subinterpreter copies a module that is already loaded, without calling PyInit__native().
    if (const char* problem = find_interpreter_problem()) throw py::import_error(problem);
    Class::set_package(py::reinterpret_borrow<py::dict>(package));
    pthread_atfork(nullptr, nullptr, Component::disown_all);
}

}  // namespace

PYBIND11_MODULE(_native_checked, module) {
    module.attr("version") = QUORATE_VERSION;
    Py_AtExit([] { was_finalized = true; });
    define<begin>(module, "begin");
    define<Component::close_all>(module, "close_all");
    define<use_greenlets>(module, "use_greenlets");
    define<dispatch>(module, "dispatch");
    define<join_prepared>(module, "join_prepared");
    define<wait>(module, "wait");
    define<known_outcome>(module, "known_outcome");
    define<is_complete>(module, "is_complete");
    define<poll_outcome>(module, "poll_outcome");
    define<children>(module, "children");
    define<replicate>(module, "replicate");
    define<duplicate_descriptor>(module, "duplicate_descriptor");
    define<has_ended>(module, "has_ended");
    define<is_in_handler>(module, "is_in_handler");
    define<close_object>(module, "close");
    define<deliver_log_of>(module, "deliver_log");
    module.def("absent_node", [] { return to_python(Node()); });
    define<save_histogram>(module, "save_histogram");
    define<restore_histogram>(module, "restore_histogram");
    add_cached_items(module);
    add_options(module);
    add_registry(module);
    add_testing(module);
    add_generated(module);
}

/// The module's entry point. It checks the interpreter before pybind11 can deadlock in it.
// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming): Python sets the name
extern "C" PYBIND11_EXPORT PyObject* PyInit__native() {
    const char* const problem = find_interpreter_problem();
    if (problem == nullptr) return PyInit__native_checked();
    PyErr_SetString(PyExc_ImportError, problem);
    return nullptr;
}

}  // namespace quorate::python
