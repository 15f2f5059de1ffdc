// Derives the names of an enum's values from its declaration, at compile time. The enum must be an
// `enum class` whose values count up from 0.
//
// C++20 has no reflection, but g++ and clang spell a template's arguments in __PRETTY_FUNCTION__.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>
#include <utility>

namespace quorate::support {

namespace detail {

/// Returns the name of `value`, or an empty string if no enumerator has that value.
template <auto value>
constexpr std::string_view spelling() {
    // The signature contains "value = Role::member" or "value = (Role)3", followed by ; or ].
    const std::string_view signature = __PRETTY_FUNCTION__;
    const std::string_view head = signature.substr(0, signature.find_first_of(";]"));
    const std::size_t last = head.find_last_of(":)");
    return head[last] == ')' ? "" : head.substr(last + 1);
}

/// A zero-terminated copy, which also keeps the whole signature out of the binary.
template <auto value>
inline constexpr auto stored_name = [] {
    std::array<char, spelling<value>().size() + 1> name{};
    std::ranges::copy(spelling<value>(), name.begin());
    return name;
}();

template <class Enum, std::size_t... known>
constexpr auto find_names(std::index_sequence<known...> /*values*/) {
    if constexpr (spelling<static_cast<Enum>(sizeof...(known))>().empty()) {
        return std::array{std::string_view(stored_name<static_cast<Enum>(known)>.data())...};
    } else {
        return find_names<Enum>(std::make_index_sequence<sizeof...(known) + 1>());
    }
}

}  // namespace detail

/// The names of Enum's values, in their order. Each view refers to a zero-terminated string.
template <class Enum>
inline constexpr auto enum_names = detail::find_names<Enum>(std::index_sequence<>());

/// Returns the name of `value` in its declaration, or `otherwise` if it has none.
template <class Enum>
constexpr std::string_view enum_name(Enum value, std::string_view otherwise = "unknown") {
    const auto index = static_cast<std::size_t>(value);
    return index < enum_names<Enum>.size() ? enum_names<Enum>[index] : otherwise;
}

}  // namespace quorate::support
