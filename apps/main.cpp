// quorate SUBCOMMAND …: finds the subcommand and turns whatever goes wrong into an exit code.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <exception>
#include <iostream>
#include <string_view>
#include <system_error>

#include "apps/common/encoding.h"
#include "apps/common/nearest.h"
#include "apps/subcommands.h"
#include "quorate/safety.h"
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

/// A broken invariant ends the process with its sentence and an exit code, not with an abort.
void end_on_broken_invariant(std::string_view where, std::string_view what) {
    const std::string line =
        "quorate: internal error at " + std::string(where) + ": " + std::string(what) + '\n';
    (void)!write(STDERR_FILENO, line.data(), line.size());
    _exit(exit_internal);
}

/// Who was started with a standard descriptor closed would give its number to something else.
void open_standard_descriptors() {
    int fd = STDIN_FILENO;
    while (fd >= STDIN_FILENO && fd <= STDERR_FILENO) fd = open("/dev/null", O_RDWR);
    if (fd > STDERR_FILENO) close(fd);
}

/// Whoever asked something must not take half an answer, or none, for the whole.
bool all_was_written() {
    errno = 0;
    if (std::cout.flush()) return true;
    const std::string why = errno != 0 ? ": " + std::generic_category().message(errno) : "";
    complain("", "cannot write to standard output" + why);
    return false;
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
    using namespace quorate::apps;
    open_standard_descriptors();
    quorate::set_check_handler(end_on_broken_invariant);
    try {
        const int code = run(argc > 0 ? Arguments(argv + 1, argv + argc) : Arguments());
        return code == exit_ok && !all_was_written() ? exit_output : code;
    } catch (const std::exception& exception) {
        complain("", std::string("internal error: ") + exception.what());
        return exit_internal;
    }
}
