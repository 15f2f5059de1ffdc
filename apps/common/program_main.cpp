#include "apps/common/program_main.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <new>
#include <optional>
#include <system_error>

#include "apps/common/terminal.h"
#include "quorate/safety.h"

namespace quorate::apps {

namespace {

/// Exits with `exit_internal`. Allocates no memory.
[[noreturn]] void end_for_lack_of_memory() {
    constexpr std::string_view line =
        "quorate: out of memory: raise RLIMIT_AS (ulimit -v), RLIMIT_MEMLOCK (ulimit -l) if memory "
        "is locked, or the cgroup's memory.max\n";
    (void)!write(STDERR_FILENO, line.data(), line.size());
    _exit(exit_internal);
}

/// Handles a violated invariant: prints an error and exits with the status `exit_internal`, instead
/// of aborting.
void end_on_broken_invariant(std::string_view where, std::string_view what) try {
    if (where == "operator new") end_for_lack_of_memory();
    const std::string line =
        error_line("", "internal error at " + std::string(where) + ": " + std::string(what));
    (void)!write(STDERR_FILENO, line.data(), line.size());
    _exit(exit_internal);
} catch (const std::bad_alloc&) {
    end_for_lack_of_memory();
}

/// Handles an exception that nothing catches, in any thread.
[[noreturn]] void end_on_exception() {
    try {
        if (const std::exception_ptr thrown = std::current_exception())
            std::rethrow_exception(thrown);
    } catch (const std::bad_alloc&) {
        end_for_lack_of_memory();
    } catch (const std::exception& exception) {
        end_on_broken_invariant("a thread", exception.what());
    } catch (...) {
        std::abort();
    }
    std::abort();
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
    std::set_terminate(end_on_exception);
    try {
        const int code = run(argc > 0 ? Arguments(argv + 1, argv + argc) : Arguments());
        return code == exit_ok && !all_was_written() ? exit_output : code;
    } catch (const std::bad_alloc&) {
        end_for_lack_of_memory();
    } catch (const std::exception& exception) {
        complain("", std::string("internal error: ") + exception.what());
        return exit_internal;
    }
}

}  // namespace quorate::apps
