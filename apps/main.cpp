// quorate SUBCOMMAND …: finds the subcommand and runs it.
#include <algorithm>
#include <iostream>
#include <string_view>

#include "apps/common/encoding.h"
#include "apps/common/nearest.h"
#include "apps/common/program_main.h"
#include "apps/subcommands.h"
#include "quorate/version.h"

namespace quorate::apps {

namespace {

void print_usage(std::ostream& out) {
    out << "usage: quorate SUBCOMMAND [OPTION...]\n"
           "       quorate --help | --version\n\n"
           "Quorate coordinates groups of processes with Raft: membership, leader election,\n"
           "messaging, voting and a replicated registry.\n";
    std::size_t width = 0;
    for (const Subcommand& subcommand : subcommands()) {
        width = std::max(width, subcommand.name.size());
    }
    std::string_view heading;
    for (const Subcommand& subcommand : subcommands()) {
        if (subcommand.heading != heading) out << '\n' << subcommand.heading << ":\n";
        heading = subcommand.heading;
        const std::string padding(width - subcommand.name.size() + 2, ' ');
        out << "  " << subcommand.name << padding << subcommand.summary << '\n';
    }
    out << "\nRun quorate SUBCOMMAND --help for a subcommand's options and examples.\n"
           "\nExit status:\n"
        << list_exit_statuses({std::begin(exit_statuses), std::end(exit_statuses)});
}

int run(const Arguments& arguments) {
    if (arguments.empty()) {
        complain("", "missing subcommand; see quorate --help");
        return exit_usage;
    }
    const std::string& first = arguments.front();
    if (first == "--help" || first == "-h" || first == "help") {
        print_usage(std::cout);
        return exit_ok;
    }
    if (first == "--version") {
        std::cout << "quorate " QUORATE_VERSION "\n";
        return exit_ok;
    }
    for (const Subcommand& subcommand : subcommands()) {
        if (subcommand.name == first)
            return subcommand.run({arguments.begin() + 1, arguments.end()});
    }
    std::vector<std::string> names;
    for (const Subcommand& subcommand : subcommands()) names.emplace_back(subcommand.name);
    complain("", "unknown subcommand " + quoted(first) + "; see quorate --help" +
                     did_you_mean(first, names));
    return exit_usage;
}

}  // namespace

}  // namespace quorate::apps

int main(int argc, char** argv) {
    return quorate::apps::program_main(argc, argv, quorate::apps::run);
}
