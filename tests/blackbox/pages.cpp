// Checks the manual pages and the tab completion against --help.
#include <gtest/gtest.h>

#include <fstream>
#include <regex>
#include <set>

#include "apps/manual_pages/bash_completion.h"
#include "apps/manual_pages/manual_page.h"
#include "process.h"
#include "quorate/version.h"

namespace quorate::blackbox {
namespace {

/// Returns the completions for the last of `words`.
std::set<std::string> offered(const Arguments& words) {
    Arguments arguments{"-c",
                        apps::bash_completion() +
                            "COMP_WORDS=(\"$@\")\nCOMP_CWORD=$(($# - 1))\n_quorate\n"
                            "printf '%s\\n' \"${COMPREPLY[@]}\"\n",
                        "bash", "quorate"};
    arguments.insert(arguments.end(), words.begin(), words.end());
    Process bash(Process::Program{.path = "/bin/bash", .arguments = arguments});
    std::set<std::string> all;
    bash.await_line([&](const std::string& line) {
        if (!line.empty()) all.insert(line);
        return false;
    });
    EXPECT_EQ(bash.await_exit(), 0);
    EXPECT_EQ(bash.errors(), "");
    return all;
}

using Offered = std::set<std::string>;

TEST(Completion, offers_subcommands_options_and_values) {
    EXPECT_EQ(offered({"re"}), (Offered{"recover", "registry", "repair", "restore"}));
    EXPECT_EQ(offered({"backup", "--output", "/et"}), (Offered{"/etc"}));
    EXPECT_EQ(offered({"registry", "--output", ""}), (Offered{"json", "table"}));
    EXPECT_EQ(offered({"member", "--beacon-"}), (Offered{"--beacon-hops", "--beacon-interface"}));
    EXPECT_EQ(offered({"member", "--role", ""}), (Offered{"member", "observer", "witness"}));
    EXPECT_EQ(offered({"member", "--role", "="}), (Offered{"member", "observer", "witness"}));
    EXPECT_EQ(offered({"member", "--role", "=", "w"}), (Offered{"witness"}));
    EXPECT_EQ(offered({"member", "--group", ""}), Offered{}) << "nobody knows";
    EXPECT_EQ(offered({"member", "--data-dir", "/et"}), (Offered{"/etc"}));
    EXPECT_EQ(offered({"repair", "--u"}), (Offered{"--undo"}));
    EXPECT_EQ(offered({"registry", "ex"}), (Offered{"export"}));
}

TEST(ManualPages, have_every_option_and_every_subcommand) {
    static const std::regex option(R"(\n  (?:-\w \[ )?--([a-z-]+))");
    const std::string overview = apps::overview_page();
    for (const apps::Subcommand& subcommand : apps::subcommands()) {
        const std::string name(subcommand.name);
        const std::string escaped = std::regex_replace("quorate-" + name, std::regex("-"), "\\-");
        EXPECT_NE(overview.find(escaped + " (1)"), std::string::npos) << name;
        const std::string page = apps::manual_page(subcommand);
        const std::string help = run({name, "--help"}).output;
        std::size_t options = 0;
        for (std::sregex_iterator i(help.begin(), help.end(), option), end; i != end; ++i) {
            const std::string written = std::regex_replace((*i)[1].str(), std::regex("-"), "\\-");
            EXPECT_NE(page.find("\\fB\\-\\-" + written + "\\fR"), std::string::npos) << written;
            ++options;
        }
        EXPECT_GE(options, 1u) << help;
    }
}

TEST(Version, matches_in_the_executable_the_header_and_the_changelog) {
    EXPECT_EQ(run({"--version"}).output, "quorate " PROJECT_VERSION "\n");
    EXPECT_STREQ(QUORATE_VERSION, PROJECT_VERSION);
    std::ifstream changelog(CHANGELOG);
    std::string first;
    while (std::getline(changelog, first) && !first.starts_with("## ")) {
    }
    EXPECT_EQ(first, "## " PROJECT_VERSION);
}

}  // namespace
}  // namespace quorate::blackbox
