// Values between C++ and Python: to_python() and read(). These are the plain ones. Those of the
// headers' structs and enums are generated; containers.h has what is made of others.
//
// read() throws TypeError or ValueError, with a sentence that begins with `what`. Everything needs
// the interpreter's lock.
#pragma once

#include <chrono>
#include <concepts>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <typeinfo>

#include "python/native/component.h"
#include "quorate/coordinator.h"
#include "quorate/recipes/queue.h"
#include "quorate/recipes/servers.h"
#include "quorate/registry.h"

namespace quorate::python {

[[noreturn]] void raise(const Error& error);
[[noreturn]] void wrong_type(py::handle given, const char* what, std::string_view wanted);

// ---- objects of C++'s classes ----

void attach_handle(py::handle to, std::shared_ptr<void> object, const std::type_info& type,
                   bool plain);
template <class T>
void attach(py::handle to, std::shared_ptr<T> object, bool plain) {
    attach_handle(to, std::move(object), typeid(T), plain);
}
std::shared_ptr<void> object_of(py::handle from, const std::type_info& type, const char* what);
/// It lives as long as the result, though Python may close it meanwhile.
template <class T>
std::shared_ptr<T> object_of(py::handle from, const char* what) {
    return std::static_pointer_cast<T>(object_of(from, typeid(T), what));
}
/// The one that is at its path now.
template <>
std::shared_ptr<Node> object_of<Node>(py::handle from, const char* what);
bool has_ended(py::handle object);

/// A class of the package, by its name. It is looked up at the first use, and kept for ever.
class Class {
public:
    constexpr explicit Class(const char* name) : name_(name) {}
    /// Where the names stand.
    static void look_in(const py::dict& package);

    py::handle get();
    void check(py::handle given, const char* what);
    /// An object of it. No __init__ runs.
    py::object allocate();
    template <class T>
    py::object adopt(std::shared_ptr<T> object, bool plain) {
        py::object made = allocate();
        attach(made, std::move(object), plain);
        return made;
    }
    /// Of a dataclass: all fields, in their order.
    py::object make(std::initializer_list<py::object> fields);
    py::object enumerator(std::size_t index);
    /// Of an enumerator, or of its word.
    std::size_t index_of(py::handle given, const char* what);
    py::object id(const std::string& digits);
    template <class Id>
    Id id_of(py::handle given, const char* what) {
        const std::string digits = digits_of(given, what);
        const std::optional<Id> found = digits.empty() ? Id() : Id::from_hex(digits);
        if (!found) throw py::value_error(std::string(what) + " must be 32 hexadecimal digits");
        return *found;
    }

private:
    std::string digits_of(py::handle given, const char* what);
    /// A tuple of a dataclass's names, or of an enum's enumerators.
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
/// Bytes that are no UTF-8 become lone surrogates, as in file names. read() turns them back.
py::object to_python(std::string_view text);
py::object to_bytes(std::string_view data);
py::object to_bytes(const Payload& data);
py::object to_python(Duration time);
/// As time.monotonic() counts.
py::object to_python(std::chrono::steady_clock::time_point time);
py::object to_python(Done);
py::object to_python(const Error& error);
py::object to_python(const Request& request);
py::object to_python(const JoinResult& joined);
py::object to_python(Group* group);
py::object to_python(Registry& registry);
/// A copy of what it says of itself.
py::object to_python(const Node& node);
py::object to_python(const LogSink& sink);
// Generated.
py::object to_python(const ErrorCode& value);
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
py::int_ whole_number(py::handle from, const py::int_& least, const py::int_& most,
                      const char* what);
template <std::integral Number>
void read(py::handle from, Number& value, const char* what) {
    using Limits = std::numeric_limits<Number>;
    value = whole_number(from, Limits::min(), Limits::max(), what).template cast<Number>();
}
/// Of str, of a path, or of anything that holds bytes.
void read(py::handle from, std::string& text, const char* what);
void read(py::handle from, Payload& data, const char* what);
void read(py::handle from, Duration& time, const char* what);
void read(py::handle from, Error& error, const char* what);
void read(py::handle from, const Group*& group, const char* what);
void read(py::handle from, LogSink& sink, const char* what);
void read(py::handle from, std::function<void(Registration&)>& add, const char* what);
void read(py::handle from, ErrorCode& value, const char* what);  // generated
/// Null for None.
Kept read_function(py::handle from, const char* what);
/// For a function that C++ calls without looking.
void refuse_none(py::handle from, const char* what);
/// It runs on the group's action thread.
std::function<void(const ActionDue&)> read_actuator(py::handle from);

/// The outcome of a request, once it was told.
using KnownOutcome = std::optional<RequestDone>;

/// A request while it is made. Python's Request keeps the outcome, so that wait() finds it even
/// if another thread has dispatched it.
class Asking {
public:
    explicit Asking(py::handle done) : done_(read_function(done, "done")) {}
    Completion completion() const;
    /// `of`: a Group, or what has one as `_group`.
    py::object asked(py::handle of, const Request& request) const;

private:
    Kept done_;
    std::shared_ptr<KnownOutcome> outcome_ = std::make_shared<KnownOutcome>();
};

/// False once the component is closed: a handler may do that in the middle of a dispatch.
bool handlers_may_run();
/// Its exception passes through dispatch().
py::object run_handler(const Kept& handler, std::initializer_list<py::handle> arguments);

}  // namespace quorate::python
