// Replaces the wall clock of sample_member. A restarted group measures the age of its open polls on
// that clock, and only if a time service keeps it. A sample must end alike on every date and every
// machine, so the clock is shifted by SAMPLE_CLOCK_SHIFT_S seconds, and always has an error bound.
#include <dlfcn.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timex.h>
#include <unistd.h>

#include <cstdarg>
#include <cstdlib>
#include <ctime>

#pragma GCC visibility push(default)
extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
    static auto* const next =
        reinterpret_cast<int (*)(clockid_t, timespec*)>(dlsym(RTLD_NEXT, "clock_gettime"));
    static const char* const shift = std::getenv("SAMPLE_CLOCK_SHIFT_S");
    const int result = next(clock, time);
    if (clock == CLOCK_REALTIME && shift != nullptr) time->tv_sec += std::atol(shift);
    return result;
}

int adjtimex(timex* state) noexcept {
    *state = {};
    state->maxerror = 999;  // the library distrusts a multiple of 500 us
    return TIME_OK;
}

int adjtime(const timeval* /*delta*/, timeval* remaining) noexcept {
    *remaining = {};
    return 0;
}

/// Reports no seccomp filter. Under one, as in a container, the library never calls adjtimex().
int prctl(int option, ...) noexcept {
    if (option == PR_GET_SECCOMP) return 0;
    va_list list;
    va_start(list, option);
    unsigned long arguments[4];
    for (unsigned long& each : arguments) each = va_arg(list, unsigned long);
    va_end(list);
    return static_cast<int>(
        syscall(SYS_prctl, option, arguments[0], arguments[1], arguments[2], arguments[3]));
}
}
#pragma GCC visibility pop
