// What there is to say of a subcommand, in one place: --help prints it, and its manual page and the
// tab completion are made of it.
#pragma once

#include <boost/program_options.hpp>
#include <deque>
#include <string>
#include <vector>

#include "apps/common/subcommand.h"

namespace quorate::apps {

/// A subcommand's options, in groups with a heading each.
class OptionGroups {
public:
    struct Group {
        std::string heading;
        boost::program_options::options_description options;
    };

    /// A further group, to be filled.
    boost::program_options::options_description& add(const std::string& heading);
    const std::deque<Group>& all() const { return groups_; }
    /// All groups as one description, which reads a command line and prints itself.
    boost::program_options::options_description together() const;

private:
    std::deque<Group> groups_;
};

struct Chapter {
    std::string heading;
    std::string text;  ///< whole lines, shown as they are
};

struct Manual {
    std::vector<std::string> usage;  ///< ways to call it, behind `quorate`
    std::string about;               ///< whole lines of prose
    OptionGroups options = {};
    std::vector<Chapter> chapters = {};
    std::vector<ExitCode> ends_with = {};
    /// What may stand behind the subcommand's name, where that is one of a few words.
    std::vector<std::string> words = {};
};

/// What --help prints.
std::string help_text(const Manual& manual);

std::vector<ExitStatus> exit_statuses_of(const Manual& manual);
/// A line each.
std::string list_exit_statuses(const std::vector<ExitStatus>& statuses);

}  // namespace quorate::apps
