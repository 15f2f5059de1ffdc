// Tests which alternative a std::variant holds.
#pragma once

#include <variant>

namespace quorate::base {

template <class... Types, class Variant>
bool is_one_of(const Variant& value) {
    return (std::holds_alternative<Types>(value) || ...);
}

}  // namespace quorate::base
