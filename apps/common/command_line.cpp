#include "apps/common/command_line.h"

#include <algorithm>
#include <cctype>

#include "apps/common/encoding.h"
#include "apps/common/nearest.h"
#include "apps/common/shell_syntax.h"

namespace quorate::apps {

namespace po = boost::program_options;

bool holds_placeholder(const std::string& text) {
    const auto is_word = [](unsigned char c) { return c == '_' || std::isalpha(c) != 0; };
    for (std::size_t i = text.find('%'); i != std::string::npos; i = text.find('%', i + 1)) {
        const auto begin = text.begin() + static_cast<std::ptrdiff_t>(i) + 1;
        const auto end = std::find_if_not(begin, text.end(), is_word);
        if (end != begin && end != text.end() && *end == '%') return true;
    }
    return false;
}

namespace {

std::vector<std::string> names_of(const po::options_description& described) {
    std::vector<std::string> names;
    for (const auto& option : described.options()) names.push_back("--" + option->long_name());
    return names;
}

/// Rejects a path that starts with ~. Shells do not expand the ~ in --data-dir=~/plant.
void refuse_unexpanded_home(const po::option& option) {
    if (kind_of_option(option.string_key) != ValueKind::path || option.value.empty()) return;
    const std::string& path = option.value.front();
    if (!path.starts_with('~')) return;
    throw po::error(warn_of_existing_data(path) +
                    (option.position_key < 0 ? "--" + option.string_key : "the path") + ' ' +
                    quoted(path) +
                    " starts with a ~ that no shell has expanded: write the full path, or start "
                    "it with ./~ if the ~ is meant literally");
}

}  // namespace

po::variables_map read_command_line(const Arguments& arguments,
                                    const po::options_description& described,
                                    const po::positional_options_description& positionals) {
    if (std::any_of(arguments.begin(), arguments.end(), holds_placeholder)) {
        throw po::error(placeholder_sentence);
    }
    // An abbreviation that works today would be ambiguous with a later option.
    const int style = po::command_line_style::unix_style & ~po::command_line_style::allow_guessing;
    po::variables_map map;
    try {
        const po::parsed_options parsed = po::command_line_parser(arguments)
                                              .options(described)
                                              .positional(positionals)
                                              .style(style)
                                              .run();
        for (const po::option& option : parsed.options) refuse_unexpanded_home(option);
        po::store(parsed, map);
    } catch (const po::unknown_option& unknown) {
        throw po::error("unknown option " + unknown.get_option_name() +
                        did_you_mean(unknown.get_option_name(), names_of(described)));
    }
    return map;
}

}  // namespace quorate::apps
