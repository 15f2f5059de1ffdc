// Defines the extension module quorate._native: the generated bindings, and the hand-written
// blocking calls. These release the GIL while they sleep, and check for signals after each sleep.
// To let other threads use the component, dispatch() sleeps without the component's lock, and
// wait() releases that lock at short intervals.
#include <poll.h>
#include <pthread.h>

#include <algorithm>
#include <chrono>
#include <limits>

#include "python/native/containers.h"
#include "python/native/state_machine.h"
#include "quorate/version.h"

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
                     py::handle longest_sleep, bool until_woken) {
    const Clock::time_point deadline = Clock::now() + read_as<Duration>(timeout, "timeout");
    const auto longest = read_as<Duration>(longest_sleep, "component_timeout");
    const std::size_t limit = max_events.is_none() ? std::numeric_limits<std::size_t>::max()
                                                   : read_as<std::size_t>(max_events, "max_events");
    if (is_in_handler(self)) return 0;
    bool is_last = limit == 0;
    while (true) {
        int descriptor = -1;
        {
            const Turn turn(Turn::needed, {self});
            const auto coordinator = object_of<Coordinator>(self, "self");
            turn.component().count_dispatch();
            deliver_log(turn.component());
            const auto run = [&] { return coordinator->dispatch({}, limit); };
            if (const std::size_t handled = raising_deferred(run)) return handled;
            descriptor = coordinator->descriptor();
        }
        const Duration left = deadline - Clock::now();
        if (is_last || left <= Duration::zero() || has_ended(self)) return 0;
        const int woken = sleep_on(descriptor, std::min(left, longest));
        check_signals();
        if (has_ended(self)) return 0;
        is_last = woken < 0 || (woken > 0 && until_woken);
    }
}

/// Waits up to `timeout` for the outcome of `request`. Returns nullopt on timeout.
KnownOutcome await_outcome(Group& group, RequestId request, Duration timeout) {
    const auto is = [](const Result<RequestDone>& told, ErrorCode code) {
        return !told && told.error().code == code;
    };
    Result<RequestDone> told = without_gil([&] { return group.await(request, timeout); });
    if (is(told, ErrorCode::unknown_outcome)) {
        // unknown_outcome means either that await() timed out or that this is the request's
        // outcome. In the second case the request is now forgotten, so another await() fails with
        // bad_argument.
        Result<RequestDone> again = group.await(request, Duration::zero());
        if (is(again, ErrorCode::unknown_outcome)) return std::nullopt;
        if (!is(again, ErrorCode::bad_argument)) told = std::move(again);
    }
    if (told) return std::move(*told);
    RequestDone failed;
    failed.error = told.error();
    return failed;
}

py::object wait(py::handle self, py::handle request, py::handle timeout) {
    const auto number = read_as<RequestId>(request, "request");
    const Clock::time_point deadline = Clock::now() + read_as<Duration>(timeout, "timeout");
    const auto outcome = Handle::of(request) != nullptr
                             ? object_of<KnownOutcome>(request, "request")
                             : std::make_shared<KnownOutcome>();
    // This thread holds the component's lock while Group::await() sleeps. Wait in slices of this
    // length and release the lock in between, so that other threads can use the component.
    constexpr Duration longest = std::chrono::milliseconds(2);
    while (true) {
        {
            const Turn turn(Turn::needed, {self});
            const Duration left = std::clamp<Duration>(deadline - Clock::now(), {}, longest);
            // Store the outcome before a deferred exception is raised, so that the caller can
            // wait for the request again.
            raising_deferred([&] {
                if (!*outcome)
                    *outcome = await_outcome(*object_of<Group>(self, "self"), number, left);
                return Done{};
            });
        }
        if (const KnownOutcome& known = *outcome) {
            if (known->error) raise(*known->error);
            return to_python(*known);
        }
        check_signals();
        if (Clock::now() >= deadline) {
            raise({ErrorCode::unknown_outcome, "timed out waiting for request " +
                                                   std::to_string(number) +
                                                   ": its outcome will be delivered as an event"});
        }
    }
}

py::list children(py::handle registry, py::handle path) {
    const auto parent = read_as<std::string>(path, "path");
    const Turn turn(Turn::needed, {registry});
    return list_of(object_of<Registry>(registry, "registry")->find(parent).children());
}

/// Finishes initialization. quorate/__init__.py calls this after it has defined its classes.
void begin(const py::dict& package) {
    Class::set_package(package);
    pthread_atfork(nullptr, nullptr, Component::disown_all);
    py::module_::import("atexit").attr("register")(py::cpp_function(Component::close_all));
}

}  // namespace

PYBIND11_MODULE(_native, module) {
    const py::class_<Handle> handle(module, "Handle");
    module.attr("version") = QUORATE_VERSION;
    module.def("begin", begin);
    module.def("dispatch", dispatch);
    module.def("wait", wait);
    module.def("children", children);
    module.def("replicate", replicate);
    module.def("has_ended", has_ended);
    module.def("is_in_handler", is_in_handler);
    module.def("close", [](py::handle object) {
        if (Handle* found = Handle::of(object)) found->close();
    });
    module.def("deliver_log", [](py::handle object) {
        const Turn turn(Turn::needed, {object});
        turn.component().count_dispatch();
        deliver_log(turn.component());
    });
    module.def("absent_node", [] { return to_python(Node()); });
    module.def("copy_histogram", [](py::handle histogram) {
        return to_python(*object_of<DurationHistogram>(histogram, "self"));
    });
    add_generated(module);
}

}  // namespace quorate::python
