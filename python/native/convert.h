// Converts values from C++ to Python (to_python()) and back (read()). This header covers the basic
// types. The conversions for the public headers' structs and enums are generated, and containers.h
// covers compound values.
//
// read() throws TypeError or ValueError with a message that starts with `what`, the name of the
// argument. The caller of every function must hold the GIL.
#pragma once

#include <chrono>
#include <concepts>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>

#include "python/native/component.h"
#include "quorate/coordinator.h"
#include "quorate/recipes/queue.h"
#include "quorate/recipes/servers.h"
#include "quorate/registry.h"

namespace quorate::python {

[[noreturn]] void raise(const Error& error);
[[noreturn]] void wrong_type(py::handle given, const char* what, std::string_view wanted);

// ---- wrapped C++ objects ----

void attach_handle(py::handle to, std::shared_ptr<void> object, const std::type_info& type,
                   bool plain);
template <class T>
void attach(py::handle to, std::shared_ptr<T> object, bool plain) {
    attach_handle(to, std::move(object), typeid(T), plain);
}
std::shared_ptr<void> object_of(py::handle from, const std::type_info& type, const char* what);
/// Returns the C++ object that `from` wraps. The pointer keeps the object alive even if Python
/// closes it, unless the wrapper only borrows the object, as it does a Group or a Registry.
template <class T>
std::shared_ptr<T> object_of(py::handle from, const char* what) {
    return std::static_pointer_cast<T>(object_of(from, typeid(T), what));
}
bool has_ended(py::handle object);

/// Refers to a Python class of the package by name. The class is looked up on first use and cached
/// permanently.
class Class {
public:
    constexpr explicit Class(const char* name) : name_(name) {}
    /// Sets the dictionary in which class names are looked up.
    static void set_package(const py::dict& package);

    py::handle get();
    void check(py::handle given, const char* what);
    /// Creates an instance without running __init__.
    py::object allocate();
    template <class T>
    py::object adopt(std::shared_ptr<T> object, bool plain) {
        py::object made = allocate();
        attach(made, std::move(object), plain);
        return made;
    }
    /// Creates a dataclass instance from the values of all its fields, in declaration order.
    py::object make(std::initializer_list<py::object> fields);
    py::object enumerator(std::size_t index);
    /// Returns the index of `given`, which is an enumerator or an enumerator's name.
    std::size_t index_of(py::handle given, const char* what);
    /// Returns the Python id for `value`. Consecutive events mostly have the same sender, so the
    /// last object of each type is reused.
    template <class Id>
    py::object id(Id value) {
        static Id last_value;
        static PyObject* last = nullptr;
        if (last != nullptr && value == last_value) return py::reinterpret_borrow<py::object>(last);
        py::object made = call(get(), {py::str(value ? value.hex() : std::string())});
        last_value = value;
        Py_XSETREF(last, made.inc_ref().ptr());
        return made;
    }
    template <class Id>
    Id id_of(py::handle given, const char* what) {
        const std::string digits = digits_of(given, what);
        const std::optional<Id> found = digits.empty() ? Id() : Id::from_hex(digits);
        if (!found) throw py::value_error(std::string(what) + " must be 32 hexadecimal digits");
        return *found;
    }

private:
    std::string digits_of(py::handle given, const char* what);
    /// Returns a tuple of the descriptors of the dataclass's fields, or of the enum's enumerators.
    py::handle parts();

