#include "apps/manual_pages/manual_page.h"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <boost/algorithm/string/join.hpp>
#include <sstream>

#include "apps/common/option_values.h"
#include "quorate/version.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

/// Escapes `text` for troff, so that commands can be copied from the page and no line is
/// interpreted as a troff request.
std::string plain(std::string_view text) {
    std::string escaped;
    bool line_begins = true;
    for (const char c : text) {
        if (line_begins && (c == '.' || c == '\'')) escaped += "\\&";
        line_begins = c == '\n';
        if (c == '-') {
            escaped += "\\-";
        } else if (c == '\\') {
            escaped += "\\e";
        } else if (c == '\'') {
            escaped += "\\(aq";
        } else if (c == '`') {
            escaped += "\\(ga";
        } else {
            escaped += c;
        }
    }
    return escaped;
}

std::string begin_page(const std::string& title, std::string_view summary) {
    return ".TH " + boost::to_upper_copy(title) +
           " 1 \"\" \"Quorate " QUORATE_VERSION "\" \"Quorate\"\n" + ".SH NAME\n" + plain(title) +
           " \\- " + plain(summary) + "\n";
}

/// Returns the placeholder for the option's value ("VALUE" or "a|b|c"), or an empty string for a
/// flag.
std::string value_of(const po::option_description& option) {
    if (option.semantic()->max_tokens() == 0) return "";
    if (option.format_parameter() == "FILE") return "FILE";
    const std::string choices = boost::join(choices_of(option.long_name()), "|");
    return choices.empty() ? "VALUE" : choices;
}

/// Returns the option's default as --help prints it, or an empty string if it has no default.
std::string default_of(const po::option_description& option) {
    const std::string shown = option.format_parameter();
    const std::size_t begin = shown.rfind("(=");
    return begin == std::string::npos ? "" : shown.substr(begin + 2, shown.size() - begin - 3);
}

void describe(std::ostream& page, const po::option_description& option) {
    const std::string value = value_of(option);
    page << ".TP\n\\fB\\-\\-" << plain(option.long_name()) << "\\fR";
    if (!value.empty()) page << " \\fI" << plain(value) << "\\fR";
    page << '\n' << plain(option.description()) << '\n';
    const std::string otherwise = default_of(option);
    if (!otherwise.empty()) page << "(default: " << plain(otherwise) << ")\n";
}

void describe(std::ostream& page, const std::vector<ExitStatus>& statuses) {
    page << ".SH EXIT STATUS\n";
    for (const ExitStatus& status : statuses) {
        page << ".TP\n.B " << status.code << '\n' << plain(status.meaning) << '\n';
    }
}

}  // namespace

std::string overview_page() {
    std::ostringstream page;
    page << begin_page("quorate", "Raft-based group coordination for real-time components")
         << ".SH SYNOPSIS\n.B quorate\n.I SUBCOMMAND\n[\\fIOPTION\\fR...]\n.br\n"
            ".B quorate \\-\\-help\n.br\n.B quorate \\-\\-version\n"
            ".SH SUBCOMMANDS\nEach subcommand has its own manual page.\n";
    std::string_view heading;
    for (const Subcommand& subcommand : subcommands()) {
        if (subcommand.heading != heading) page << ".SS " << plain(subcommand.heading) << '\n';
        heading = subcommand.heading;
        page << ".TP\n.BR quorate\\-" << plain(std::string(subcommand.name)) << " (1)\n"
             << plain(subcommand.summary) << '\n';
    }
    describe(page, {std::begin(exit_statuses), std::end(exit_statuses)});
    return page.str();
}

std::string manual_page(const Subcommand& subcommand) {
    const Manual manual = subcommand.manual();
    std::ostringstream page;
    page << begin_page("quorate-" + std::string(subcommand.name), subcommand.summary)
         << ".SH SYNOPSIS\n";
    for (const std::string& form : manual.usage) {
        page << (&form == &manual.usage.front() ? "" : ".br\n") << "quorate " << plain(form)
             << '\n';
    }
    page << ".SH DESCRIPTION\n" << plain(manual.about) << ".SH OPTIONS\n";
    for (const OptionGroups::Group& group : manual.options.all()) {
        if (manual.options.all().size() > 1) page << ".SS " << plain(group.heading) << '\n';
        for (const auto& option : group.options.options()) describe(page, *option);
    }
    for (const Chapter& chapter : manual.chapters) {
        page << ".SH " << plain(boost::to_upper_copy(chapter.heading)) << "\n.nf\n"
             << plain(chapter.text) << ".fi\n";
    }
    describe(page, exit_statuses_of(manual));
    page << ".SH SEE ALSO\n.BR quorate (1)\n";
    return page.str();
}

}  // namespace quorate::apps
