// The documentation of a subcommand. Its --help text, its manual page and its bash completion are
// all generated from one Manual.
#pragma once

#include <boost/program_options.hpp>
#include <deque>
#include <iostream>
#include <string>
#include <variant>
#include <vector>

#include "apps/common/subcommand.h"

namespace quorate::apps {

/// A subcommand's options, divided into groups that each have a heading.
class OptionGroups {
public:
    struct Group {
        std::string heading;
        boost::program_options::options_description options;
    };

    /// Appends an empty group with `heading` and returns it, so that the caller can add options.
    boost::program_options::options_description& add(const std::string& heading);
    const std::deque<Group>& all() const { return groups_; }
    /// Returns all groups merged into one description, for parsing a command line or printing help.
    boost::program_options::options_description together() const;

private:
    std::deque<Group> groups_;
};

/// An extra section that follows the options, such as "Examples".
struct Chapter {
    std::string heading;
    std::string text;  ///< newline-terminated lines, printed verbatim
};

struct Manual {
    std::vector<std::string> usage;  ///< the synopsis lines, without the leading `quorate`
    std::string about;               ///< the description, as newline-terminated lines
    OptionGroups options = {};
    std::vector<Chapter> chapters = {};
    std::vector<ExitCode> ends_with = {};  ///< the exit statuses that the subcommand can return
    /// The keywords that may follow the subcommand's name (such as `ls` after `registry`), for bash
    /// completion.
    std::vector<std::string> words = {};
};

/// Returns the text that `quorate SUBCOMMAND --help` prints.
std::string help_text(const Manual& manual);

/// Returns the exit status of `run(options)`. If `parsed` holds no options, prints the usage error
/// or the help of the subcommand `name` instead.
template <class Options, class Run>
int run_parsed(const std::string& name, Manual (*manual)(),
               const std::variant<Options, HelpWanted, BadUsage>& parsed, const Run& run) {
    if (const auto* options = std::get_if<Options>(&parsed)) return run(*options);
    if (const auto* bad = std::get_if<BadUsage>(&parsed)) {
        complain(name, bad->sentence);
        return exit_usage;
    }
    std::cout << help_text(manual());
    return exit_ok;
}

/// Returns the entries of `exit_statuses` that `manual.ends_with` lists.
std::vector<ExitStatus> exit_statuses_of(const Manual& manual);
/// Returns `statuses` as an indented list for --help: each code, followed by its meaning.
std::string list_exit_statuses(const std::vector<ExitStatus>& statuses);

}  // namespace quorate::apps