    const char* name_;
    PyObject* type_ = nullptr;
    PyObject* parts_ = nullptr;
};

// ---- to Python ----

py::object to_python(bool value);
py::object to_python(double value);
template <std::integral Number>
py::object to_python(Number value) {
    return py::int_(value);
}
/// Decodes UTF-8. Invalid bytes become lone surrogates, as in Python file names; read() restores
/// them.
py::object to_python(std::string_view text);
py::object to_bytes(std::string_view data);
py::object to_bytes(const Payload& data);
py::object to_python(Duration time);
/// Returns seconds on the clock of time.monotonic().
py::object to_python(std::chrono::steady_clock::time_point time);
py::object to_python(Done);
py::object to_python(const Error& error);
py::object to_python(const Request& request);
py::object to_python(const JoinResult& joined);
py::object to_python(Group* group);
py::object to_python(Registry& registry);
/// Copies the node's data and metadata into a Python Node.
py::object to_python(const Node& node);
py::object to_python(const LogSink& sink);
// The generator defines the following functions.
py::object to_python(const ErrorCode& value);
py::object to_python(const PartDone& value);
py::object to_python(const RequestDone& value);
py::object to_python(const ActionDue& value);
py::object to_python(const LogLine& value);
py::object to_python(const Registration& value);
py::object to_python(const Access& value);
py::object to_python(const DurationHistogram& value);
void add_generated(py::module_& module);

// ---- from Python ----

void read(py::handle from, bool& value, const char* what);
void read(py::handle from, double& value, const char* what);
py::int_ read_integer(py::handle from, const py::int_& least, const py::int_& most,
                      const char* what);
template <std::integral Number>
void read(py::handle from, Number& value, const char* what) {
    using Limits = std::numeric_limits<Number>;
    value = read_integer(from, Limits::min(), Limits::max(), what).template cast<Number>();
}
/// Accepts a str, a path-like object or a bytes-like object.
void read(py::handle from, std::string& text, const char* what);
void read(py::handle from, Payload& data, const char* what);
void read(py::handle from, Duration& time, const char* what);
void read(py::handle from, std::chrono::steady_clock::time_point& time, const char* what);
void read(py::handle from, Error& error, const char* what);
void read(py::handle from, const Group*& group, const char* what);
void read(py::handle from, LogSink& sink, const char* what);
void read(py::handle from, std::function<void(Registration&)>& add, const char* what);
void read(py::handle from, ErrorCode& value, const char* what);      // generated
void read(py::handle from, GroupSpec& value, const char* what);      // generated
void read(py::handle from, MemberOptions& value, const char* what);  // generated

/// The memory of a bytes-like object, which cannot be resized or freed while `view` exists.
template <class Byte>
struct Buffer {
    py::object view;
    operator std::span<Byte>() const {
        const Py_buffer& buffer = *PyMemoryView_GET_BUFFER(view.ptr());
        return {static_cast<Byte*>(buffer.buf), static_cast<std::size_t>(buffer.len)};
    }
};
/// Returns a memoryview of `from`, which must be a contiguous bytes-like object.
py::object read_buffer(py::handle from, bool writable, const char* what);
template <class Byte>
void read(py::handle from, Buffer<Byte>& buffer, const char* what) {
    buffer.view = read_buffer(from, !std::is_const_v<Byte>, what);
}

/// Returns a reference to the callable `from`, or null if `from` is None.
SharedObject read_function(py::handle from, const char* what);
/// Throws TypeError if `from` is None. Used for callbacks that C++ calls without a null check.
void refuse_none(py::handle from, const char* what);
/// Wraps a Python actuator in a function that acquires the GIL on the group's action thread.
/// Returns an empty function for None.
std::function<void(const ActionDue&)> read_actuator(py::handle from);

/// The outcome of a request; empty until the outcome has been reported.
using KnownOutcome = std::optional<RequestDone>;

/// The state that a request's completion shares with its Python Request object.
struct RequestState {
    /// Returns the outcome, and cancels the report of an unread failure.
    const KnownOutcome& read();

    KnownOutcome outcome;
    /// After a failure that no callback received: the object that logs the failure when it is
    /// released (Unread in quorate/_failures.py).
    SharedObject unread;
};

/// Connects a request that is being submitted to its Python Request object. That object stores the
/// outcome, so that wait() finds it even if another thread has dispatched it.
class Asking {
public:
    /// `of` is an object whose `_group` attribute is the Python Group that receives the request.
    /// `function` names the request in the log, and must be a literal.
    Asking(py::handle of, const char* function, py::handle done);
    Completion completion() const;
    /// Returns the Python Request for `request`, or raises the error if the submission failed.
    py::object asked(const Request& request) const;

private:
    py::object group_;
    const char* function_;
    SharedObject done_;
    std::shared_ptr<RequestState> state_ = std::make_shared<RequestState>();
};

/// Returns whether this thread is inside a call on a component that is still open. A handler may
/// close the component in the middle of a dispatch, and the remaining handlers must then not run.
bool handlers_may_run();
/// Calls a Python handler and returns its result. Throws the handler's exception, or TypeError if
/// the handler is a coroutine function.
py::object run_handler(const SharedObject& handler, std::initializer_list<py::handle> arguments);

}  // namespace quorate::python
