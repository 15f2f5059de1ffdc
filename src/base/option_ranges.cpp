#include "base/option_ranges.h"

#include <concepts>
#include <sstream>

#include "base/text.h"
#include "support/option_table.h"

namespace quorate::base {

namespace {

/// Returns "(VALUE) must be ..." for a field outside the option's range, or an empty string.
struct RangeCheck {
    const support::Option& option;

    template <std::integral Number>
    std::string operator()(Number* field) const {
        const auto [min, max] = option.range;
        const auto value = +*field;
        const bool is_bounded = max != support::OptionRange::unbounded;
        if (option.special && std::cmp_equal(value, *option.special)) return "";
        if (std::cmp_greater_equal(value, min) && (!is_bounded || std::cmp_less_equal(value, max)))
            return "";
        return "(" + std::to_string(value) + ") must be " + std::to_string(min) +
               (is_bounded ? " to " + std::to_string(max) : " or more");
    }
    std::string operator()(double* field) const {
        const double min = static_cast<double>(option.range.min) / 1e6;
        const double max = static_cast<double>(option.range.max) / 1e6;
        if (*field >= min && *field <= max) return "";  // false for NaN
        std::ostringstream text;
        text << '(' << *field << ") must be " << min << " to " << max;
        return text.str();
    }
    std::string operator()(Duration* field) const {
        const Duration min(option.range.min), max(option.range.max);
        if (*field >= min && *field <= max) return "";
        const std::string must_be = "(" + in_milliseconds(*field) + " ms) must be ";
        if (*field > max) return must_be + "at most " + in_milliseconds(max) + " ms";
        return must_be +
               (min == Duration(1) ? "greater than 0" : "at least " + in_milliseconds(min) + " ms");
    }
    template <class T>
    std::string operator()(std::optional<T>* field) const {
        return *field ? (*this)(&**field) : "";
    }
    std::string operator()(void* /*field*/) const { return ""; }
};

std::optional<Error> check_ranges(support::OptionTarget target) {
    for (const support::Option& option : support::option_table) {
        if (option.is_of_spec() != (target.spec != nullptr)) continue;
        const std::string problem = std::visit(RangeCheck{option}, option.field.in(target));
        if (problem.empty()) continue;
        const std::string word(option.word);
        return Error{ErrorCode::bad_argument,
                     std::string(option.field.name) + " " + problem +
                         (word.empty() ? "" : ", or '" + word + "' (no value in the API)")};
    }
    return std::nullopt;
}

}  // namespace

std::optional<Error> find_out_of_range(GroupSpec spec) {
    return check_ranges({.spec = &spec});
}

std::optional<Error> find_out_of_range(MemberOptions member) {
    return check_ranges({.member = &member});
}

}  // namespace quorate::base
