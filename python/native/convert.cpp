#include "python/native/convert.h"

#include <cxxabi.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdlib>
#include <exception>

#include "python/native/testing.h"

namespace quorate::python {

namespace {

PyObject* package_names = nullptr;

std::string name_of(const std::type_info& type) {
    const std::unique_ptr<char, decltype(&std::free)> name(
        abi::__cxa_demangle(type.name(), nullptr, nullptr, nullptr), &std::free);
    const std::string_view full = name ? name.get() : type.name();
    return std::string(full.substr(full.rfind(':') + 1));
}

/// Wraps `object` without taking ownership. The component owns it.
template <class T>
py::object borrowed(Class& type, T& object) {
    return type.adopt(std::shared_ptr<T>(&object, [](T*) {}), false);
}

py::handle group_attribute() {
    static PyObject* const name = PyUnicode_InternFromString("_group");
    return name;
}

struct SinkInPython {
    SharedObject sink;
    std::weak_ptr<LogQueue> queue;
    void operator()(const LogLine& line) const {
        if (const auto open = queue.lock()) open->add(sink, line);
    }
};

}  // namespace

void raise(const Error& error) {
    const py::object exception = to_python(error);
    PyErr_SetObject(py::type::handle_of(exception).ptr(), exception.ptr());
    throw py::error_already_set();
}

void wrong_type(py::handle given, const char* what, std::string_view wanted) {
    throw py::type_error(std::string(what) + " must be " + std::string(wanted) + ", not " +
                         Py_TYPE(given.ptr())->tp_name);
}

// ---- wrapped C++ objects ----

void attach_handle(py::handle to, std::shared_ptr<void> object, const std::type_info& type,
                   bool plain) {
    Handle::store(to, std::make_unique<Handle>(std::move(object), type, plain));
}

std::shared_ptr<void> object_of(py::handle from, const std::type_info& type, const char* what) {
    const Handle* handle = Handle::of(from);
    if (handle == nullptr || handle->type() != type) wrong_type(from, what, name_of(type));
    return handle->object();
}

bool has_ended(py::handle object) {
    const Handle* handle = Handle::of(object);
    return handle == nullptr || handle->has_ended();
}

void Class::set_package(const py::dict& package) {
    package_names = package.inc_ref().ptr();
}

py::handle Class::get() {
    if (type_ != nullptr) return type_;
    const std::string_view name = name_;
    const std::size_t dot = name.find('.');
    py::object found = py::handle(package_names)[py::str(name.substr(0, dot))];
    if (dot != name.npos) found = found.attr(py::str(name.substr(dot + 1)));
    return type_ = found.release().ptr();
}

py::handle Class::parts() {
    if (parts_ != nullptr) return parts_;
    // Avoid hasattr(): on an enum it runs Python code, and would swallow a KeyboardInterrupt raised
    // there.
    const bool is_enum =
        PyType_IsSubtype(reinterpret_cast<PyTypeObject*>(get().ptr()), &PyUnicode_Type) != 0;
    py::list fields;
    if (!is_enum) {
        for (const py::handle name : get().attr("__slots__")) fields.append(get().attr(name));
    }
    const py::object listed =
        call(reinterpret_cast<PyObject*>(&PyTuple_Type), {is_enum ? get() : py::handle(fields)});
    return parts_ = listed.inc_ref().ptr();
}

void Class::check(py::handle given, const char* what) {
    if (!py::isinstance(given, get())) wrong_type(given, what, name_);
}

py::object Class::allocate() {
    auto* const type = reinterpret_cast<PyTypeObject*>(get().ptr());
    return checked(PyBaseObject_Type.tp_new(type, py::tuple().ptr(), nullptr));
}

py::object Class::make(std::initializer_list<py::object> fields) {
    py::object made = allocate();
    PyObject* const* descriptor = PySequence_Fast_ITEMS(parts().ptr());
    for (const py::object& each : fields) {
        // Unlike setattr(), this needs no lookup by name, and works for a frozen dataclass.
        if (Py_TYPE(*descriptor)->tp_descr_set(*descriptor, made.ptr(), each.ptr()) != 0)
            throw py::error_already_set();
        ++descriptor;
    }
    return made;
}

py::object Class::enumerator(std::size_t index) {
    return py::reinterpret_borrow<py::tuple>(parts())[index];
}

std::size_t Class::index_of(py::handle given, const char* what) {
    if (!PyUnicode_CheckExact(given.ptr())) check(given, what);
    const auto all = py::reinterpret_borrow<py::tuple>(parts());
    for (std::size_t index = 0; index < all.size(); ++index) {
        if (given.equal(all[index])) return index;
    }
    throw py::value_error(std::string(what) + " must be one of " +
                          py::str(", ").attr("join")(all).cast<std::string>());
}

std::string Class::digits_of(py::handle given, const char* what) {
    std::string digits;
    if (given.is_none()) return digits;
    if (!PyUnicode_CheckExact(given.ptr())) check(given, what);
    read(given, digits, what);
    return digits;
}

// ---- to Python ----

py::object to_python(bool value) {
    return py::bool_(value);
}
py::object to_python(double value) {
    return py::float_(value);
}
py::object to_python(std::string_view text) {
    return checked(PyUnicode_DecodeUTF8(text.data(), std::ssize(text), "surrogateescape"));
}
py::object to_bytes(std::string_view data) {
    return checked(PyBytes_FromStringAndSize(data.data(), std::ssize(data)));
}
py::object to_bytes(const Payload& data) {
    return to_bytes(data.view());
}
py::object to_python(Duration time) {
    return to_python(std::chrono::duration<double>(time).count());
}
py::object to_python(std::chrono::steady_clock::time_point time) {
    return to_python(time.time_since_epoch());
}
py::object to_python(Done) {
    return py::none();
}

py::object to_python(const Error& error) {
    static constinit Class type("Error");
    return call(type.get(), {to_python(error.code), to_python(error.message)});
}

py::object to_python(const Request& request) {
    static constinit Class type("Request");
    if (!request) raise(request.error());
    return call(type.get(), {to_python(*request)});
}

py::object to_python(const JoinResult& joined) {
    if (!joined) raise(joined.error());
    return to_python(&*joined);
}

py::object to_python(Group* group) {
    static constinit Class type("Group");
    return group != nullptr ? borrowed(type, *group) : py::none();
}

py::object to_python(Registry& registry) {
    static constinit Class type("Registry");
    return borrowed(type, registry);
}

py::object to_python(const Node& node) {
    static constinit Class type("Node");
    py::list access;
    for (const Access& each : node.access()) access.append(to_python(each));
    const std::array<std::pair<const char*, py::object>, 13> fields{{
        {"exists", to_python(node.exists())},
        {"name", to_python(node.name())},
        {"data", to_bytes(node.data())},
        {"version", to_python(node.version())},
        {"created_at", to_python(node.created_at())},
        {"changed_at", to_python(node.changed_at())},
        {"created_ms", to_python(node.created_ms())},
        {"changed_ms", to_python(node.changed_ms())},
        {"ephemeral", to_python(node.ephemeral())},
        {"children_version", to_python(node.children_version())},
        {"children_changed_at", to_python(node.children_changed_at())},
        {"access_version", to_python(node.access_version())},
        {"access", access},
    }};
    // Creating and hashing the keys for each node would cost more than all the values.
    static std::array<PyObject*, fields.size()> keys{};
    const py::dict copied;
    for (std::size_t i = 0; i < keys.size(); ++i) {
        if (keys[i] == nullptr)
            keys[i] = checked(PyUnicode_InternFromString(fields[i].first)).release().ptr();
        copied[py::handle(keys[i])] = fields[i].second;
    }
    py::object made = type.allocate();
    made.attr("_read") = copied;
    return made;
}

py::object to_python(const LogSink& sink) {
    const auto* in_python = sink.target<SinkInPython>();
    return py::reinterpret_borrow<py::object>(in_python ? in_python->sink.get() : Py_None);
}

// ---- from Python ----

void read(py::handle from, bool& value, const char* what) {
    // Do not accept every truthy value, or a vote given as the string "no" would count as yes.
    // NumPy's bool is matched by name because it is not a subclass of bool or int.
    const bool is_numpys = std::string_view(Py_TYPE(from.ptr())->tp_name).starts_with("numpy.bool");
    if (!PyLong_Check(from.ptr()) && !is_numpys) wrong_type(from, what, "True or False");
    value = py::bool_(py::reinterpret_borrow<py::object>(from));
}

void read(py::handle from, double& value, const char* what) {
    if (PyNumber_Check(from.ptr()) == 0) wrong_type(from, what, "a number");
    value = py::float_(py::reinterpret_borrow<py::object>(from));
    if (std::isnan(value)) throw py::value_error(std::string(what) + " must be a number, not NaN");
}

py::int_ read_integer(py::handle from, const py::int_& least, const py::int_& most,
                      const char* what) {
    if (PyIndex_Check(from.ptr()) == 0) wrong_type(from, what, "an integer");
    py::int_ number = checked(PyNumber_Index(from.ptr()));
    if (least <= number && number <= most) return number;
    throw py::value_error(py::str("{} must be from {} to {}").format(what, least, most));
}

void read(py::handle from, std::string& text, const char* what) {
    auto bytes = py::reinterpret_borrow<py::object>(from);
    if (PyObject_CheckBuffer(from.ptr()) != 0) {
        bytes = checked(PyBytes_FromObject(from.ptr()));
    } else if (!PyUnicode_Check(from.ptr())) {
        if (!py::hasattr(from, "__fspath__")) wrong_type(from, what, "str or bytes");
        bytes = checked(PyOS_FSPath(from.ptr()));
    }
    if (PyUnicode_Check(bytes.ptr())) {
        bytes = checked(PyUnicode_AsEncodedString(bytes.ptr(), "utf-8", "surrogateescape"));
    }
    text.assign(PyBytes_AS_STRING(bytes.ptr()), PyBytes_GET_SIZE(bytes.ptr()));
}

void read(py::handle from, Payload& data, const char* what) {
    // Copy the data. Otherwise the worker thread would need the GIL to release the Python object.
    std::string text;
    read(from, text, what);
    data = Payload(std::move(text));
}

void read(py::handle from, Duration& time, const char* what) {
    double seconds = 0;
    read(from, seconds, what);
    constexpr double most = 4e9;  // 126 years; the sum of two such durations cannot overflow
    time = Duration(std::llround(std::clamp(seconds, -most, most) * 1e9));
}

void read(py::handle from, std::chrono::steady_clock::time_point& time, const char* what) {
    Duration since_epoch{};
    read(from, since_epoch, what);
    time = std::chrono::steady_clock::time_point(since_epoch);
}

void read(py::handle from, Error& error, const char* what) {
    static constinit Class type("Error");
    type.check(from, what);
    read(from.attr("code"), error.code, what);
    read(from.attr("message"), error.message, what);
}

void read(py::handle from, const Group*& group, const char* what) {
    group = object_of<Group>(from, what).get();
}

py::object read_buffer(py::handle from, bool writable, const char* what) {
    if (PyObject_CheckBuffer(from.ptr()) != 0) {
        py::object view = checked(PyMemoryView_FromObject(from.ptr()));
        const Py_buffer* buffer = PyMemoryView_GET_BUFFER(view.ptr());
        const bool is_contiguous = PyBuffer_IsContiguous(buffer, 'C') != 0;
        if (is_contiguous && (!writable || buffer->readonly == 0)) return view;
    }
    wrong_type(from, what,
               writable ? "a writable, contiguous buffer such as a bytearray"
                        : "a contiguous bytes-like object");
}

SharedObject read_function(py::handle from, const char* what) {
    if (from.is_none()) return nullptr;
    if (PyCallable_Check(from.ptr()) == 0) wrong_type(from, what, "a function");
    return keep(from);
}

void refuse_none(py::handle from, const char* what) {
    if (from.is_none()) wrong_type(from, what, "a function");
}

void read(py::handle from, LogSink& sink, const char* what) {
    const SharedObject function = read_function(from, what);
    const std::shared_ptr<Component> component = Component::current();
    if (function) sink = SinkInPython{function, component ? component->log() : nullptr};
}

void read(py::handle from, std::function<void(Registration&)>& add, const char* what) {
    const SharedObject function = read_function(from, what);
    if (!function) return;
    add = [function](Registration& server) {
        const py::object shown = to_python(server);
        call(function.get(), {shown});
        server.properties.clear();
        for (const auto& [name, value] : py::dict(shown.attr("properties"))) {
            std::string key;
            read(name, key, "a property's name");
            read(value, server.properties[key], "a property");
        }
    };
}

std::function<void(const ActionDue&)> read_actuator(py::handle from) {
    const SharedObject function = read_function(from, "actuator");
    if (!function) return {};
    if (Component::current()->is_simulated()) return simulated_actuator(function);
    return [function](const ActionDue& due) {
        Component::in_actuator = true;  // never reset: the action thread runs no other Python code
        const WithGil locked;
        try {
            run_handler(function, {to_python(due)});
        } catch (py::error_already_set& raised) {
            raised.discard_as_unraisable("an actuator");
        }
    };
}

const KnownOutcome& RequestState::read() {
    if (const SharedObject report = std::exchange(unread, nullptr)) {
        call(py::handle(report.get()).attr("cancel"), {});
    }
    return outcome;
}

Asking::Asking(py::handle of, const char* function, py::handle done)
    : function_(function), done_(read_function(done, "done")) {
    group_ = of.attr(group_attribute());
}

Completion Asking::completion() const {
    if (done_) {
        return [done = done_, state = state_](const RequestDone& result) {
            if (state.use_count() > 1) state->outcome = result;
            if (handlers_may_run()) run_handler(done, {to_python(result)});
        };
    }
    // The completion must not refer to the Group, or the Coordinator could not be collected.
    static PyObject* const name = PyUnicode_InternFromString("_outcomes");
    return [outcomes = keep(group_.attr(name)), function = function_,
            state = state_](const RequestDone& result) {
        // Create the report first. It runs Python code, so another thread could read the outcome
        // in between, and would miss the report that it must cancel.
        std::exception_ptr interrupted;  // such as KeyboardInterrupt; it must not lose the outcome
        try {
            if (result.error) {
                const py::object report = call(py::handle(outcomes.get()).attr("unread"),
                                               {py::str(function), to_python(*result.error)});
                if (!report.is_none()) state->unread = keep(report);
            }
        } catch (const py::error_already_set&) {
            interrupted = std::current_exception();
        }
        if (state.use_count() > 1) state->outcome = result;
        static PyObject* const untrack = PyUnicode_InternFromString("untrack");
        call(py::handle(outcomes.get()).attr(untrack), {py::int_(result.request), py::none()});
        if (interrupted) std::rethrow_exception(interrupted);
    };
}

py::object Asking::asked(const Request& request) const {
    py::object made = to_python(request);
    attach(made, state_, true);
    made.attr(group_attribute()) = group_;
    return made;
}

bool handlers_may_run() {
    const std::shared_ptr<Component> component = Component::current();
    return component && !component->has_ended();
}

py::object run_handler(const SharedObject& handler, std::initializer_list<py::handle> arguments) {
    const SharedObject running = handler;  // keeps the handler alive if it replaces itself
    py::object result = call(running.get(), arguments);
    if (PyCoro_CheckExact(result.ptr())) {
        result.attr("close")();
        throw py::type_error(
            "a handler cannot be a coroutine function: use `async for event in group`, "
            "or a regular handler that calls asyncio.create_task()");
    }
    return result;
}

}  // namespace quorate::python
