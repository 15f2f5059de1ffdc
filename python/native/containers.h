// Defines to_python() and read() for compound values: containers, results and handlers.
//
// Include this header after the declarations of the generated conversions, because its templates
// call them.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "python/native/convert.h"

namespace quorate::python {

// ---- to Python ----

template <class Name, class Value>
py::object to_python(const std::pair<Name, Value>& pair) {
    return py::make_tuple(to_python(pair.first), to_python(pair.second));
}

template <class Range>
py::list list_of(const Range& range) {
    py::list list;
    for (const auto& each : range) list.append(to_python(each));
    return list;
}
template <class T>
py::object to_python(const std::vector<T>& values) {
    return list_of(values);
}
template <class T, std::size_t Size>
py::object to_python(const std::array<T, Size>& values) {
    return list_of(values);
}
template <class T>
py::object to_python(const std::set<T>& values) {
    return py::set(list_of(values));
}
template <class Name, class Value>
py::object to_python(const std::map<Name, Value>& values) {
    return py::dict(list_of(values));
}
template <class... T>
py::object to_python(const std::variant<T...>& one) {
    return std::visit([](const auto& value) { return to_python(value); }, one);
}
template <class T>
py::object to_python(const std::optional<T>& value) {
    return value ? to_python(*value) : py::none();
}
/// Returns None. This overload is used only to convert the default values of options, in which
/// every std::function is empty.
template <class Signature>
py::object to_python(const std::function<Signature>&) {
    return py::none();
}

template <class T>
py::object to_python(Result<T>&& result) {
    if (!result) raise(result.error());
    return to_python(std::move(*result));
}

/// Converts an argument for a Python handler. Strings become bytes, and an error is passed as an
/// Error object instead of being raised.
template <class T>
py::object to_handler(T&& value) {
    if constexpr (std::is_same_v<std::remove_cvref_t<T>, std::string>) {
        return to_bytes(value);
    } else if constexpr (requires { value.error().code; }) {
        return value ? to_python(*value) : to_python(value.error());
    } else {
        return to_python(std::forward<T>(value));
    }
}

// ---- from Python ----

template <class T>
T read_as(py::handle from, const char* what);

template <class T>
void read(py::handle from, std::optional<T>& value, const char* what) {
    value = from.is_none() ? std::nullopt : std::optional(read_as<T>(from, what));
}

/// Returns the items of an iterable as a tuple, so that they cannot change during conversion.
/// Rejects str and bytes, which would otherwise be split into characters.
inline py::tuple items_of(py::handle from, const char* what) {
    const bool is_text = PyUnicode_Check(from.ptr()) || PyBytes_Check(from.ptr());
    if (is_text || !py::isinstance<py::iterable>(from)) wrong_type(from, what, "a list");
    return checked(PySequence_Tuple(from.ptr()));
}
inline py::tuple items_of(py::handle from, std::size_t count, const char* what) {
    py::tuple items = items_of(from, what);
    if (items.size() == count) return items;
    throw py::value_error(std::string(what) + " must have " + std::to_string(count) + " items");
}

template <class Name, class Value>
void read(py::handle from, std::pair<Name, Value>& pair, const char* what) {
    const py::tuple items = items_of(from, 2, what);
    pair = {read_as<Name>(items[0], what), read_as<Value>(items[1], what)};
}
template <class T>
void read(py::handle from, std::vector<T>& values, const char* what) {
    values.clear();
    for (const py::handle each : items_of(from, what)) values.push_back(read_as<T>(each, what));
}
template <class T, std::size_t Size>
void read(py::handle from, std::array<T, Size>& values, const char* what) {
    const py::tuple items = items_of(from, Size, what);
    for (std::size_t index = 0; index < Size; ++index) read(items[index], values[index], what);
}
template <class Name, class Value>
void read(py::handle from, std::map<Name, Value>& values, const char* what) {
    if (!py::hasattr(from, "items")) wrong_type(from, what, "a dict");
    const auto pairs = read_as<std::vector<std::pair<Name, Value>>>(from.attr("items")(), what);
    values = {pairs.begin(), pairs.end()};
}

template <class Answer, class... Arguments>
void read(py::handle from, std::function<Answer(Arguments...)>& handler, const char* what) {
    const SharedObject function = read_function(from, what);
    if (!function) return;
    handler = [=](Arguments... arguments) {
        const WithGil locked;  // Group::await() runs the handlers of a Replicated without the GIL
        if (!handlers_may_run()) return Answer();
        const py::object answer =
            run_handler(function, {to_handler(std::forward<Arguments>(arguments))...});
        if constexpr (!std::is_void_v<Answer>) return read_as<Answer>(answer, what);
    };
}

template <class T>
T read_as(py::handle from, const char* what) {
    if constexpr (std::is_same_v<T, Queue::Priority>) {
        return T(read_as<std::uint32_t>(from, what));
    } else {
        T value{};
        read(from, value, what);
        return value;
    }
}

}  // namespace quorate::python
