// Describes one option of a member. support/option_table.h lists them all.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "quorate/coordinator.h"

namespace quorate::support {

/// The structs that options are stored in. One may be null if no option of it is accessed.
struct OptionTarget {
    GroupSpec* spec = nullptr;
    MemberOptions* member = nullptr;
};

/// Points to an option's field. `unsigned` or `unsigned long` also stands for std::size_t.
using OptionValue = std::variant<bool*, std::uint8_t*, int*, unsigned*, unsigned long*, double*,
                                 Duration*, std::optional<Duration>*, std::optional<std::uint64_t>*,
                                 std::vector<int>*, Kind*, Role*, ActionClock*, Scheduling*,
                                 std::string*, std::vector<std::string>*, Timing*, LogLevels*>;

struct OptionField {
    std::string_view name;  ///< as in the library's messages: "Timing::heartbeat"
    std::string_view path;  ///< from an OptionTarget: "spec->timing.heartbeat"
    OptionValue (*in)(OptionTarget);
    /// Copies the field of the same name, if CoordinatorOptions has one. Null for a nested field.
    void (*inherit)(const CoordinatorOptions&, MemberOptions&) = nullptr;
};

/// What an option's text states, where the field's type leaves that open.
enum class OptionUnit { plain, bytes, milliseconds, microseconds, directory, key_file, token_file };

struct OptionRange {
    static constexpr std::int64_t unbounded = std::numeric_limits<std::int64_t>::max();
    std::int64_t min = 0;
    std::int64_t max = unbounded;
};

/// Numbers are in the units of the C interface: nanoseconds for a Duration, millionths for a
/// double, and -1 for an empty optional.
struct Option {
    OptionField field;
    std::string_view c = {};     ///< the name in C; empty: C lacks the option
    std::string_view name = {};  ///< the name in a command line, file or URL; empty: they lack it
    std::string_view section = {};  ///< the heading in --help; empty: `quorate member` lacks it
    OptionUnit unit = OptionUnit::plain;
    OptionRange range = {};
    /// A value outside the range that the field may have too. Text can state it only by `word`.
    std::optional<std::int64_t> special = {};
    std::string_view word = {};         ///< stands for `special`, or for an empty string
    std::string_view enumeration = {};  ///< the name of the field's enum
    std::string_view choices = {};      ///< the valid words, in the enum's order: "a|b|c"
    /// The text of --help, where "{}" stands for the range. Unless it contains "(default:", the
    /// field's default is shown too.
    std::string_view help = {};

    /// Returns whether the field has one of these types.
    template <class... Types>
    bool holds() const {
        GroupSpec spec;
        MemberOptions member;
        const OptionValue value = field.in({&spec, &member});
        return (std::holds_alternative<Types*>(value) || ...);
    }
    constexpr bool is_of_spec() const { return field.path.starts_with("spec"); }
    constexpr bool is_path() const {
        return unit == OptionUnit::directory || unit == OptionUnit::key_file ||
               unit == OptionUnit::token_file;
    }
    /// Returns the number that the text "1" stands for.
    constexpr std::int64_t scale() const {
        if (unit == OptionUnit::milliseconds) return 1'000'000;
        return unit == OptionUnit::microseconds ? 1'000 : 1;
    }
};

/// Stores `number`, which must fit, in a numeric or enum field. A list grows by one element.
inline void store_number(OptionValue value, std::int64_t number) {
    const auto store = [number]<class T>(T* field) {
        if constexpr (std::is_same_v<T, double>) {
            *field = static_cast<double>(number) / 1e6;
        } else if constexpr (std::is_same_v<T, std::vector<int>>) {
            field->push_back(static_cast<int>(number));
        } else if constexpr (std::is_scalar_v<T> || std::is_same_v<T, Duration>) {
            *field = static_cast<T>(number);
        } else if constexpr (requires { field->has_value(); }) {
            *field = number == -1 ? T() : T(static_cast<typename T::value_type>(number));
        }
    };
    std::visit(store, value);
}

}  // namespace quorate::support
