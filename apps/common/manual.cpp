#include "apps/common/manual.h"

#include <algorithm>
#include <iomanip>
#include <sstream>

#include "apps/common/screen.h"

namespace quorate::apps {

namespace po = boost::program_options;

po::options_description& OptionGroups::add(const std::string& heading) {
    groups_.push_back({heading, po::options_description(heading)});
    return groups_.back().options;
}

po::options_description OptionGroups::together() const {
    po::options_description all;
    for (const Group& group : groups_) all.add(group.options);
    return all;
}

std::string help_text(const Manual& manual) {
    std::ostringstream help;
    for (std::size_t i = 0; i < manual.usage.size(); ++i) {
        help << (i == 0 ? "usage: " : "       ") << "quorate " << manual.usage[i] << '\n';
    }
    // `about` needs no empty line after it, because Boost prints one before each group of options.
    help << '\n' << manual.about << manual.options.together();
    for (const Chapter& chapter : manual.chapters) {
        help << '\n' << chapter.heading << ":\n" << chapter.text;
    }
    help << "\nExit status:\n" << list_exit_statuses(exit_statuses_of(manual));
    return help.str();
}

std::vector<ExitStatus> exit_statuses_of(const Manual& manual) {
    std::vector<ExitStatus> statuses;
    std::copy_if(std::begin(exit_statuses), std::end(exit_statuses), std::back_inserter(statuses),
                 [&](const ExitStatus& status) {
                     return std::find(manual.ends_with.begin(), manual.ends_with.end(),
                                      status.code) != manual.ends_with.end();
                 });
    return statuses;
}

std::string list_exit_statuses(const std::vector<ExitStatus>& statuses) {
    constexpr Screen screen{.columns = 80};  // the width to which Boost wraps the options
    constexpr std::size_t margin = 6;
    std::ostringstream list;
    for (const ExitStatus& status : statuses) {
        list << "  " << std::setw(2) << status.code << "  " << screen.wrap(status.meaning, margin);
    }
    return list.str();
}

}  // namespace quorate::apps
