// The options of `quorate member`, from the command line and a configuration file, checked.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "apps/common/config_file.h"
#include "apps/common/option_values.h"
#include "apps/common/subcommand.h"
#include "quorate/quorate.h"

namespace quorate::apps {

/// One group, and how this process takes part in it.
struct GroupOptions {
    std::string type;
    std::string instance;
    GroupSpec spec;
    MemberOptions member;
    std::optional<bool> vote;          ///< nothing: ask
    std::optional<ConfigFile> config;  ///< what of it holds for this group
    bool only_one = true;              ///< this process is in no other group
    bool has_default_log = true;       ///< --log was not given

    std::string name() const { return type + "." + instance; }
    /// What the library says of these options, and where the one that it names stands in the
    /// configuration file, if it does.
    std::string locate(const std::string& sentence) const {
        return config ? config->locate(sentence) : sentence;
    }
    /// Read at another time, they are as they were, but perhaps for the timing.
    bool says_the_same(const GroupOptions& other) const {
        return name() == other.name() && member.security == other.member.security &&
               (!config || (other.config && config->says_the_same(*other.config)));
    }
};

struct MemberCommandOptions {
    std::vector<GroupOptions> groups;  ///< one at least
    std::string name;                  ///< empty: the library's default
    std::string metrics;               ///< HOST:PORT; empty: off
    bool json = false;
    bool hold = false;

    /// What belongs to the process, and to no group alone.
    bool process_is_as_in(const MemberCommandOptions& other) const {
        return name == other.name && metrics == other.metrics && json == other.json &&
               hold == other.hold;
    }
};

using MemberUsage = std::variant<MemberCommandOptions, HelpWanted, BadUsage>;
MemberUsage parse_member_options(const Arguments& arguments);

/// For a subcommand that has more options than `quorate member`: `take_more` reads those, once for
/// each group, and may throw Unusable.
MemberUsage parse_member_options(
    const Arguments& arguments, const boost::program_options::options_description& described,
    const std::function<void(const Values&, GroupOptions&)>& take_more);

/// Returns `described` plus the options of `quorate run`, which any configuration file may contain.
boost::program_options::options_description with_run_options(
    boost::program_options::options_description described);
/// Returns the file's options for each of its groups, or only for the group that `line` names with
/// --group. Throws Unusable if the file has no section for that group.
std::vector<ConfigFile> parts_of(const ConfigFile& file, const Values& line);

/// `quorate doctor` takes what `quorate member` takes, --group not required, and what it has to
/// hear.
struct DoctorCommandOptions {
    struct Examined {
        std::string group;  ///< empty: none was named
        ExaminationOptions options;
        GroupSpec spec;
    };
    std::vector<Examined> groups;  ///< one at least
    bool json = false;
    bool has_config = false;
    bool is_of_standby = false;  ///< the configuration file has options of `quorate run`
};
std::variant<DoctorCommandOptions, HelpWanted, BadUsage> parse_doctor_options(
    const Arguments& arguments);

}  // namespace quorate::apps
