#include "python/native/options.h"

#include "python/native/containers.h"
#include "python/native/functions.h"
#include "support/option_text.h"

namespace quorate::python {

// The generator defines these.
py::object to_python(const GroupSpec& value);
py::object to_python(const MemberOptions& value);

namespace {

/// Returns the fields of a quorate._options.Option for each option that text can state.
py::list text_options() {
    py::list rows;
    for (const support::Option& option : support::option_table) {
        if (option.name.empty()) continue;
        rows.append(py::make_tuple(option.name, option.field.path, support::expected_text(option),
                                   option.holds<bool>(), option.holds<std::vector<std::string>>(),
                                   option.unit == support::OptionUnit::directory));
    }
    return rows;
}

/// Returns the GroupSpec and the MemberOptions that a list of (name, text) states.
py::tuple parse_options(py::handle given) {
    GroupSpec spec;
    MemberOptions member;
    const auto texts = read_as<support::GivenOptions>(given, "options");
    if (const auto problem = support::set_options({&spec, &member}, texts)) raise(*problem);
    return py::make_tuple(to_python(spec), to_python(member));
}

}  // namespace

void add_options(py::module_& module) {
    define<text_options>(module, "text_options");
    define<parse_options>(module, "parse_options");
}

}  // namespace quorate::python
