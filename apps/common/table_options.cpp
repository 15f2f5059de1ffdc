#include "apps/common/table_options.h"

#include <cmath>

#include "apps/common/command_line.h"
#include "support/enum_names.h"
#include "support/option_text.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

/// Returns the text that states a field's value, or an empty string if no text does.
struct ValueText {
    const support::Option& option;

    template <class T>
    std::string operator()(T* field) const {
        if constexpr (std::is_enum_v<T>) {
            return std::string(support::enum_name(*field));
        } else if constexpr (std::is_integral_v<T>) {
            const auto number = static_cast<std::int64_t>(*field);
            return number < option.range.min ? "" : support::number_text(option, number);
        } else if constexpr (requires { field->has_value(); }) {
            return *field ? (*this)(&**field) : "";
        } else {
            return "";
        }
    }
    std::string operator()(bool* field) const { return *field ? "true" : ""; }
    std::string operator()(double* field) const {
        return std::to_string(std::llround(*field * 1e6));
    }
    std::string operator()(Duration* field) const {
        return support::number_text(option, field->count());
    }
    std::string operator()(std::string* field) const { return *field; }
    std::string operator()(LogLevels* field) const { return std::string(to_string((*field)[0])); }
    std::string operator()(Timing* /*field*/) const { return "lan"; }
};

po::value_semantic* semantic_of(const support::Option& option, bool shows_default) {
    GroupSpec spec;
    MemberOptions member;
    const std::string shown = std::visit(ValueText{option}, option.field.in({&spec, &member}));
    if (option.holds<std::vector<std::string>>()) return po::value<std::vector<std::string>>();
    if (option.holds<bool>()) {
        if (shown.empty()) return po::bool_switch();
        return po::value<bool>()->default_value(true, shown)->implicit_value(true, shown);
    }
    auto* const text = po::value<std::string>();
    return shows_default && !shown.empty() ? text->default_value(shown) : text;
}

}  // namespace

void add_table_option(po::options_description& described, std::string_view name,
                      std::string_view help) {
    const support::Option& option = *support::find_option(name);
    std::string text(help.empty() ? option.help : help);
    if (const std::size_t at = text.find("{}"); at != std::string::npos)
        text.replace(at, 2, support::range_text(option));
    if (option.unit == support::OptionUnit::bytes) text += "; may end in K, M or G";
    const bool shows_default = text.find("(default:") == std::string::npos;
    described.add_options()(std::string(name).c_str(), semantic_of(option, shows_default),
                            text.c_str());
}

void add_table_section(po::options_description& described, std::string_view section) {
    for (const support::Option& option : support::option_table) {
        if (option.section == section) add_table_option(described, option.name);
    }
}

void take_table_options(const Values& values, GroupSpec& spec, MemberOptions& member) {
    support::GivenOptions given;
    for (const auto& [name, value] : values.map) {
        const support::Option* option = support::find_option(name);
        if (option == nullptr || value.defaulted()) continue;
        if (option->holds<bool>()) {
            given.emplace_back("--" + name, value.as<bool>() ? "true" : "false");
        } else if (option->holds<std::vector<std::string>>()) {
            for (const std::string& text : value.as<std::vector<std::string>>())
                given.emplace_back("--" + name, text);
        } else {
            given.emplace_back("--" + name, value.as<std::string>());
        }
    }
    if (values.has("beacon") && values.text("beacon").empty())
        refuse("beacon", "must not be empty: expected HOST:PORT or off");
    refuse_problem(support::set_options({&spec, &member}, given));
    refuse_problem(find_problem(member.security));
}

}  // namespace quorate::apps
