// quorate doctor: the options of `quorate member`, and whether this machine lets a member live by
// them.
#include <algorithm>
#include <iostream>
#include <iterator>
#include <tuple>

#include "apps/common/command_line.h"
#include "apps/common/manual.h"
#include "apps/common/option_words.h"
#include "apps/common/subcommand.h"
#include "apps/member/cpu_quota.h"
#include "apps/member/member_options.h"
#include "apps/query/query_output.h"
#include "apps/run/fence_command.h"
#include "apps/run/guard_checks.h"
#include "apps/run/run_options.h"
#include "apps/serve/zoo_config.h"
#include "support/safe_text.h"

namespace quorate::apps {

namespace {

/// `group`: whose finding it is, where several are looked at.
void print_json(const Finding& finding, const std::string& group) {
    Json line{
        {"check", finding.check}, {"verdict", to_string(finding.verdict)}, {"what", finding.what}};
    if (!group.empty()) line["group"] = group;
    if (!finding.why.empty()) line["why"] = finding.why;
    if (!finding.advice.empty()) line["advice"] = finding.advice;
    std::cout << json_line(line);
}

void print_text(const Finding& finding) {
    std::cout << to_string(finding.verdict) << "  " << finding.check << ": "
              << support::escaped(finding.what) << '\n';
    if (!finding.why.empty()) std::cout << "        " << support::escaped(finding.why) << '\n';
    if (!finding.advice.empty())
        std::cout << "        " << support::escaped(finding.advice) << '\n';
}

/// What an examination goes by.
auto examined_of(const MemberOptions& member) {
    return std::tie(member.listen, member.advertise, member.also_advertise, member.seeds,
                    member.beacon, member.beacon_interface, member.beacon_hops, member.security,
                    member.clock, member.clock_error, member.real_time);
}

/// Returns how `quorate run` would read a standby's configuration file, or nullopt for any other.
std::optional<std::variant<RunCommandOptions, HelpWanted, BadUsage>> read_for_run(
    Arguments arguments, const DoctorCommandOptions& options) {
    if (!options.is_of_standby || options.groups.size() > 1 || options.groups.front().group.empty())
        return std::nullopt;
    const auto expect = std::find_if(arguments.begin(), arguments.end(),
                                     [](const auto& word) { return word.starts_with("--expect"); });
    if (expect != arguments.end())
        arguments.erase(expect, expect + (*expect == "--expect" ? 2 : 1));
    arguments.insert(arguments.end(), {"--", "true"});
    return parse_run_options(arguments);
}

Finding examine_fence(const ProgramPlan& plan) {
    const std::string problem = check_fence(plan);
    if (!problem.empty()) {
        return {"fence", Verdict::warning, problem, "The pair would stay down after a failure.",
                "Correct the option, and test it by pulling the cable."};
    }
    return {"fence", Verdict::ok, "the command is valid, but was not run", "", ""};
}

/// Returns whether `file` has a basic setting of a zoo.cfg, and no section or option of a member.
bool is_zoo_config(const std::string& file) {
    const auto options = doctor_manual().options.together();
    bool has_zoo_setting = false;
    for (const std::string& name : read_setting_names(file)) {
        if (name.starts_with('[') || options.find_nothrow(name, false) != nullptr) return false;
        has_zoo_setting |= name == "datadir" || name == "clientport" || name == "ticktime" ||
                           name.starts_with("server.");
    }
    return has_zoo_setting;
}

/// Checks the zoo.cfg that --config names, and returns the exit status. Returns nullopt if --config
/// names no such file.
std::optional<int> examine_zoo_config(const Arguments& arguments) {
    boost::program_options::variables_map map;
    try {
        map = read_command_line(arguments, doctor_manual().options.together());
    } catch (const boost::program_options::error&) {
        return std::nullopt;
    }
    const std::string file = map.count("config") > 0 ? map["config"].as<std::string>() : "";
    if (!is_zoo_config(file)) return std::nullopt;
    const auto other = std::ranges::find_if(map, [](const auto& option) {
        return option.first != "config" && option.first != "json" && !option.second.defaulted();
    });
    if (other != map.end()) {
        complain("doctor", "--" + other->first + " does not apply to the zoo.cfg " + file +
                               ": pass only --config and --json");
        return exit_usage;
    }
    const auto config = read_zoo_config(file);
    if (!config) {
        complain("doctor", config.error().message);
        return exit_usage;
    }
    const auto print = [&](Verdict verdict, const std::string& what) {
        const Finding finding{"zoo_cfg", verdict, what, "", ""};
        map["json"].as<bool>() ? print_json(finding, "") : print_text(finding);
    };
    for (const std::string& warning : config->warnings) print(Verdict::warning, warning);
    print(Verdict::ok, file + " is valid for quorate serve");
    return exit_ok;
}

int examine_all(const Arguments& arguments, const DoctorCommandOptions& options) {
    const auto for_run = read_for_run(arguments, options);
    if (const auto* bad = for_run ? std::get_if<BadUsage>(&*for_run) : nullptr) {
        complain("doctor", bad->sentence);
        return exit_usage;
    }
    const auto* standby = for_run ? std::get_if<RunCommandOptions>(&*for_run) : nullptr;
    bool well = true;
    // Groups that share their port and all else are examined once: a doctor on another host is
    // there only once, too.
    std::vector<std::pair<MemberOptions, std::vector<Finding>>> examined;
    const bool several = options.groups.size() > 1;
    for (const auto& [group, examination, spec] : options.groups) {
        if (several && !options.json) std::cout << group << ":\n";
        const auto wanted = examined_of(examination.member);
        auto same = std::ranges::find_if(
            examined, [&](const auto& each) { return examined_of(each.first) == wanted; });
        if (same == examined.end()) {
            same = examined.emplace(same, examination.member, examine(examination));
            std::ranges::move(examine_guard(), std::back_inserter(same->second));
        }
        std::vector<Finding> findings = same->second;
        for (Finding& finding : examine_join(spec, examination.member)) {
            // Without a group or a file, the user checks a network, and not a member's options.
            if (group.empty() && !options.has_config) finding.verdict = Verdict::warning;
            findings.push_back(std::move(finding));
        }
        findings.push_back(examine_cpu_quota(spec, count_usable_cpus(), scheduler_tick()));
        if (standby != nullptr && !standby->program.fence.empty())
            findings.push_back(examine_fence(standby->program));
        for (Finding& finding : findings) {
            for (std::string* text : {&finding.what, &finding.why, &finding.advice}) {
                *text = translate_option_names(std::move(*text));
            }
            options.json ? print_json(finding, several ? group : "") : print_text(finding);
            well &= finding.verdict != Verdict::failed;
        }
    }
    return well ? exit_ok : exit_not_seen;
}

}  // namespace

int doctor_command(const Arguments& arguments) {
    const auto parsed = parse_doctor_options(arguments);
    if (std::holds_alternative<BadUsage>(parsed)) {
        if (const auto status = examine_zoo_config(arguments)) return *status;
    }
    return run_parsed("doctor", doctor_manual, parsed,
                      [&](const auto& options) { return examine_all(arguments, options); });
}

}  // namespace quorate::apps
