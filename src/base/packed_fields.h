// Encodes a list of fields as consecutive little-endian numbers of `width` bytes each.
//
//   const std::string bytes = pack(state.term, state.voted_for);
//   if (!unpack(view, state.term, state.voted_for)) …
//
// A field is an integer, a bool, a duration in nanoseconds, an id (two numbers, the high half
// first), or a tuple or array of fields. A function that returns std::tie() of a record's fields
// thus serves both directions. The width never depends on a field's type.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>

#include "base/little_endian.h"

namespace quorate::base {

template <class Field, class Visit>
void for_each_number(Field&& field, const Visit& visit) {
    if constexpr (requires { field.high; }) {
        visit(field.high);
        visit(field.low);
    } else if constexpr (requires { std::tuple_size<std::remove_cvref_t<Field>>::value; }) {
        std::apply([&](auto&... each) { (for_each_number(each, visit), ...); }, field);
    } else {
        visit(field);
    }
}

template <std::size_t width = 8, class... Fields>
std::size_t packed_size(const Fields&... fields) {
    std::size_t bytes = 0;
    for_each_number(std::tie(fields...), [&](const auto&) { bytes += width; });
    return bytes;
}

/// Writes packed_size() bytes to `at`, and returns their end.
template <std::size_t width = 8, class... Fields>
char* pack_into(char* at, const Fields&... fields) {
    for_each_number(std::tie(fields...), [&]<class Number>(const Number& number) {
        char bytes[8];
        if constexpr (std::is_class_v<Number>) {
            store_le64(bytes, static_cast<std::uint64_t>(number.count()));
        } else {
            store_le64(bytes, static_cast<std::uint64_t>(number));
        }
        at = std::copy_n(bytes, width, at);
    });
    return at;
}

template <class... Fields>
std::string pack(const Fields&... fields) {
    std::string bytes(packed_size(fields...), '\0');
    pack_into(bytes.data(), fields...);
    return bytes;
}

/// Removes `fields` from the front of `bytes`. Returns false, and changes nothing, if `bytes` is
/// too short.
template <std::size_t width = 8, class... Fields>
bool unpack(std::string_view& bytes, Fields&&... fields) {
    if (bytes.size() < packed_size<width>(fields...)) return false;
    for_each_number(std::tie(fields...), [&]<class Number>(Number& number) {
        char padded[8] = {};
        std::copy_n(bytes.data(), width, padded);
        bytes.remove_prefix(width);
        number = static_cast<Number>(load_le64(padded));
    });
    return true;
}

}  // namespace quorate::base
