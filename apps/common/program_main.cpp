#include "apps/common/program_main.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <exception>
#include <iostream>
#include <optional>
#include <system_error>

#include "apps/common/terminal.h"
#include "quorate/safety.h"

namespace quorate::apps {

namespace {

/// Handles a violated invariant: prints an error and exits with the status `exit_internal`, instead
/// of aborting.
void end_on_broken_invariant(std::string_view where, std::string_view what) {
    const std::string line =
        error_line("", "internal error at " + std::string(where) + ": " + std::string(what));
    (void)!write(STDERR_FILENO, line.data(), line.size());
    _exit(exit_internal);
}

/// Ensures that descriptors 0, 1 and 2 are open, by opening /dev/null on each closed one. A closed
/// descriptor could be reused for a file or socket, which would then be mistaken for stdin, stdout
/// or stderr.
void open_standard_descriptors() {
    int fd = STDIN_FILENO;
    while (fd >= STDIN_FILENO && fd <= STDERR_FILENO) fd = open("/dev/null", O_RDWR);
    if (fd > STDERR_FILENO) close(fd);
}

/// Flushes standard output. Prints an error and returns false if any output was lost.
bool all_was_written() {
    errno = 0;
    if (std::cout.flush()) return true;
    const std::string why = errno != 0 ? ": " + std::generic_category().message(errno) : "";
    complain("", "cannot write to standard output" + why);
    return false;
}

}  // namespace

int program_main(int argc, char** argv, int (*run)(const Arguments&)) {
    open_standard_descriptors();
    std::optional<TerminalFilter> filter;
    if (isatty(STDOUT_FILENO) != 0) filter.emplace(std::cout);
    set_check_handler(end_on_broken_invariant);
    try {
        const int code = run(argc > 0 ? Arguments(argv + 1, argv + argc) : Arguments());
        return code == exit_ok && !all_was_written() ? exit_output : code;
    } catch (const std::exception& exception) {
        complain("", std::string("internal error: ") + exception.what());
        return exit_internal;
    }
}

}  // namespace quorate::apps
