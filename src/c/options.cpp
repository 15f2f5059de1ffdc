// Implements the C functions that set the fields of GroupSpec and MemberOptions by name. The values
// are validated later, when the options are used to join a group.
#include "c/options.h"

#include <limits>

#include "c/boundary.h"
#include "support/option_text.h"

using namespace quorate;
using namespace quorate::c;

namespace {

/// Returns the option with this name in C. Throws if there is none, or if it takes the other type.
const support::Option& option_named(std::string_view name, bool takes_string) {
    for (const support::Option& option : support::option_table) {
        if (name.empty() || option.c != name) continue;
        const bool is_string = !option.choices.empty() ||
                               option.holds<std::string, std::vector<std::string>, LogLevels>();
        if (is_string == takes_string) return option;
    }
    reject("\"" + support::excerpt(name) + "\" is not " +
           (takes_string ? "a string" : "an integer") + " option: see docs/how-to/c.md");
}

void set_int(quorate_options& options, std::string_view name, int64_t value) {
    const support::OptionValue field =
        option_named(name, false).field.in({&options.spec, &options.member});
    const auto check_fit = [&]<class T>(T* /*field*/) {
        if constexpr (std::is_integral_v<T>) {
            in_range(name, value, std::numeric_limits<T>::max());
        } else if (value != -1 || !requires(T optional) { optional.has_value(); }) {
            in_range(name, value, std::is_same_v<T, std::vector<int>> ? INT32_MAX : INT64_MAX);
        }
    };
    std::visit(check_fit, field);
    support::store_number(field, value);
}

void set_string(quorate_options& options, const std::string& name, const char* value) {
    if (name == "coordinator_data_dir") {
        options.coordinator_data_dir = value;
    } else if (const auto problem = support::set_option({&options.spec, &options.member},
                                                        option_named(name, true), name, value)) {
        reject(problem->message);
    }
}

}  // namespace

int quorate_options_create(quorate_options** options) {
    return query(__func__, options, [&] { return new quorate_options; });
}

void quorate_options_destroy(quorate_options* options) {
    delete options;
}

int quorate_options_set_int(quorate_options* options, const char* name, int64_t value) {
    return guarded(__func__,
                   [&] { set_int(*required(options, "options"), required(name, "name"), value); });
}

int quorate_options_set_string(quorate_options* options, const char* name, const char* value) {
    return guarded(__func__, [&] {
        set_string(*required(options, "options"), required(name, "name"), required(value, "value"));
    });
}
